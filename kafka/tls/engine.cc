#include "kafka/tls/engine.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <cstring>
#include <utility>

#include <fmt/core.h>

#include "base/assert.h"
#include "kafka/tls/distinguished_name.h"
#include "kafka/tls/key_material.h"

namespace penstock::kafka {

namespace {

// SSL_get_error() needs an empty error queue. Clearing it visits every slot, even if it is empty.
void clear_stale_errors() {
  if (ERR_peek_error() != 0) ERR_clear_error();
}

// OpenSSL calls this for each certificate of the peer's chain, after its own checks.
int verify_not_revoked(int is_valid, X509_STORE_CTX* store) {
  if (is_valid == 0 || X509_STORE_CTX_get_error_depth(store) != 0) return is_valid;
  const auto* ssl =
      static_cast<SSL*>(X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx()));
  const auto* is_revoked = static_cast<const RevocationCheck*>(SSL_get_app_data(ssl));
  if (is_revoked == nullptr || !*is_revoked) return is_valid;
  const auto certificate = as_user_certificate(X509_STORE_CTX_get_current_cert(store));
  if (!certificate || !(*is_revoked)(*certificate)) return is_valid;
  X509_STORE_CTX_set_error(store, X509_V_ERR_CERT_REVOKED);
  return 0;
}

}  // namespace

// OpenSSL's way to the bytes of an engine.
struct EngineBio {
  static int read(BIO* bio, char* to, int size) {
    auto& in = static_cast<TlsEngine*>(BIO_get_data(bio))->in_;
    BIO_clear_retry_flags(bio);
    if (in.empty()) {
      BIO_set_retry_read(bio);
      return -1;
    }
    const std::size_t count = std::min(in.size(), static_cast<std::size_t>(size));
    std::memcpy(to, in.data(), count);
    in = in.subspan(count);
    return static_cast<int>(count);
  }
  static int write(BIO* bio, const char* from, int size) {
    auto& out = static_cast<TlsEngine*>(BIO_get_data(bio))->out_;
    const auto* bytes = reinterpret_cast<const std::uint8_t*>(from);
    out.insert(out.end(), bytes, bytes + size);
    return size;
  }
  static long control(BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1 : 0; }

  static const BIO_METHOD* method() {
    static const BIO_METHOD* const made = [] {
      BIO_METHOD* method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "penstock");
      BIO_meth_set_read(method, &read);
      BIO_meth_set_write(method, &write);
      BIO_meth_set_ctrl(method, &control);
      return method;
    }();
    return made;
  }
};

TlsEngine::TlsEngine(std::shared_ptr<const TlsContext> context)
    : context_(std::move(context)), ssl_(SSL_new(context_->get())) {
  BASE_ASSERT(ssl_ != nullptr, "out of memory");
  BIO* bio = BIO_new(EngineBio::method());
  BIO_set_data(bio, this);
  BIO_set_init(bio, 1);
  SSL_set_bio(ssl_, bio, bio);  // Takes the one reference for both.
}

TlsEngine::~TlsEngine() { SSL_free(ssl_); }

std::unique_ptr<TlsEngine> TlsEngine::accept(std::shared_ptr<const TlsContext> context) {
  std::unique_ptr<TlsEngine> engine(new TlsEngine(std::move(context)));
  SSL_set_accept_state(engine->ssl_);
  SSL_set_verify(engine->ssl_, SSL_get_verify_mode(engine->ssl_), verify_not_revoked);
  return engine;
}

