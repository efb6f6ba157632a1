// How long the broker looks for a controller on behalf of a request, and when it sends the request again.
#include "broker/node/controller_router.h"

#include <optional>

#include <gtest/gtest.h>

#include "base/aio/sim_scheduler.h"
#include "kafka/error_codes.h"
#include "tests/support/slow_worker.h"
#include "tests/unit/kafka/client/fake_cluster.h"

namespace penstock::metadata::controller_router_test {
namespace {

aio::Task<> create_topic(ControllerRouter& router, aio::Reactor& home, std::int32_t timeout_ms,
                         std::optional<std::int16_t>& error) {
  kafka::CreateTopicsRequest request;
  request.timeout_ms = timeout_ms;
  request.topics.emplace_back().name = "orders";
  const auto response = co_await router.ask(home, std::move(request));
  error = response.topics.at(0).error_code;
}

TEST(ControllerRouter, GivesUpWhenTheRequestDoes) {
  aio::SimScheduler scheduler(1);
  aio::SimReactor reactor(scheduler);
  ControllerRouterOptions options;
  options.reactor = &reactor;
  options.self = kafka::NodeId(1);
  options.leader = [] { return kafka::kNoNode; };
  ControllerRouter router(std::move(options));
  std::optional<std::int16_t> soon;
  std::optional<std::int16_t> late;
  reactor.post([&] { aio::start_detached(create_topic(router, reactor, 2000, soon)); });
  reactor.post([&] { aio::start_detached(create_topic(router, reactor, 60'000, late)); });
  scheduler.run_for(base::milliseconds(1900));
  EXPECT_FALSE(soon.has_value());
  scheduler.run_for(base::milliseconds(200));
  EXPECT_EQ(soon, kafka::to_wire(kafka::ErrorCode::kRequestTimedOut));
  EXPECT_FALSE(late.has_value());
  scheduler.run_for(base::seconds(29));
  EXPECT_EQ(late, kafka::to_wire(kafka::ErrorCode::kRequestTimedOut));
}

// Controllers 1 and 2 accept requests and never respond.
class ControllerRouterElectionTest : public ::testing::Test {
 protected:
  ControllerRouterElectionTest() : reactor(scheduler), cluster(reactor), router(options()) {
    for (const int node : {1, 2}) controller(node).versions[kafka::ApiKey::kCreateTopics] = {2, 7};
  }
  void TearDown() override {
    reactor.post([this] { aio::start_detached(router.stop()); });
    scheduler.run_for(base::seconds(1));
  }

  static kafka::Endpoint endpoint_of(int node) { return {"controller-" + std::to_string(node), 9093}; }
  kafka::fake::Broker& controller(int node) { return cluster.brokers[endpoint_of(node)]; }
  ControllerRouterOptions options() {
    ControllerRouterOptions options;
    options.reactor = &reactor;
    options.transport = &cluster;
    options.self = kafka::NodeId(4);
    options.leader = [this] { return leader; };
    options.epoch = [this] { return epoch; };
    options.where_is = [](kafka::NodeId node) { return endpoint_of(node.value()); };
    return options;
  }
  void elect(int node) {
    leader = kafka::NodeId(node);
    epoch = kafka::LeaderEpoch(epoch.value() + 1);
  }
  void report_election() {
    reactor.post([this] { router.on_leader_changed(); });
    scheduler.run_for(base::seconds(1));
  }
  void send_request() {
    reactor.post([this] { aio::start_detached(create_topic(router, reactor, 60'000, error)); });
    scheduler.run_for(base::seconds(1));
  }

  aio::SimScheduler scheduler{1};
  aio::SimReactor reactor;
  kafka::fake::Cluster cluster;
  kafka::NodeId leader = kafka::kNoNode;
  kafka::LeaderEpoch epoch{0};
  std::optional<std::int16_t> error;
  ControllerRouter router;
};

TEST_F(ControllerRouterElectionTest, DoesNotRepeatARequestThatReachedTheNewLeaderBeforeTheReport) {
  elect(2);
  send_request();
  report_election();
  EXPECT_EQ(controller(2).calls.size(), 1U);
}

TEST_F(ControllerRouterElectionTest, RepeatsARequestThatWaitsForTheOldLeader) {
  elect(1);
  send_request();
  elect(2);
  report_election();
  EXPECT_EQ(controller(1).calls.size(), 1U);
  EXPECT_EQ(controller(2).calls.size(), 1U);
}

TEST_F(ControllerRouterElectionTest, RepeatsOnlyTheRequestsOfTheOldEpochIfTheLeaderIsElectedAgain) {
  elect(1);
  send_request();
  elect(1);
  send_request();
  report_election();
  EXPECT_EQ(controller(1).calls.size(), 3U);
  EXPECT_EQ(controller(1).connections, 2);
}

// Controller 1 handles one request at a time.
class ForwardingOverload : public ControllerRouterElectionTest, public ::testing::WithParamInterface<int> {
 protected:
  static constexpr base::Duration kCommitTime = base::milliseconds(50);

  ForwardingOverload() {
    elect(1);
    controller(1).handler = [this](const kafka::fake::Call& call, kafka::fake::Stream& stream) {
      worker.submit([this, call, to = &stream, connection = controller(1).connections] {
        if (connection != controller(1).connections || std::ranges::count(controller(1).streams, to) == 0)
          return;
        to->deliver(kafka::fake::answer(call, kafka::CreateTopicsResponse{.topics = {{.name = "orders"}}}));
      });
    };
  }
  aio::Task<> create(std::string host, aio::CancelToken disconnected = {}) {
    kafka::CreateTopicsRequest request{.topics = {{.name = "orders"}}, .timeout_ms = request_timeout_ms};
    const auto response = co_await router.ask(reactor, std::move(request), host, std::move(disconnected));
    if (response.topics.at(0).error_code == 0) ++created[host];
  }

  testing::SlowWorker worker{reactor, kCommitTime};
  std::int32_t request_timeout_ms = 1000;
  std::map<std::string, int> created;
};

TEST_P(ForwardingOverload, CompletesAtCapacityAndServesOtherHosts) {
  constexpr int kCapacity = 400;
  for (int tick = 0; tick < kCapacity; ++tick) {
    for (int i = 0; i < GetParam(); ++i) aio::start_detached(create("storm"));
    if (tick % 20 == 0) aio::start_detached(create("healthy"));
    scheduler.run_for(kCommitTime);
  }
  EXPECT_GT(created["storm"], kCapacity * 9 / 10);
  EXPECT_EQ(created["healthy"], kCapacity / 20);
  scheduler.run_for(base::seconds(2));
  EXPECT_EQ(worker.job_count(), created["storm"] + created["healthy"]) << "no request was sent in vain";
  EXPECT_EQ(controller(1).connections, 1);
}

TEST_P(ForwardingOverload, DropsTheQueuedRequestsOfAClientThatHasLeft) {
  aio::CancelSource disconnected;
  for (int i = 0; i < 4 * GetParam(); ++i) aio::start_detached(create("storm", disconnected.token()));
  scheduler.run_for(kCommitTime / 2);
  disconnected.cancel();
  scheduler.run_for(base::seconds(2));
  EXPECT_EQ(worker.job_count(), 4);
}

TEST_P(ForwardingOverload, ARequestThatIsAdmittedLateKeepsItsTimeout) {
  worker = testing::SlowWorker(reactor, base::milliseconds(400));
  request_timeout_ms = 1900;
  for (int i = 0; i < 4 * GetParam(); ++i) aio::start_detached(create("storm"));
  scheduler.run_for(base::seconds(10));
  EXPECT_EQ(created["storm"], 8) << "four are admitted at once, and four more within the timeout";
  EXPECT_EQ(worker.job_count(), 8);
  EXPECT_EQ(controller(1).connections, 1);
}

INSTANTIATE_TEST_SUITE_P(TimesCapacity, ForwardingOverload, ::testing::Values(2, 10));

}  // namespace
}  // namespace penstock::metadata::controller_router_test
