// Rolls of clusters of several brokers, and what the cluster's status tells of its brokers.
#include <functional>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "tests/unit/operator/world/world.h"

namespace penstock::reconcile::rollout_test {
namespace {

constexpr const char* kThree = R"({"replicas":3,"storage":{"size":"1Gi"}})";
constexpr const char* kChange = R"({"config":{"log.retention.hours":48}})";

Json condition(const World& world, const char* type) { return kube::find_condition(world.cluster(), type); }
Json status(const World& world) { return world.cluster()["status"]; }

std::vector<std::string> uids(const World& world) {
  std::vector<std::string> all;
  for (const Json& pod : world.kube.all(kube::kPodKind)) all.push_back(pod["metadata"]["uid"]);
  return all;
}

void begin(World& world) {
  world.add_cluster(kThree);
  world.settle();
}
void change(World& world) { world.edit(kube::kKafkaClusterKind, "demo", kChange); }

bool has_event(const World& world, const std::string& reason) {
  for (const Json& event : world.kube.all(kube::kEventKind)) {
    if (event["reason"] == reason) return true;
  }
  return false;
}

TEST(Rollout, StopsOneBrokerAfterTheOtherAndTheControllerLast) {
  World world;
  world.brokers.controller = 1;
  begin(world);
  const auto before = uids(world);
  change(world);
  world.pass();
  EXPECT_EQ(world.brokers.reserved, (std::vector<std::int32_t>{0}));
  EXPECT_EQ(status(world)["rollout"], (Json{{"podsTotal", 3},
                                            {"podsUpdated", 0},
                                            {"brokerId", 0},
                                            {"lastProgressTime", "2026-01-02T00:00:00Z"},
                                            {"message", "Restarting pod demo-0"}}));
  EXPECT_EQ(condition(world, "Ready")["reason"], "Progressing");
  world.settle();
  EXPECT_EQ(world.brokers.reserved, (std::vector<std::int32_t>{0, 2, 1}));
  const auto after = uids(world);
  for (std::size_t i = 0; i < 3; ++i) EXPECT_NE(after[i], before[i]);
  EXPECT_FALSE(status(world).contains("rollout"));
  EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready"));
}

// Image, configuration and size at once, while brokers restart for something else.
TEST(Rollout, TakesUpWhatIsChangedMeanwhile) {
  World world;
  begin(world);
  change(world);
  world.pass();
  ASSERT_EQ(world.brokers.reserved.size(), 1u);
  world.edit(kube::kKafkaClusterKind, "demo",
             R"({"replicas":4,"image":"other:2","config":{"log.retention.hours":7}})");
  for (int i = 0; i < 3; ++i) world.settle();
  EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready")) << condition(world, "Ready");
  ASSERT_EQ(uids(world).size(), 4u);
  for (const Json& pod : world.kube.all(kube::kPodKind))
    EXPECT_EQ(pod["spec"]["containers"][0]["image"], "other:2");
  // The one that had restarted already, and the three others once.
  EXPECT_EQ(world.brokers.reserved.size(), 4u);
}

TEST(Rollout, WaitsForTheActiveControllersWordAndSaysWhy) {
  World world;
  begin(world);
  const auto before = uids(world);
  world.brokers.refusal = "the replica of test-0 on broker 1 is not in sync";
  change(world);
  world.settle();
  EXPECT_EQ(uids(world), before);
  const std::string why = "Waiting to restart broker 1: the replica of test-0 on broker 1 is not in sync";
  EXPECT_EQ(status(world)["rollout"]["message"], why);
  EXPECT_EQ(condition(world, "Ready")["message"], why);
  EXPECT_TRUE(has_event(world, "RolloutWaits"));
  // Told once, and not asked about again in every pass for as long as it waits.
  const int asked = world.kube.reads["events"];
  for (int i = 0; i < 3; ++i) world.pass();
  EXPECT_EQ(world.kube.reads["events"], asked);
  world.brokers.refusal.clear();
  world.settle();
  EXPECT_NE(uids(world), before);
  EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready"));
}

TEST(Rollout, WaitsWhenNobodyCanGrantAStop) {
  World world;
  begin(world);
  const auto before = uids(world);
  change(world);
  world.brokers.controller = -1;
  world.settle();
  EXPECT_EQ(uids(world), before);
  EXPECT_EQ(status(world)["rollout"]["message"],
            "No active controller is available to approve the restart of broker 0");
  world.brokers.controller = 0;
  world.brokers.is_silent = true;
  world.settle();
  EXPECT_EQ(uids(world), before);
}

// A JVM keeps an address for 30 seconds.
TEST(Rollout, WaitsUntilClientsFindTheLastOneAtItsNewAddress) {
  World world;
  world.pods_tell_their_start = true;
  begin(world);
  world.now_ms += 60'000;
  change(world);
  world.settle();
  EXPECT_EQ(world.brokers.reserved, (std::vector<std::int32_t>{1}));
  EXPECT_EQ(status(world)["rollout"]["message"],
            "Pod demo-1 has just restarted. The next restart waits 35 s, because clients may still have its "
            "old IP address cached.");
  EXPECT_EQ(condition(world, "Ready")["reason"], "Progressing");
  world.now_ms += 35'000;
  world.settle();
  EXPECT_EQ(world.brokers.reserved, (std::vector<std::int32_t>{1, 2}));
  world.now_ms += 35'000;
  world.settle();
  EXPECT_EQ(world.brokers.reserved, (std::vector<std::int32_t>{1, 2, 0}));
  EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready"));
}

TEST(Rollout, DoesNotWaitForTheClockOfANodeThatIsAhead) {
  World world;
  world.pods_tell_their_start = true;
  world.now_ms += 3'600'000;
  begin(world);
  world.now_ms -= 3'600'000;
  change(world);
  world.pass();
  EXPECT_EQ(world.brokers.reserved, (std::vector<std::int32_t>{1}));
}

TEST(Rollout, WaitsForAPodThatStartedAfterTheReconcileBegan) {
  World world;
  world.pods_tell_their_start = true;
  begin(world);
  world.now_ms += 60'000;
  change(world);
  world.settle();
  ASSERT_EQ(world.brokers.reserved, (std::vector<std::int32_t>{1}));
  world.now_ms -= 3'000;
  world.pass();
  EXPECT_EQ(world.brokers.reserved, (std::vector<std::int32_t>{1}));
}

// It serves before Kubernetes calls it ready, and a second change may come in the middle.
TEST(Rollout, WaitsAlsoForOneThatIsNotReadyYetOrToBeRestartedAgain) {
  World world;
  world.pods_tell_their_start = true;
  begin(world);
  world.now_ms += 60'000;
  change(world);
  world.pass();
  EXPECT_EQ(world.brokers.reserved, (std::vector<std::int32_t>{1}));
  world.pods_not_ready = {"demo-1"};
  world.brokers.serving = {1};
  world.settle();
  EXPECT_EQ(world.brokers.reserved, (std::vector<std::int32_t>{1}));
  world.pods_not_ready.clear();
  world.now_ms += 35'000;
  world.settle();
  world.brokers.controller = 2;  // Then it is the last.
  world.edit(kube::kKafkaClusterKind, "demo", R"({"config":{"log.retention.hours":49}})");
  world.settle();
  EXPECT_EQ(world.brokers.reserved, (std::vector<std::int32_t>{1, 2}));
  EXPECT_EQ(status(world)["rollout"]["message"],
            "Pod demo-2 has just restarted. The next restart waits 35 s, because clients may still have its "
            "old IP address cached.");
  world.now_ms += 35'000;
  world.settle();
  EXPECT_EQ(world.brokers.reserved, (std::vector<std::int32_t>{1, 2, 0}));
}

TEST(Rollout, DoesNotWaitForAddressesOfOneMachine) {
  World world;
  world.pods_tell_their_start = true;
  world.pod_subnet = "127.0.0.";
  begin(world);
  change(world);
  world.settle();
  EXPECT_EQ(world.brokers.reserved, (std::vector<std::int32_t>{1, 2, 0}));
}

TEST(Rollout, WaitsUntilTheLastOneIsBack) {
  World world;
  begin(world);
  change(world);
  world.pass();
  world.pods_not_ready = {"demo-1"};
  world.settle();
  EXPECT_EQ(world.brokers.reserved, (std::vector<std::int32_t>{1}));
  EXPECT_EQ(status(world)["rollout"]["message"], "Waiting for restarted pod demo-1 to become ready");
}

// A pod whose process ends at once, for want of exactly this change.
TEST(Rollout, APodWithoutAProcessIsReplacedWithoutAsking) {
  World world;
  begin(world);
  world.brokers.refusal = "broker 2 is fenced";
  world.pods_not_ready = {"demo-2"};
  world.settle();
  const std::string before = world.kube.find(kube::kPodKind, "kafka", "demo-2")["metadata"]["uid"];
  change(world);
  world.pass();
  world.pods_not_ready.clear();
  world.settle();
  EXPECT_NE(world.kube.find(kube::kPodKind, "kafka", "demo-2")["metadata"]["uid"], before);
  EXPECT_TRUE(world.brokers.reserved.empty());
}

TEST(Rollout, AStopThatIsNotWantedAnyMoreIsGivenBack) {
  World world;
  begin(world);
  change(world);
  world.pass();
  world.edit(kube::kKafkaClusterKind, "demo", R"({"config":null})");
  world.settle();
  EXPECT_FALSE(world.brokers.released.empty());
}

TEST(Rollout, MayBeKilledBetweenAnyTwoWrites) {
  const auto run = [](World& world, int k, bool is_done) {
    begin(world);
    const int before = world.kube.writes();
    if (k > 0) world.kube.fail_after_writes(k, is_done);
    change(world);
    world.settle();
    world.kube.heal();
    world.restart();
    world.settle();
    const int writes = world.kube.writes();
    world.pass();
    EXPECT_EQ(world.kube.writes(), writes);
    return std::pair(world.summary(), writes - before);
  };
  World reference;
  const auto [expected, writes] = run(reference, 0, false);
  ASSERT_GT(writes, 8);
  for (int k = 1; k <= writes; ++k) {
    for (const bool is_done : {false, true}) {
      World world;
      EXPECT_EQ(run(world, k, is_done).first, expected) << k;
      EXPECT_EQ(world.brokers.reserved.back(), 0) << "the controller is the last";
    }
  }
}

TEST(ClusterStatus, SaysWhatDisksHaveLost) {
  World world;
  begin(world);
  world.brokers.disks[1] = {.mended_segments = 4,
                            .damaged_segments = 1,
                            .stretches = {{"orders-3", 120, 139, "there is no other replica in service"}}};
  world.settle();
  Json broker = status(world)["brokers"][1];
  EXPECT_EQ(broker["mendedSegments"], 4);
  EXPECT_EQ(broker["damage"][0]["lastOffset"], 139);
  EXPECT_FALSE(status(world)["brokers"][0].contains("damage"));
  // Who does not answer has what was told before.
  world.brokers.is_silent = true;
  world.settle();
  EXPECT_EQ(status(world)["brokers"][1]["damagedSegments"], 1);
  world.brokers.is_silent = false;
  world.brokers.disks.clear();
  world.settle();
  EXPECT_FALSE(status(world)["brokers"][1].contains("damage"));
}

TEST(ClusterStatus, TellsWhatTheBrokersSee) {
  World world;
  world.brokers.controller = 2;
  world.brokers.changed.under_replicated = 4;
  world.brokers.changed.last_failover = {312, 1, 1'767'312'000'000};
  begin(world);
  EXPECT_EQ(status(world)["controllerId"], 2);
  EXPECT_EQ(status(world)["underReplicatedPartitions"], 4);
  EXPECT_EQ(status(world)["lastFailover"],
            (Json{{"milliseconds", 312}, {"brokerId", 1}, {"time", "2026-01-02T00:00:00Z"}}));
  EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready"));
  EXPECT_EQ(condition(world, "Degraded")["reason"], "PartitionsUnderReplicated");
  world.brokers.changed = {};
  world.settle();
  EXPECT_EQ(condition(world, "Degraded")["status"], "False");
  // The next controller knows nothing of it.
  EXPECT_EQ(status(world)["lastFailover"]["milliseconds"], 312);
}

TEST(ClusterStatus, IsReadyWhileABrokerIsAwayAndNotWhilePartitionsCannotBeWritten) {
  World world;
  world.brokers.fenced = {1};
  begin(world);
  EXPECT_EQ(condition(world, "Ready")["reason"], "BrokersFenced") << "it never was as asked";
  world.brokers.fenced.clear();
  world.settle();
  world.pods_not_ready = {"demo-2"};
  world.settle();
  EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready"));
  EXPECT_EQ(condition(world, "Ready")["message"],
            "2 of 3 brokers are ready, and all partitions are writable");
  EXPECT_EQ(condition(world, "Degraded")["status"], "True");
  // It was the active controller, and the next is not there yet.
  world.brokers.controller = -1;
  world.settle();
  EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready"));
  world.brokers.is_silent = true;
  world.settle();
  EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready"));
  world.brokers.is_silent = false;
  world.brokers.controller = 0;
  world.pods_not_ready.clear();
  world.brokers.fenced = {1};
  world.settle();
  EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready"));
  EXPECT_EQ(condition(world, "Degraded")["message"], "2 of 3 brokers are ready and unfenced");
  EXPECT_EQ(status(world)["brokers"][1]["fenced"], true);
  EXPECT_EQ(status(world)["fencedBrokers"], 1);
  world.brokers.fenced.clear();
  world.brokers.changed.under_min_isr = 1;
  world.settle();
  EXPECT_EQ(condition(world, "Ready")["reason"], "PartitionsUnderMinISR");
  EXPECT_EQ(condition(world, "Available")["status"], "False");
  EXPECT_EQ(condition(world, "Available")["message"], "1 partition is below min.insync.replicas");
  world.brokers.changed.offline = 2;
  world.settle();
  EXPECT_EQ(condition(world, "Ready")["message"], "2 partitions are offline (no leader)");
  world.brokers.changed = {};
  world.settle();
  EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready"));
  EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Available"));
}

TEST(ClusterStatus, StaysAsItWasWhileNobodyAnswers) {
  World world;
  world.brokers.changed.under_replicated = 4;
  begin(world);
  world.brokers.is_silent = true;
  world.settle();
  EXPECT_EQ(status(world)["underReplicatedPartitions"], 4);
  EXPECT_EQ(condition(world, "Degraded")["status"], "Unknown");
}

TEST(ClusterStatus, TellsWhoIsThrottledButNotOfEachChange) {
  World world;
  world.add_cluster(R"({"storage":{"size":"1Gi"}})");
  const auto user = [&world] {
    world.settle();
    return kube::text_at(world.cluster(), "/status/brokers/0/throttled/0/user");
  };
  world.brokers.throttled = {{"producer_byte_rate", "ann", ""}};
  EXPECT_EQ(user(), "ann");
  world.brokers.throttled.clear();
  EXPECT_EQ(user(), "ann");
  world.now_ms += 10'000;
  EXPECT_EQ(user(), "");
}

}  // namespace
}  // namespace penstock::reconcile::rollout_test
