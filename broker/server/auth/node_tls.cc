#include "broker/server/auth/node_tls.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include "base/log.h"
#include "base/text.h"

namespace penstock::server {

namespace {

constexpr base::Logger node_tls_log("security");
constexpr std::array<std::string_view, 4> kPhases = {"plain", "accept", "dial", "require"};
constexpr std::array<std::string_view, kPhases.size()> kPhaseMeanings = {
    "accepts and connects with plaintext only", "accepts TLS and plaintext, and connects with plaintext",
    "accepts TLS and plaintext, and connects with TLS", "accepts and connects with TLS only"};
constexpr std::int64_t kPhaseBytesMax = 64;

}  // namespace

NodeTls::NodeTls(std::string directory) : directory_(std::move(directory)) {
  const base::Properties properties = {{"ssl.keystore.type", "PEM"},
                                       {"ssl.keystore.location", directory_ + "/tls.crt"},
                                       {"penstock.ssl.key.location", directory_ + "/tls.key"},
                                       {"ssl.truststore.type", "PEM"},
                                       {"ssl.truststore.location", directory_ + "/ca.crt"}};
  keys_ =
      kafka::TlsKeys::make("between nodes", properties, {kafka::TlsContext::PeerCertificate::kRequired, true})
          .value();
}

base::Result<> NodeTls::refresh(base::Disk& disk) {
  const std::string path = directory_ + "/phase";
  TRY_ASSIGN(const base::Bytes bytes, base::read_file(disk, path, kPhaseBytesMax));
  const std::string_view text = base::as_text(bytes);
  const auto found = std::ranges::find(kPhases, base::trim_end(text, " \t\r\n"));
  if (found == kPhases.end()) {
    return base::fail(base::Errc::kInvalidArgument,
                      fmt::format("{}: expected one of {}", path, fmt::join(kPhases, ", ")));
  }
  const auto next = static_cast<Phase>(found - kPhases.begin());
  const auto refreshed = keys_->refresh(disk);
  if (!refreshed && next != Phase::kPlain) return refreshed;
  if (phase_.exchange(next) != next) {
    node_tls_log.info("TLS between nodes changed to phase '{}': this node {}", *found,
                      kPhaseMeanings.at(static_cast<std::size_t>(next)));
  }
  return {};
}

std::string_view NodeTls::phase_name() const { return kPhases[static_cast<std::size_t>(phase())]; }

}  // namespace penstock::server
