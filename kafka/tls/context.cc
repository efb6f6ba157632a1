#include "kafka/tls/context.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <ctime>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "kafka/tls/key_material.h"

namespace penstock::kafka {

using base::Errc;
using base::fail;

namespace {

constexpr std::int64_t kStoreBytesMax = 4 << 20;
constexpr const char* kCiphersOfTls12 = "ECDHE+AESGCM:ECDHE+CHACHA20";

base::Error bad(std::string_view key, std::string_view why) {
  return {Errc::kInvalidArgument, fmt::format("config {}: {}", key, why)};
}

base::Result<base::Bytes> read_store(base::Disk& disk, const base::ConfigKey& key, const std::string& path) {
  if (path.empty()) return base::Bytes();
  auto bytes = base::read_file(disk, path, kStoreBytesMax);
  if (!bytes) return fail(bytes.error().context(fmt::format("config {}", key.name())));
  return bytes;
}

// ERRORS: kInvalidArgument without the name of the config.
base::Result<KeyMaterial> parse_store(const std::string& type, const base::Bytes& bytes,
                                      const std::string& password) {
  return type == "PEM" ? parse_pem(base::as_text(bytes), password) : parse_pkcs12(bytes, password);
}

std::int64_t end_of(const X509* certificate) {
  std::tm time{};
  if (ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &time) != 1) return 0;
  return static_cast<std::int64_t>(::timegm(&time)) * 1000;
}

// Kafka's rules on which configs go together.
base::Result<> check_keystore(const SslConfig& config) {
  const bool is_pem = config.keystore_type() == "PEM";
  const bool has_key = !config.keystore_key().text.empty();
  const bool has_chain = !config.keystore_chain().text.empty();
  const bool has_file = !config.keystore_location().empty();
  const bool has_password = !config.keystore_password().text.empty();
  if (has_key != has_chain) {
    return fail(bad(has_key ? "ssl.keystore.certificate.chain" : "ssl.keystore.key",
                    "is missing: a private key and its certificates go together"));
  }
  if (has_key && !is_pem) return fail(bad("ssl.keystore.type", "must be PEM for ssl.keystore.key"));
  if (has_key && has_file) return fail(bad("ssl.keystore.location", "goes not with ssl.keystore.key"));
  if (!config.key_location().empty() && !(is_pem && has_file)) {
    return fail(bad("penstock.ssl.key.location", "needs ssl.keystore.type=PEM and ssl.keystore.location"));
  }
  if (is_pem && has_password) {
    return fail(bad("ssl.keystore.password", "is not for PEM; the key's is ssl.key.password"));
  }
  if (!is_pem && has_file && !has_password) {
    return fail(bad("ssl.keystore.password", "is missing for ssl.keystore.location"));
  }
  if (!is_pem && !config.key_password().text.empty() &&
      config.key_password().text != config.keystore_password().text) {
    return fail(bad("ssl.key.password", "must be that of the store: in PKCS12 there is one"));
  }
  return {};
}

base::Result<> check_truststore(const SslConfig& config) {
  const bool is_pem = config.truststore_type() == "PEM";
  const bool is_inline = !config.truststore_certificates().text.empty();
  if (is_inline && !is_pem) {
    return fail(bad("ssl.truststore.type", "must be PEM for ssl.truststore.certificates"));
  }
  if (is_inline && !config.truststore_location().empty()) {
    return fail(bad("ssl.truststore.location", "goes not with ssl.truststore.certificates"));
  }
  if (is_pem && !config.truststore_password().text.empty()) {
    return fail(bad("ssl.truststore.password", "is not for PEM"));
  }
  return {};
}

// Sets just these. Returns whether there are some of TLS 1.2 and of 1.3.
base::Result<std::pair<bool, bool>> use_ciphers(SSL_CTX* context, const std::vector<std::string>& wanted) {
  if (wanted.empty()) {
    SSL_CTX_set_cipher_list(context, kCiphersOfTls12);
    return std::pair(true, true);
  }
  SSL_CTX_set_cipher_list(context, "ALL");
  const STACK_OF(SSL_CIPHER)* all = SSL_CTX_get_ciphers(context);
  std::string of_12;
  std::string of_13;
  for (const std::string& name : wanted) {
    const SSL_CIPHER* found = nullptr;
    for (int i = 0; i < sk_SSL_CIPHER_num(all) && found == nullptr; ++i) {
      const SSL_CIPHER* cipher = sk_SSL_CIPHER_value(all, i);
      if (name == SSL_CIPHER_standard_name(cipher)) found = cipher;
    }
    if (found == nullptr) return fail(bad("ssl.cipher.suites", fmt::format("{} is not known here", name)));
    std::string& list = std::string_view(SSL_CIPHER_get_version(found)) == "TLSv1.3" ? of_13 : of_12;
    list += (list.empty() ? "" : ":") + std::string(SSL_CIPHER_get_name(found));
  }
  if (!of_12.empty()) SSL_CTX_set_cipher_list(context, of_12.c_str());
  if (!of_13.empty()) SSL_CTX_set_ciphersuites(context, of_13.c_str());
  return std::pair(!of_12.empty(), !of_13.empty());
}

}  // namespace

