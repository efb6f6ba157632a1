// spec.balancing in the fake cluster: when partitions move, what stops them, and what stays behind.
#include <ranges>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "operator/rebalance/decision.h"
#include "operator/rebalance/traffic_watch.h"
#include "tests/unit/operator/world/sweep.h"
#include "tests/unit/operator/world/world.h"

namespace penstock::reconcile::balancing_test {
namespace {

constexpr const char* kFollowerList = "follower.replication.throttled.replicas";
constexpr const char* kFollowerRateName = "follower.replication.throttled.rate";

struct BalancedWorld : World {
  explicit BalancedWorld(const char* balancing = "{}", int partitions = 12) {
    add_cluster(R"({"replicas":3,"storage":{"size":"1Gi"}})");
    set_balancing(balancing);
    const Json topic = {
        {"clusterRef", {{"name", "demo"}}}, {"partitions", partitions}, {"replicationFactor", 3}};
    add_topic("test", topic.dump().c_str());
    admin.partition_bytes["test"] = 100;
    settle();
  }

  void change(const std::string& patch) { edit(kube::kKafkaClusterKind, "demo", patch.c_str()); }
  void set_balancing(const std::string& fields) { change(R"({"balancing":)" + fields + "}"); }
  void scale(int replicas) { change(Json{{"replicas", replicas}}.dump()); }
  // Scales to six brokers, and leaves the first moves running.
  void start_moves() {
    admin.are_moves_stuck = true;
    scale(6);
    settle();
    ASSERT_GT(admin.count_moving(), 0u);
  }
  void finish() {
    admin.are_moves_stuck = false;
    settle();
  }
  void date_claims(const char* time) {
    for (Json claim : kube.all(kube::kPersistentVolumeClaimKind)) {
      claim["metadata"]["creationTimestamp"] = time;
      kube.put(kube::kPersistentVolumeClaimKind, claim);
    }
  }
  void wait_ms(std::int64_t ms) {
    now_ms += ms;
    settle();
  }

  Json status() const { return cluster()["status"]["balancing"]; }
  std::vector<PartitionState>& partitions() { return admin.topics.at("test").layout; }
  bool has_event(const char* reason) const {
    return std::ranges::any_of(kube.all(kube::kEventKind),
                               [&](const Json& one) { return one["reason"] == reason; });
  }
  std::size_t count_moving_to(std::int32_t broker) {
    return static_cast<std::size_t>(std::ranges::count_if(
        partitions(), [broker](const PartitionState& one) { return has_id(one.adding, broker); }));
  }

