// Tests more TLS handshakes than the workers can run.
#include <array>
#include <list>

#include <gtest/gtest.h>

#include "base/aio/sim_scheduler.h"
#include "kafka/tls/engine.h"
#include "kafka/tls/serving/channel.h"
#include "tests/support/certificates.h"
#include "tests/support/slow_worker.h"
#include "tests/unit/broker/net/fake_channel.h"

namespace penstock::net::tls_overload_test {
namespace {

using kafka::TlsContext;

// A handshake takes two steps.
constexpr base::Duration kStepTime = base::milliseconds(20);

struct TlsOverload : ::testing::TestWithParam<int> {
  struct Peer {
    FarEnd wire;
    std::unique_ptr<kafka::TlsEngine> client;
    std::unique_ptr<Channel> server;
    base::MonoTime deadline;
  };

  TlsOverload() {
    const testing::Identity both(testing::Subject{{"CN", "both"}});
    kafka::SslConfig config;
    EXPECT_TRUE(config.load({{"ssl.keystore.type", "PEM"},
                             {"ssl.keystore.key", both.key_pem()},
                             {"ssl.keystore.certificate.chain", both.certificate_pem()},
                             {"ssl.truststore.type", "PEM"},
                             {"ssl.truststore.certificates", both.certificate_pem()}}));
    client_context = TlsContext::for_client(config, {}).value();
    auto server = TlsContext::for_server(config, {}, TlsContext::PeerCertificate::kRequired).value();
    port->context = [server] { return server; };
    port->takes_plain = [] { return false; };
    port->beside = [this](aio::Reactor::Work work) { worker.submit(std::move(work)); };
  }

  static void step_client(Peer& peer) {
    const std::string received = std::exchange(peer.wire.to_client, "");
    base::ByteSpan input = base::as_bytes(received);
    EXPECT_TRUE(peer.client->handshake(input));
    peer.wire.to_server += base::as_text(std::exchange(peer.client->out(), {}));
  }

  void connect() {
    Peer& peer = peers.emplace_back();
    peer.client = kafka::TlsEngine::connect(client_context, "named.test", false);
    peer.server = make_tls_channel(std::make_unique<FakeChannel>(peer.wire), reactor, port);
    peer.deadline = reactor.now() + base::seconds(4);
    step_client(peer);
  }

  void tick() {
    peers.remove_if([this](Peer& peer) {
      if (!peer.wire.to_client.empty()) step_client(peer);
      std::array<std::uint8_t, 4096> room{};
      if (!peer.server->try_read(room) || reactor.now() >= peer.deadline) return true;
      const bool is_open = !peer.server->peer_name().empty();
      completed += is_open ? 1 : 0;
      return is_open;
    });
    scheduler.run_for(2 * kStepTime);
  }

  aio::SimScheduler scheduler{1};
  aio::SimReactor reactor{scheduler};
  testing::SlowWorker worker{reactor, kStepTime};
  std::shared_ptr<const TlsContext> client_context;
  std::shared_ptr<TlsPort> port = std::make_shared<TlsPort>();
  std::list<Peer> peers;
  int completed = 0;
};

TEST_P(TlsOverload, CompletesAtCapacity) {
  constexpr int kCapacity = 250;
  for (int i = 0; i < kCapacity; ++i) {
    for (int k = 0; k < GetParam(); ++k) connect();
    tick();
  }
  EXPECT_GT(completed, kCapacity * 8 / 10);
  peers.clear();
  scheduler.run_for(base::seconds(2));
  completed = 0;
  connect();
  for (int i = 0; i < 5; ++i) tick();
  EXPECT_EQ(completed, 1);
}

TEST_P(TlsOverload, SkipsClientsThatHaveDisconnected) {
  for (int i = 0; i < 32 * GetParam(); ++i) connect();
  tick();
  const int started = worker.job_count();
  EXPECT_LT(started, 40);
  for (Peer& peer : peers) peer.wire.has_client_closed = true;
  scheduler.run_for(base::seconds(60));
  EXPECT_EQ(worker.job_count(), started);
}

INSTANTIATE_TEST_SUITE_P(TimesCapacity, TlsOverload, ::testing::Values(2, 10));

}  // namespace
}  // namespace penstock::net::tls_overload_test
