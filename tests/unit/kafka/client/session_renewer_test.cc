#include "kafka/client/session_renewer.h"

#include <gtest/gtest.h>

#include "base/aio/counted_transport.h"
#include "base/aio/sleep.h"
#include "kafka/client/admin_client.h"
#include "kafka/client/link.h"
#include "kafka/client/session_stream.h"
#include "kafka/messages/metadata_request.h"
#include "kafka/messages/metadata_response.h"
#include "tests/unit/base/objects/simulated_calls.h"
#include "tests/unit/kafka/client/fake_cluster.h"

namespace penstock::kafka::session_renewer_test {

// Authenticating takes 2 seconds, and a session must be renewed after 20.
struct SaslSessions : ::testing::Test, objects::test::SimulatedCalls, aio::Transport {
  SaslSessions() { broker.versions = {{ApiKey::kMetadata, {0, 12}}}; }

  aio::Task<base::Result<std::unique_ptr<aio::Stream>>> connect(std::string host, std::uint16_t port,
                                                                base::MonoTime deadline) override {
    CO_TRY(co_await aio::sleep_for(reactor, base::seconds(2)));
    CO_TRY_ASSIGN(auto stream, co_await cluster.connect(host, port, deadline));
    co_return std::make_unique<SessionStream>(std::move(stream), reactor.now() + base::seconds(20));
  }

  const Endpoint endpoint{"old", 9093};
  fake::Cluster cluster{reactor};
  fake::Broker& broker = cluster.brokers[endpoint];
  aio::Gate gate;
};

TEST_F(SaslSessions, OnlyTheFirstRequestWaitsForAuthentication) {
  SessionRenewer renewer(reactor, *this, gate, base::seconds(5));
  const auto link = std::make_shared<Link>(reactor, renewer, gate, endpoint, ConnectionOptions{});
  for (int second = 0; second < 100; ++second) {
    const base::MonoTime started = reactor.now();
    EXPECT_FALSE(wait(link->connection(started + base::seconds(5))).value()->is_expiring());
    EXPECT_EQ(reactor.now() - started >= base::seconds(1), second == 0) << second;
    EXPECT_LE(broker.streams.size(), 3U);
    scheduler.run_for(base::seconds(1));
  }
  // An idle link gets one more spare, which is closed again.
  const int connections = broker.connections;
  scheduler.run_for(base::seconds(600));
  EXPECT_LE(broker.connections, connections + 1);
  link->close({base::Errc::kShuttingDown, "done"});
  scheduler.run_for(base::seconds(1));
  EXPECT_TRUE(broker.streams.empty());
  EXPECT_EQ(gate.count(), 0U);
}

// The metadata quorum counts the bytes of its authenticated streams.
TEST_F(SaslSessions, ALinkThatCountsBytesStillReplacesItsConnection) {
  static base::Counter bytes("test_session_bytes_total", "Bytes in both directions.");
  const auto counted = aio::count_bytes(*this, bytes, bytes);
  const auto link = std::make_shared<Link>(reactor, *counted, gate, endpoint, ConnectionOptions{});
  const auto first = wait(link->connection(reactor.now() + base::seconds(5))).value();
  scheduler.run_for(base::seconds(21));
  EXPECT_TRUE(first->is_expiring());
  EXPECT_FALSE(wait(link->connection(reactor.now() + base::seconds(5))).value()->is_expiring());
  EXPECT_EQ(broker.connections, 2);
  link->close({base::Errc::kShuttingDown, "done"});
  scheduler.run_for(base::seconds(1));
  EXPECT_EQ(gate.count(), 0U);
}

TEST_F(SaslSessions, TheAdminClientReplacesAConnectionAndStillStopsItsCalls) {
  base::SeededRandom random(1);
  AdminClient admin(reactor, *this, random, {.bootstrap = {endpoint}});
  const auto unanswered = start(admin.metadata({}));
  scheduler.run_for(base::seconds(23));
  broker.handler = [](const fake::Call& call, fake::Stream& stream) {
    stream.deliver(fake::answer(call, MetadataResponse()));
  };
  EXPECT_TRUE(wait(admin.metadata({})));
  EXPECT_EQ(broker.connections, 2);
  EXPECT_FALSE(unanswered->has_value());
  aio::spawn(gate, "stop", admin.stop());
  scheduler.run_for(base::seconds(1));
  EXPECT_EQ(unanswered->value().error().code(), base::Errc::kShuttingDown);
  EXPECT_EQ(gate.count(), 0U);
}

}  // namespace penstock::kafka::session_renewer_test
