#include "broker/server/tls_keys.h"

#include <openssl/sha.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include "broker/server/logger.h"

namespace penstock::server {

using kafka::TlsContext;

namespace {

constexpr std::array<std::string_view, 4> kPhases = {"plain", "accept", "dial", "require"};
constexpr std::int64_t kPhaseBytesMax = 64;

std::string digest_of(const TlsContext::Files& files) {
  base::Bytes both = files.keystore;
  both.insert(both.end(), files.truststore.begin(), files.truststore.end());
  std::array<std::uint8_t, SHA256_DIGEST_LENGTH> digest;
  SHA256(both.data(), both.size(), digest.data());
  return fmt::format("{:02x}", fmt::join(digest, ""));
}

bool has_expired(const std::shared_ptr<const TlsContext>& server) {
  return server && X509_cmp_current_time(X509_get0_notAfter(SSL_CTX_get0_certificate(server->get()))) < 0;
}

}  // namespace

base::Result<std::unique_ptr<TlsKeys>> TlsKeys::make(std::string whose, const base::Properties& properties,
                                                     Uses uses) {
  auto keys = std::make_unique<TlsKeys>();
  keys->whose_ = std::move(whose);
  keys->uses_ = uses;
  TRY(keys->config_.load(properties));
  return keys;
}

base::Result<> TlsKeys::refresh(base::Disk& disk) {
  TRY_ASSIGN(TlsContext::Files files, TlsContext::read_files(config_, disk));
  if (files == files_) return {};
  Current next{.digest = digest_of(files)};
  if (uses_.server) {
    TRY_ASSIGN(next.server, TlsContext::for_server(config_, files, *uses_.server));
  }
  if (uses_.is_client) {
    TRY_ASSIGN(next.client, TlsContext::for_client(config_, files));
  }
  if (has_expired(next.server)) {
    if (files_ && !has_expired(current().server))
      return base::fail(base::Errc::kInvalidArgument,
                        config_.keystore_location() + ": the certificate has expired");
    security_log.warn("{}: the certificate has expired; clients will refuse it", whose_);
  }
  if (files_) security_log.info("{}: new certificates are in use", whose_);
  files_ = std::move(files);
  const std::lock_guard lock(mutex_);
  std::swap(current_, next);
  return {};
}

TlsKeys::Current TlsKeys::current() const {
  const std::lock_guard lock(mutex_);
  return current_;
}

NodeTls::NodeTls(std::string directory) : directory_(std::move(directory)) {
  const base::Properties properties = {{"ssl.keystore.type", "PEM"},
                                       {"ssl.keystore.location", directory_ + "/tls.crt"},
                                       {"penstock.ssl.key.location", directory_ + "/tls.key"},
                                       {"ssl.truststore.type", "PEM"},
                                       {"ssl.truststore.location", directory_ + "/ca.crt"}};
  keys_ = TlsKeys::make("between nodes", properties, {TlsContext::PeerCertificate::kRequired, true}).value();
}

base::Result<> NodeTls::refresh(base::Disk& disk) {
  const std::string path = directory_ + "/phase";
  TRY_ASSIGN(const base::Bytes bytes, base::read_file(disk, path, kPhaseBytesMax));
  const std::string_view text = base::as_text(bytes);
  const auto found = std::ranges::find(kPhases, text.substr(0, text.find_last_not_of(" \t\r\n") + 1));
  if (found == kPhases.end()) {
    return base::fail(base::Errc::kInvalidArgument,
                      fmt::format("{}: expected one of {}", path, fmt::join(kPhases, ", ")));
  }
  const auto next = static_cast<Phase>(found - kPhases.begin());
  const auto refreshed = keys_->refresh(disk);
  if (!refreshed && next != Phase::kPlain) return refreshed;
  if (phase_.exchange(next) != next) security_log.info("TLS between nodes is in phase {}", *found);
  return {};
}

std::string_view NodeTls::phase_name() const { return kPhases[static_cast<std::size_t>(phase())]; }

}  // namespace penstock::server