std::unique_ptr<TlsEngine> TlsEngine::connect(std::shared_ptr<const TlsContext> context,
                                              const std::string& host, bool checks_host) {
  std::unique_ptr<TlsEngine> engine(new TlsEngine(std::move(context)));
  SSL_set_connect_state(engine->ssl_);
  if (host.empty()) return engine;
  X509_VERIFY_PARAM* wanted = SSL_get0_param(engine->ssl_);
  if (X509_VERIFY_PARAM_set1_ip_asc(wanted, host.c_str()) == 1) {
    if (!checks_host) X509_VERIFY_PARAM_set1_ip(wanted, nullptr, 0);
    return engine;
  }
  ERR_clear_error();
  X509_VERIFY_PARAM_set_hostflags(wanted, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
  if (checks_host) X509_VERIFY_PARAM_set1_host(wanted, host.c_str(), host.size());
  SSL_set_tlsext_host_name(engine->ssl_, host.c_str());
  return engine;
}

base::Error TlsEngine::error_of(int result, std::string_view what) const {
  const int kind = SSL_get_error(ssl_, result);
  const long verified = SSL_get_verify_result(ssl_);
  const unsigned long code = ERR_peek_last_error();
  const bool is_refusal = ERR_GET_REASON(code) == SSL_R_CERTIFICATE_VERIFY_FAILED && verified != X509_V_OK;
  std::string why = take_openssl_error();
  if (kind == SSL_ERROR_SYSCALL) why = "the connection has already failed";
  if (is_refusal) why = fmt::format("{}: {}", why, X509_verify_cert_error_string(verified));
  return {SSL_is_init_finished(ssl_) != 0 ? base::Errc::kCorrupt : base::Errc::kPermissionDenied,
          fmt::format("{}: {}", what, why)};
}

base::Result<bool> TlsEngine::handshake(base::ByteSpan& input, const RevocationCheck& is_revoked) {
  ERR_clear_error();
  in_ = input;
  SSL_set_app_data(ssl_, const_cast<RevocationCheck*>(&is_revoked));
  const int result = SSL_do_handshake(ssl_);
  SSL_set_app_data(ssl_, nullptr);
  input = std::exchange(in_, {});
  if (result == 1) return true;
  if (SSL_get_error(ssl_, result) == SSL_ERROR_WANT_READ) return false;
  return base::fail(error_of(result, "TLS handshake"));
}

base::Result<std::size_t> TlsEngine::read(base::ByteSpan& input, std::span<std::uint8_t> into) {
  // OpenSSL would allocate a buffer, only to find that it has nothing to read.
  if (input.empty() && SSL_has_pending(ssl_) == 0) return std::size_t{0};
  clear_stale_errors();
  in_ = input;
  std::size_t count = 0;
  const int result = SSL_read_ex(ssl_, into.data(), into.size(), &count);
  input = std::exchange(in_, {});
  if (result == 1) return count;
  const int kind = SSL_get_error(ssl_, result);
  if (kind == SSL_ERROR_WANT_READ || kind == SSL_ERROR_ZERO_RETURN) return std::size_t{0};
  return base::fail(error_of(result, "TLS"));
}

bool TlsEngine::is_ended() const { return (SSL_get_shutdown(ssl_) & SSL_RECEIVED_SHUTDOWN) != 0; }
bool TlsEngine::has_pending() const { return SSL_pending(ssl_) > 0; }

base::Result<> TlsEngine::write(base::ByteSpan bytes) {
  if (bytes.empty()) return {};
  clear_stale_errors();
  std::size_t count = 0;
  const int result = SSL_write_ex(ssl_, bytes.data(), bytes.size(), &count);
  if (result == 1) return {};
  return base::fail(error_of(result, "TLS"));
}

void TlsEngine::end() {
  ERR_clear_error();
  SSL_shutdown(ssl_);
  ERR_clear_error();
}

std::string TlsEngine::peer_name() const {
  const X509* certificate = SSL_get0_peer_certificate(ssl_);
  return certificate == nullptr ? std::string() : distinguished_name(X509_get_subject_name(certificate));
}

std::optional<UserCertificate> TlsEngine::peer_user_certificate() const {
  return as_user_certificate(SSL_get0_peer_certificate(ssl_));
}

}  // namespace penstock::kafka