base::Result<TlsContext::Files> TlsContext::read_files(const SslConfig& config, base::Disk& disk) {
  Files files;
  TRY_ASSIGN(files.keystore, read_store(disk, config.keystore_location, config.keystore_location()));
  TRY_ASSIGN(files.key, read_store(disk, config.key_location, config.key_location()));
  TRY_ASSIGN(files.truststore, read_store(disk, config.truststore_location, config.truststore_location()));
  return files;
}

TlsContext::~TlsContext() { SSL_CTX_free(context_); }

base::Result<> TlsContext::use_key(const SslConfig& config, const Files& files) {
  TRY(check_keystore(config));
  const bool is_inline = !config.keystore_key().text.empty();
  if (!is_inline && config.keystore_location().empty()) return {};
  const std::string& password =
      config.keystore_type() == "PEM" ? config.key_password().text : config.keystore_password().text;
  base::Bytes store = files.keystore;
  store.insert(store.end(), files.key.begin(), files.key.end());
  auto found = is_inline
                   ? parse_pem(config.keystore_chain().text + "\n" + config.keystore_key().text, password)
                   : parse_store(config.keystore_type(), store, password);
  const std::string_view key = is_inline ? "ssl.keystore.key" : "ssl.keystore.location";
  const std::string where = is_inline ? std::string() : config.keystore_location() + ": ";
  if (!found) return fail(bad(key, where + found.error().what()));
  if (!found->key) return fail(bad(key, where + "there is no private key"));
  if (found->certificates.empty()) return fail(bad(key, where + "there is no certificate"));
  STACK_OF(X509)* chain = sk_X509_new_null();
  for (std::size_t i = 1; i < found->certificates.size(); ++i)
    sk_X509_push(chain, found->certificates[i].get());
  const X509* own = found->certificates.front().get();
  const int used =
      SSL_CTX_use_cert_and_key(context_, found->certificates.front().get(), found->key.get(), chain, 1);
  sk_X509_free(chain);
  if (used != 1) {
    return fail(
        bad(key,
            fmt::format("{}the private key and the first certificate do not go together, or are too weak: {}",
                        where, take_openssl_error())));
  }
  expires_ms_ = end_of(own);
  return {};
}

