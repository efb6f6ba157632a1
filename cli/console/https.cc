#include "cli/console/https.h"

#include "base/aio/sleep.h"
#include "base/log.h"
#include "kafka/tls/serving/channel.h"

namespace penstock::console {

namespace {

constexpr base::Logger https_log("console");
constexpr auto kKeysReadEvery = base::seconds(2);

base::Result<> read_https_keys(kafka::TlsKeys& keys) {
  base::PosixDisk disk;
  return keys.refresh(disk);
}

}  // namespace

base::Result<> Https::open(const std::string& certificate_file, const std::string& key_file) {
  const base::Properties properties = {{"ssl.keystore.type", "PEM"},
                                       {"ssl.keystore.location", certificate_file},
                                       {"penstock.ssl.key.location", key_file}};
  TRY_ASSIGN(keys_, kafka::TlsKeys::make("the console", properties,
                                         {.server = kafka::TlsContext::PeerCertificate::kNone}));
  return read_https_keys(*keys_);
}

void Https::cover(net::HttpServer& port) {
  const auto tls = std::make_shared<const net::TlsPort>(
      net::TlsPort{.context = [this] { return keys_->current().server; },
                   .takes_plain = [] { return false; },
                   .beside = [this](aio::Reactor::Work work) { handshakes_.submit(std::move(work)); }});
  port.wrap_channels([this, tls](std::unique_ptr<net::Channel> channel) {
    return net::make_tls_channel(std::move(channel), reactor_, tls);
  });
}

aio::Task<> Https::refresh() {
  if (reactor_.now() < reads_at_) co_return;
  auto read = [this] { return read_https_keys(*keys_); };
  const base::Result<> done = co_await aio::run_blocking(reactor_, std::move(read));
  reads_at_ = reactor_.now() + kKeysReadEvery;
  const std::string wrong = done ? "" : done.error().what();
  if (!done && wrong != told_)
    https_log.warn("Failed to reload the TLS certificate; still using the previous one: {}", wrong);
  told_ = wrong;
}

}  // namespace penstock::console