  void expect_even() {
    std::map<std::int32_t, int> replicas;
    std::map<std::int32_t, int> leaders;
    for (const std::int32_t id : admin.brokers()) replicas[id] = leaders[id] = 0;
    for (const PartitionState& one : partitions()) {
      for (const std::int32_t id : one.replicas) ++replicas[id];
      ++leaders[one.leader];
    }
    for (const auto* counts : {&replicas, &leaders}) {
      const auto [least, most] = std::ranges::minmax(std::views::values(*counts));
      EXPECT_LE(most - least, 1) << Json(*counts);
    }
    EXPECT_EQ(status()["state"], "Balanced") << status();
    expect_no_throttle();
  }
  void expect_no_throttle() {
    EXPECT_FALSE(admin.is_unthrottled);
    for (const auto& [broker, configs] : admin.broker_configs) EXPECT_EQ(configs, Configs()) << broker;
    for (const auto& [name, state] : admin.topics) EXPECT_EQ(state.configs, Configs()) << name;
  }
};

TEST(Balancing, ReportsItsStartAfterAnInternalTopicHasGainedReplicas) {
  BalancedWorld world;
  world.admin.are_moves_stuck = true;
  world.admin.topics["__consumer_offsets"] = {"id-offsets", 3, 1, {}};
  world.scale(4);
  world.settle();
  EXPECT_FALSE(world.has_event("BalancingStarted"));
  world.finish();
  EXPECT_TRUE(world.has_event("BalancingStarted"));
}

TEST(Balancing, FillsNewBrokersWithTheFewestCopiesAndStaysReady) {
  BalancedWorld world;
  EXPECT_EQ(world.status()["mode"], "OnScale");
  world.start_moves();
  EXPECT_EQ(world.status()["state"], "Rebalancing");
  EXPECT_EQ(world.status()["remainingBytes"], 1800);
  EXPECT_EQ(world.status()["runningMoves"], world.admin.count_moving());
  EXPECT_TRUE(world.status().contains("estimatedSeconds"));
  EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready"));
  EXPECT_TRUE(kube::is_condition_true(world.topic("test"), "Ready"));
  world.finish();
  world.expect_even();
  EXPECT_EQ(world.admin.copies, 18u);
  EXPECT_FALSE(world.status().contains("pending"));
  EXPECT_TRUE(world.has_event("BalancingStarted") && world.has_event("BalancingFinished"));
  EXPECT_FALSE(world.has_event("BrokerIsEmpty"));
  world.scale(4);
  world.settle();
  EXPECT_EQ(world.admin.brokers().size(), 4u);
  world.expect_even();
}

TEST(Balancing, AScaleDownReplacesTheReplicasOfUnregisteredBrokers) {
  BalancedWorld world(R"({"mode":"Off"})");
  world.scale(4);
  world.settle();
  world.partitions()[0] = {0, {0, 9, 3}, {0, 3}, {}, {}};
  world.scale(3);
  world.settle();
  EXPECT_TRUE(std::ranges::is_permutation(world.partitions()[0].replicas, std::vector{0, 1, 2}));
}

TEST(Balancing, RunsWhileAnInternalTopicLacksDiskSpaceForMoreReplicas) {
  BalancedWorld world;
  world.admin.capacity_bytes = {{0, 100'000}, {1, 2'000}, {2, 2'000}};
  world.admin.partition_bytes["__consumer_offsets"] = 10'000;
  world.admin.topics["__consumer_offsets"] = {"id-offsets", 1, 1, {}};
  world.scale(4);
  world.settle();
  EXPECT_EQ(world.admin.topics.at("__consumer_offsets").layout[0].replicas.size(), 1u);
  EXPECT_EQ(world.status()["brokers"], Json::parse("[0,1,2,3]"));
  EXPECT_FALSE(world.status().contains("pending"));
  EXPECT_EQ(world.status()["state"], "Waiting") << world.status();
  EXPECT_TRUE(world.status().value("message", "").contains("__consumer_offsets"));
}

TEST(Balancing, FillsANewPool) {
  BalancedWorld world;
  world.change(R"({"pools":[{"name":"more","roles":["Broker"],"replicas":1}]})");
  world.settle();
  EXPECT_EQ(world.status()["brokers"], Json::parse("[0,1,2,1000]"));
  world.expect_even();
}

TEST(Balancing, OnScaleDoesNothingBetweenScaleEvents) {
  BalancedWorld world;
  for (PartitionState& one : world.partitions()) one = {0, {0, 1, 2}, {0, 1, 2}, {}, {}};
  const int changes = world.admin.changes;
  const int layouts = world.admin.layouts_described;
  const int writes = world.kube.writes();
  world.wait_ms(86'400'000);
  EXPECT_EQ(world.admin.layouts_described, layouts);
  EXPECT_EQ(world.kube.writes(), writes);
  // A new resource on the kept volumes has no status.
  world.date_claims("2025-01-01T00:00:00Z");
  world.delete_cluster();
  world.settle();
  world.add_cluster(R"({"replicas":3,"storage":{"size":"1Gi"}})");
  world.settle();
  EXPECT_EQ(world.status()["mode"], "OnScale");
  EXPECT_EQ(world.admin.changes, changes);
  world.delete_cluster();
  world.settle();
  world.add_cluster(R"({"replicas":4,"storage":{"size":"1Gi"}})");
  world.settle();
  world.expect_even();
}

TEST(Balancing, GivesLeadersToABrokerThatStartedLateButNotOnKeptVolumes) {
  for (const bool is_new : {true, false}) {
    BalancedWorld world;
    for (PartitionState& one : world.partitions()) one = {0, {0, 1, 2}, {0, 1, 2}, {}, {}};
    world.date_claims(is_new ? "2026-01-01T00:00:01Z" : "2025-01-01T00:00:00Z");
    Json cluster = world.cluster();
    cluster["metadata"]["creationTimestamp"] = "2026-01-01T00:00:00Z";
    cluster["status"].erase("balancing");
    world.kube.put(kube::kKafkaClusterKind, cluster);
    const int changes = world.admin.changes;
    world.settle();
    EXPECT_EQ(world.admin.changes > changes, is_new);
    EXPECT_EQ(world.admin.copies, 0u);
    if (is_new) world.expect_even();
  }
}

TEST(Balancing, GivesALateBrokerItsShareOfATopicThatWasCreatedBeforeTheOthers) {
  BalancedWorld world;
  TopicState& early = world.admin.topics["early"] = {"early-id", 6, 2, {}};
  early.layout.assign(6, {0, {0, 1}, {0, 1}, {}, {}});
  world.date_claims("2026-01-01T00:00:01Z");
  Json cluster = world.cluster();
  cluster["metadata"]["creationTimestamp"] = "2026-01-01T00:00:00Z";
  cluster["status"].erase("balancing");
  world.kube.put(kube::kKafkaClusterKind, cluster);
  world.settle();
  EXPECT_GT(world.admin.copies, 0u);
}

TEST(Balancing, UnquotedOffLetsRunningMovesFinishAndStartsNoMore) {
  BalancedWorld world(R"({"maxMoves":2})");
  world.start_moves();
  const std::size_t copies = world.admin.copies;
  world.set_balancing(R"({"mode":false})");
  world.settle();
  EXPECT_EQ(world.status()["remainingMoves"], 2);
  world.finish();
  EXPECT_EQ(world.admin.copies, copies);
  EXPECT_EQ(world.status()["state"], "Off");
  world.expect_no_throttle();
}

TEST(Balancing, ExcludedTopicsMoveOnlyForADrain) {
  BalancedWorld world;
  world.scale(4);
  world.settle();
  const std::size_t copies = world.admin.copies;
  world.set_balancing(R"({"excludedTopics":["te*"]})");
  world.scale(5);
  world.settle();
  EXPECT_EQ(world.admin.copies, copies);
  world.scale(3);
  world.settle();
  EXPECT_EQ(world.admin.brokers().size(), 3u);
}

TEST(Balancing, WaitsForUnhealthyBrokersAndPartitions) {
  BalancedWorld world;
  world.pods_not_ready = {"demo-3"};
  world.scale(4);
  world.settle();
  EXPECT_EQ(world.status()["reason"], "BrokersNotReady");
  world.pods_not_ready.clear();
  world.brokers.fenced = {3};
  world.settle();
  EXPECT_EQ(world.status()["reason"], "BrokerFenced");
  world.brokers.fenced.clear();
  world.partitions()[0].isr.pop_back();
  world.settle();
  EXPECT_EQ(world.status()["reason"], "UnderReplicated");
  EXPECT_EQ(world.admin.copies, 0u);
  world.partitions()[0].isr = world.partitions()[0].replicas;
  world.settle();
  world.expect_even();
}

TEST(Balancing, CancelsOnlyItsOwnMovesToAFailedBroker) {
  BalancedWorld world(R"({"maxMoves":4})");
  world.start_moves();
  PartitionState& other = *std::ranges::find_if_not(world.partitions(), &PartitionState::is_moving);
  other.adding = {3};
  other.removing = {other.replicas.back()};
  other.replicas.insert(other.replicas.begin(), 3);
  const std::size_t moving = world.count_moving_to(3);
  ASSERT_GT(moving, 1u);
  world.restart();
  world.pods_not_ready = {"demo-3"};
  world.settle();
  world.wait_ms(kCancelGraceMs - 1);
  EXPECT_EQ(world.count_moving_to(3), moving);
  world.wait_ms(1);
  EXPECT_EQ(world.count_moving_to(3), 1u);
  EXPECT_TRUE(other.is_moving());
  EXPECT_TRUE(world.has_event("ReassignmentCancelled"));
  world.pods_not_ready.clear();
  world.finish();
  world.expect_even();
}

TEST(Balancing, CancelsMovesToAVolumeThatFillsUp) {
  BalancedWorld world;
  world.start_moves();
  ASSERT_GT(world.count_moving_to(3), 0u);
  world.admin.capacity_bytes[3] = 50;
  world.admin.copied_bytes = 49;
  world.wait_ms(60'000);
  EXPECT_EQ(world.count_moving_to(3), 0u);
  world.finish();
  EXPECT_EQ(world.status()["state"], "Balanced");
  EXPECT_EQ(world.status()["notes"][0]["reason"], "NoDiskSpace") << world.status();
}

TEST(Balancing, KeepsItsCopiesDuringARollingRestartAndStartsNoMore) {
  BalancedWorld world;
  world.start_moves();
  const std::size_t copies = world.admin.copies;
  const std::size_t moving = world.admin.count_moving();
  world.brokers.refusal = "broker 3 is in controlled shutdown";
  world.change(R"({"image":"localhost/penstock:0.2.0"})");
  world.settle();
  EXPECT_EQ(world.status()["reason"], "RollingRestart");
  world.wait_ms(kCancelGraceMs);
  EXPECT_EQ(world.admin.count_moving(), moving);
  EXPECT_EQ(world.admin.copies, copies);
  world.brokers.refusal.clear();
  world.finish();
  world.expect_even();
}

TEST(Balancing, GivesWayToAScaleDownAFactorChangeAndADeletion) {
  BalancedWorld world(R"({"maxMoves":2})");
  world.start_moves();
  world.add_topic("grown", R"({"clusterRef":{"name":"demo"},"replicationFactor":2})");
  world.settle();
  world.edit(kube::kKafkaTopicKind, "grown", R"({"replicationFactor":3})");
  world.settle();
  EXPECT_TRUE(world.admin.topics.at("grown").layout[0].is_moving());
  EXPECT_EQ(world.status()["reason"], "ReplicationFactorChange");
  world.delete_topic("grown");
  world.admin.topics.erase("grown");
  world.scale(3);
  world.settle();
  EXPECT_EQ(world.admin.brokers().size(), 3u) << "no move has had to finish";
  world.finish();
  world.expect_even();
}

TEST(Balancing, ReportsAStallAndAppliesANewThrottleToRunningMoves) {
  BalancedWorld world(R"({"bytesPerSecond":2000})");
  world.start_moves();
  EXPECT_EQ(world.admin.broker_configs[3].at(kFollowerRateName), "1937");
  world.wait_ms(kStallWindowMs);
  EXPECT_EQ(world.status()["state"], "Stalled");
  EXPECT_TRUE(world.has_event("BalancingStalled"));
  EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready"));
  world.restart();
  world.set_balancing(R"({"bytesPerSecond":"1M"})");
  world.settle();
  EXPECT_EQ(world.admin.broker_configs[3].at(kFollowerRateName), "999937");
  world.restart();
  world.set_balancing(R"({"bytesPerSecond":"3M"})");
  world.finish();
  world.expect_even();
}

TEST(Balancing, KeepsTheThrottlesOfOthers) {
  BalancedWorld world;
  const Configs rates = {{kFollowerRateName, "7"}, {"leader.replication.throttled.rate", "7"}};
  for (std::int32_t id = 0; id < 6; ++id) world.admin.broker_configs[id] = rates;
  world.edit(kube::kKafkaTopicKind, "test",
             R"({"config":{"follower.replication.throttled.replicas":"0:1"}})");
  world.settle();
  world.start_moves();
  EXPECT_TRUE(world.admin.topics.at("test").configs.at(kFollowerList).starts_with("0:1,"));
  world.restart();
  world.set_balancing(R"({"mode":"Off"})");
  world.finish();
  EXPECT_EQ(world.admin.topics.at("test").configs, (Configs{{kFollowerList, "0:1"}}));
  for (const auto& [broker, configs] : world.admin.broker_configs) EXPECT_EQ(configs, rates) << broker;
}

TEST(Balancing, KeepsAUsersThrottleOf50MiB) {
  BalancedWorld world;
  world.admin.broker_configs[1] = {{kFollowerRateName, "52428800"}};
  world.admin.topics.at("test").configs[kFollowerList] = "0:1";
  world.settle();
  EXPECT_EQ(world.admin.broker_configs[1].at(kFollowerRateName), "52428800");
  EXPECT_EQ(world.admin.topics.at("test").configs.at(kFollowerList), "0:1");
}

TEST(Balancing, MovesNothingWhileItIsOff) {
  BalancedWorld world;
  world.set_balancing(R"({"mode":"Off"})");
  world.scale(4);
  world.settle();
  EXPECT_EQ(world.status()["state"], "Off");
  EXPECT_EQ(world.admin.copies, 0u);
  EXPECT_TRUE(world.has_event("BrokerIsEmpty"));
  world.set_balancing(R"({"mode":"OnScale"})");
  world.settle();
  world.expect_even();
}

TEST(Balancing, WorksWithoutReplicaSizes) {
  BalancedWorld world;
  world.admin.denies_log_dirs = true;
  world.scale(4);
  world.settle();
  world.expect_even();
}

TEST(Balancing, ContinuousRepairsRacksAndRelievesDisksButRarelyLooks) {
  BalancedWorld world;
  world.scale(4);
  world.settle();
  world.admin.racks = {{0, "a"}, {1, "a"}, {2, "b"}, {3, "c"}};
  world.set_balancing(R"({"mode":"Continuous"})");
  world.settle();
  for (const PartitionState& one : world.partitions())
    EXPECT_TRUE(has_id(one.replicas, 2) && has_id(one.replicas, 3));
  world.admin.capacity_bytes = {{0, 650}, {1, 10'000}, {2, 10'000}, {3, 10'000}};
  world.wait_ms(20'000);  // The first sample of the disk usage reads the layout.
  const int layouts = world.admin.layouts_described;
  world.wait_ms(60'000);
  EXPECT_EQ(world.admin.layouts_described, layouts);
  world.wait_ms(kCooldownMs);
  EXPECT_EQ(
      std::ranges::count_if(world.partitions(), [](const auto& one) { return has_id(one.replicas, 0); }), 5);
  // The end of the cooldown changes the notes in the status, but moves nothing.
  const int changes = world.admin.changes;
  const Json notes = world.status()["notes"];
  world.wait_ms(2 * kCooldownMs);
  EXPECT_NE(world.status()["notes"], notes);
  const int writes = world.kube.writes();
  world.wait_ms(2 * kCooldownMs);
  EXPECT_EQ(world.kube.writes(), writes) << world.kube.log().back();
  EXPECT_EQ(world.admin.changes, changes);
  world.expect_no_throttle();
}

// Broker 0 leads one large and three small partitions. Only uneven leader counts even out the traffic.
struct HotWorld : BalancedWorld {
  explicit HotWorld(const char* balancing) : BalancedWorld(balancing) {
    std::vector<std::int64_t> rates(12, 1 << 20);
    rates[0] = 5 << 20;
    admin.write_rates = {{{"test", rates}}};
  }
  void wait_until_relieved() {
    for (std::int64_t waited_ms = 0; waited_ms <= 2 * kLeaderRemedyDelayMs; waited_ms += 120'000)
      wait_ms(120'000);
  }
  std::int64_t leaders_beside_large_partition() {
    return std::ranges::count(partitions(), partitions()[0].leader, &PartitionState::leader) - 1;
  }
};

TEST(Balancing, ContinuousEvensOutLastingTrafficByLeaderChanges) {
  HotWorld world(R"({"mode":"Continuous"})");
  world.wait_ms(120'000);
  EXPECT_EQ(world.leaders_beside_large_partition(), 3);
  EXPECT_EQ(world.status()["notes"][0]["reason"], "TrafficObserved") << world.status();
  world.wait_until_relieved();
  EXPECT_LE(world.leaders_beside_large_partition(), 1);
  EXPECT_EQ(world.admin.copies, 0u);
  EXPECT_EQ(world.status()["state"], "Balanced") << world.status();
  world.wait_ms(120'000);
  const int writes = world.kube.writes();
  const int changes = world.admin.changes;
  for (int i = 0; i < 5; ++i) world.wait_ms(120'000);
  EXPECT_EQ(world.admin.changes, changes);
  EXPECT_EQ(world.kube.writes(), writes) << world.kube.log().back();
}

TEST(Balancing, KeepsThePlacementForTrafficWhileThatIsUnknownAndInOtherModes) {
  HotWorld world(R"({"mode":"Continuous"})");
  world.wait_until_relieved();
  world.admin.is_traffic_history_short = true;
  world.wait_ms(120'000);
  EXPECT_EQ(world.status()["reason"], "TrafficUnknown") << world.status();
  EXPECT_LE(world.leaders_beside_large_partition(), 1);
  for (const char* mode : {R"({"mode":"Off"})", R"({"mode":"OnScale"})"}) {
    world.set_balancing(mode);
    world.settle();
  }
  EXPECT_EQ(world.status()["reason"], "TrafficUnknown") << world.status();
  world.admin.is_traffic_history_short = false;
  world.wait_ms(120'000);
  EXPECT_EQ(world.status()["state"], "Balanced") << world.status();
  EXPECT_LE(world.leaders_beside_large_partition(), 1);
}

TEST(Balancing, FillsNewBrokersBeforeTheirTrafficIsKnown) {
  HotWorld world("{}");
  world.admin.is_traffic_history_short = true;
  world.scale(6);
  world.settle();
  world.expect_even();
}

TEST(Balancing, RelievesADiskOnlyOnceWhileTheMovedFilesAwaitDeletion) {
  BalancedWorld world;
  world.scale(4);
  world.settle();
  world.admin.capacity_bytes = {{0, 1'000}, {1, 10'000}, {2, 10'000}, {3, 10'000}};
  world.admin.usable_bytes_max[0] = 100;
  world.wait_ms(kCooldownMs);
  world.set_balancing(R"({"mode":"Continuous"})");
  const std::size_t before = world.admin.copies;
  world.settle();
  const std::size_t copies = world.admin.copies;
  EXPECT_GT(copies, before);
  EXPECT_LE(copies, before + 2);
  // A change of the spec makes the engine read the sizes and plan again.
  world.set_balancing(R"({"maxMoves":10})");
  world.wait_ms(60'000);
  EXPECT_EQ(world.admin.copies, copies);
}

TEST(Balancing, SurvivesTheDeathOfTheOperatorAtAnyWrite) {
  const auto run = [](int k, int kube_writes, bool is_done) {
    BalancedWorld world(R"({"maxMoves":2})", 4);
    const int writes = world.kube.writes();
    const int changes = world.admin.changes;
    if (k > 0) world.die_at(k, kube_writes, is_done);
    world.scale(4);
    world.settle();
    world.kube.heal();
    world.restart();
    const auto counts = std::pair(world.kube.writes() - writes, world.admin.changes - changes);
    world.set_balancing(R"({"bytesPerSecond":"7Mi"})");
    world.settle();
    world.expect_even();
    EXPECT_EQ(world.admin.copies, 3u);
    return counts;
  };
  const auto [writes, changes] = run(0, 0, false);
  ASSERT_GT(changes, 10);
  for (int k = 1; k <= writes + changes; k += sweep_step()) {
    SCOPED_TRACE(k);
    for (const bool is_done : {false, true}) run(k, writes, is_done);
  }
}

}  // namespace
}  // namespace penstock::reconcile::balancing_test