// Whether there are any.
base::Result<bool> TlsContext::use_trusted(const SslConfig& config, const Files& files, bool is_server) {
  TRY(check_truststore(config));
  const bool is_inline = !config.truststore_certificates().text.empty();
  if (!is_inline && config.truststore_location().empty()) return false;
  const auto found =
      is_inline ? parse_pem(config.truststore_certificates().text, "")
                : parse_store(config.truststore_type(), files.truststore, config.truststore_password().text);
  const std::string_view key = is_inline ? "ssl.truststore.certificates" : "ssl.truststore.location";
  const std::string where = is_inline ? std::string() : config.truststore_location() + ": ";
  if (!found) return fail(bad(key, where + found.error().what()));
  if (found->certificates.empty()) return fail(bad(key, where + "there is no certificate"));
  X509_STORE* store = SSL_CTX_get_cert_store(context_);
  for (const Certificate& certificate : found->certificates) {
    X509_STORE_add_cert(store, certificate.get());
    // Clients with several certificates choose by these.
    if (is_server) SSL_CTX_add_client_CA(context_, certificate.get());
  }
  // As in Java, whatever is in a trust store is trusted, not only what signs itself.
  X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
  return true;
}

base::Result<> TlsContext::limit(const SslConfig& config) {
  TRY_ASSIGN(const auto ciphers, use_ciphers(context_, config.cipher_suites()));
  const std::vector<std::string>& versions = config.enabled_protocols();
  const auto is_enabled = [&](std::string_view version) {
    return versions.empty() || std::ranges::find(versions, version) != versions.end();
  };
  const bool has_12 = is_enabled("TLSv1.2") && ciphers.first;
  const bool has_13 = is_enabled("TLSv1.3") && ciphers.second;
  if (!has_12 && !has_13) {
    return fail(bad("ssl.cipher.suites", "none of them belongs to a version of ssl.enabled.protocols"));
  }
  SSL_CTX_set_min_proto_version(context_, has_12 ? TLS1_2_VERSION : TLS1_3_VERSION);
  SSL_CTX_set_max_proto_version(context_, has_13 ? TLS1_3_VERSION : TLS1_2_VERSION);
  SSL_CTX_set_options(context_, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION | SSL_OP_NO_TICKET |
                                    SSL_OP_CIPHER_SERVER_PREFERENCE);
  SSL_CTX_set_num_tickets(context_, 0);
  SSL_CTX_set_session_cache_mode(context_, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_mode(context_, SSL_MODE_RELEASE_BUFFERS);  // Idle connections hold none.
  return {};
}

base::Result<std::shared_ptr<const TlsContext>> TlsContext::for_server(const SslConfig& config,
                                                                       const Files& files,
                                                                       PeerCertificate peer) {
  const std::shared_ptr<TlsContext> made(new TlsContext(SSL_CTX_new(TLS_server_method())));
  TRY(made->limit(config));
  TRY(made->use_key(config, files));
  if (SSL_CTX_get0_certificate(made->context_) == nullptr) {
    return fail(bad("ssl.keystore.location", "is missing: TLS needs a private key and its certificate"));
  }
  TRY_ASSIGN(const bool is_anybody_trusted, made->use_trusted(config, files, true));
  if (peer == PeerCertificate::kNone) return made;
  if (!is_anybody_trusted) {
    return fail(bad("ssl.truststore.location",
                    "is missing: ssl.client.auth needs the certificates that clients' may come from"));
  }
  SSL_CTX_set_verify(
      made->context_,
      SSL_VERIFY_PEER | (peer == PeerCertificate::kRequired ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0), nullptr);
  return made;
}

base::Result<std::shared_ptr<const TlsContext>> TlsContext::for_client(const SslConfig& config,
                                                                       const Files& files) {
  const std::shared_ptr<TlsContext> made(new TlsContext(SSL_CTX_new(TLS_client_method())));
  TRY(made->limit(config));
  TRY(made->use_key(config, files));
  TRY_ASSIGN(const bool is_anybody_trusted, made->use_trusted(config, files, false));
  if (!is_anybody_trusted) SSL_CTX_set_default_verify_paths(made->context_);
  SSL_CTX_set_verify(made->context_, SSL_VERIFY_PEER, nullptr);
  return made;
}

}  // namespace penstock::kafka
