// Voters of the metadata quorum that leave when brokers do.
#include "operator/admin/quorum.h"

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "operator/resources/desired/first_start.h"
#include "tests/unit/operator/world/sweep.h"
#include "tests/unit/operator/world/world.h"

namespace penstock::reconcile::quorum_test {
namespace {

using Ids = std::vector<std::int32_t>;

QuorumState three(std::int32_t leader) {
  return {leader, 50, {{0, "a", 50}, {1, "b", 51}, {2, "c", 52}}, {}};
}

TEST(NextVoterStep, TheHighestLeavesFirstAndTheLeaderLast) {
  const auto leaver = [](const QuorumState& quorum) {
    return next_voter_step(quorum, {0}, {1, 2}, {1, 2}).remove.value_or(QuorumReplica{}).id;
  };
  EXPECT_EQ(leaver(three(0)), 2);
  EXPECT_EQ(leaver(three(2)), 1);
  EXPECT_EQ(leaver({2, 50, {{0, "a", 50}, {2, "c", 52}}, {}}), 2);
  EXPECT_FALSE(next_voter_step(three(0), {0, 1, 2}, {}, {}).remove);
  EXPECT_TRUE(next_voter_step(three(0), {0, 1, 2}, {}, {}).is_done());
}

TEST(NextVoterStep, NobodyLeavesBeforeThoseThatStayHaveAllThatIsCommitted) {
  QuorumState quorum = three(0);
  quorum.voters[1].end_offset = 49;
  EXPECT_EQ(next_voter_step(quorum, {0, 1}, {2}, {2}).waits_for,
            "node 1 has not caught up with the metadata log yet");
  EXPECT_EQ(next_voter_step(three(-1), {0}, {1, 2}, {}).waits_for, "the metadata quorum has no leader");
  // Its disk was lost: until it votes with the new one, it takes two others to decide.
  quorum = three(1);
  quorum.observers.push_back({0, "new", 52});
  quorum.voters.erase(quorum.voters.begin());
  EXPECT_EQ(next_voter_step(quorum, {0}, {1, 2}, {1, 2}).waits_for,
            "node 0 has not joined the metadata quorum as a voter yet");
  EXPECT_FALSE(are_voters(quorum, {0}));
  // Its old disk votes still, and what runs has another one.
  quorum.voters.push_back({0, "a", 40});
  EXPECT_FALSE(are_voters(quorum, {0}));
  quorum.observers.clear();
  EXPECT_TRUE(are_voters(quorum, {0}));
}

// With the other one gone first, two voters would be left of which one is dead.
TEST(NextVoterStep, TheDeadLeaveFirst) {
  QuorumState quorum = three(0);
  EXPECT_EQ(next_voter_step(quorum, {0}, {1, 2}, {2}).remove->id, 1);
  quorum.voters[1].end_offset = 40;
  EXPECT_EQ(next_voter_step(quorum, {0}, {1, 2}, {1, 2}).remove->id, 1);
  EXPECT_EQ(next_voter_step(quorum, {0}, {2}, {1, 2}).waits_for,
            "removing node 2 would leave the metadata quorum without a majority of caught-up voters");
}

TEST(NextVoterStep, IsDoneWhenThoseThatLeftAndRunKnowIt) {
  QuorumState quorum{0, 50, {{0, "a", 51}}, {{1, "b", 50}, {3, "d", 40}}};
  EXPECT_EQ(next_voter_step(quorum, {0}, {1, 2}, {1}).waits_for,
            "node 1 has not yet replicated its removal from the metadata quorum");
  quorum.observers[0].end_offset = 51;
  EXPECT_TRUE(next_voter_step(quorum, {0}, {1, 2}, {1}).is_done());
  EXPECT_FALSE(next_voter_step(quorum, {0}, {1, 2}, {1, 2}).is_done());
  quorum.leader = 1;
  EXPECT_EQ(next_voter_step(quorum, {0}, {1, 2}, {1}).waits_for,
            "the metadata quorum is electing a new leader");
}

Json live_set(const World& world) { return world.kube.find(kube::kStatefulSetKind, "kafka", "demo"); }
int set_replicas(const World& world) { return live_set(world)["spec"]["replicas"]; }
int controllers(const World& world) { return resources::plan_in_arguments(live_set(world)).controllers; }
std::string message(const World& world) { return kube::find_condition(world.cluster(), "Ready")["message"]; }

void begin(World& world, int replicas) {
  world.add_cluster(Json{{"replicas", replicas}, {"storage", {{"size", "1Gi"}}}}.dump().c_str());
  world.add_topic("test", R"({"clusterRef":{"name":"demo"},"partitions":4,"replicationFactor":1})");
  world.settle();
}
void scale(World& world, int replicas) {
  world.edit(kube::kKafkaClusterKind, "demo", Json{{"replicas", replicas}}.dump().c_str());
}

// What must hold after every pass: a voter's process is there or about to be, as a controller, so that the
// quorum can decide.
void check_voters(const World& world) {
  for (const std::int32_t id : world.admin.voters) {
    ASSERT_LT(id, set_replicas(world));
    const Json pod = world.kube.find(kube::kPodKind, "kafka", "demo-" + std::to_string(id));
    ASSERT_GT(resources::plan_in_arguments(pod.is_object() ? pod : live_set(world)).controllers, id);
  }
}
void pass_until_settled(World& world) {
  for (int quiet = 0, i = 0; quiet < 3; ++i) {
    ASSERT_LT(i, 60) << message(world);
    const int before = world.kube.writes() + world.admin.changes;
    const std::size_t left = world.admin.removed_voters.size();
    world.pass();
    check_voters(world);
    EXPECT_LE(world.admin.removed_voters.size(), left + 1) << "one at a time";
    quiet = world.kube.writes() + world.admin.changes == before ? quiet + 1 : 0;
  }
}

TEST(QuorumVoters, LeaveOneByOneBeforeTheirBrokersStop) {
  for (const int leader : {0, 1, 2}) {
    World world;
    begin(world, 3);
    world.admin.voters = {0, 1, 2};
    world.admin.quorum_leader = leader;
    scale(world, 1);
    pass_until_settled(world);
    EXPECT_EQ(world.admin.removed_voters, leader == 2 ? (Ids{1, 2}) : (Ids{2, 1}));
    EXPECT_EQ(world.admin.voters, (std::set<std::int32_t>{0}));
    EXPECT_EQ(set_replicas(world), 1);
    EXPECT_EQ(controllers(world), 1);
    EXPECT_TRUE(resources::plan_in_arguments(live_set(world)).may_join);
    EXPECT_EQ(world.admin.unregistered, (Ids{1, 2}));
    EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready")) << message(world);
  }
}

TEST(QuorumVoters, AScaleUpThatAQuotaStoppedCanBeReverted) {
  World world;
  begin(world, 1);
  world.pods_not_made = {"demo-2"};
  scale(world, 3);
  world.settle();
  world.admin.voters = {0, 1};
  world.admin.unjoined = {2};
  world.brokers.changed.voters = {0, 1};
  scale(world, 1);
  pass_until_settled(world);
  EXPECT_EQ(world.admin.removed_voters, (Ids{1}));
  world.brokers.changed.voters = {0};
  pass_until_settled(world);
  EXPECT_EQ(set_replicas(world), 1);
  EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready")) << message(world);
}

// The missing pod could take the restarted voter's place in the quota, and leave the quorum without a
// majority.
TEST(QuorumVoters, ALeavingVoterIsNotRestartedWhileAQuotaRejectsAnEarlierPod) {
  World world;
  begin(world, 1);
  world.pods_not_made = {"demo-1"};
  scale(world, 3);
  world.settle();
  world.admin.voters = {0, 2};
  world.admin.unjoined = {1};
  world.brokers.changed.voters = {0, 2};
  const std::string uid = kube::uid_of(world.kube.find(kube::kPodKind, "kafka", "demo-2"));
  scale(world, 1);
  pass_until_settled(world);
  EXPECT_EQ(kube::uid_of(world.kube.find(kube::kPodKind, "kafka", "demo-2")), uid);
  EXPECT_TRUE(world.admin.removed_voters.empty());
  world.pods_not_made.clear();
  pass_until_settled(world);
  EXPECT_EQ(world.admin.removed_voters, (Ids{2}));
  world.brokers.changed.voters = {0};
  pass_until_settled(world);
  EXPECT_EQ(set_replicas(world), 1);
}

TEST(QuorumVoters, ABrokerThatStaysBecomesABrokerOnly) {
  World world;
  begin(world, 3);
  world.admin.voters = {0, 1, 2};
  scale(world, 2);
  pass_until_settled(world);
  EXPECT_EQ(world.admin.voters, (std::set<std::int32_t>{0}));
  EXPECT_EQ(set_replicas(world), 2);
  const Json pod = world.kube.find(kube::kPodKind, "kafka", "demo-1");
  EXPECT_EQ(resources::plan_in_arguments(pod).controllers, 1);
  EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready")) << message(world);
}

TEST(QuorumVoters, NobodyIsTakenAwayWhenBrokersWithoutAVoteGo) {
  World world;
  begin(world, 5);
  world.admin.voters = {0, 1, 2};
  scale(world, 3);
  pass_until_settled(world);
  EXPECT_EQ(set_replicas(world), 3);
  EXPECT_TRUE(world.admin.removed_voters.empty());
  EXPECT_EQ(world.brokers.reserved.size(), 0u) << "nobody is restarted for it";
}

TEST(QuorumVoters, FiveBecomeThreeWhenTheyAreNotAskedForAnyMore) {
  World world;
  world.add_cluster(R"({"replicas":5,"voters":5,"storage":{"size":"1Gi"}})");
  world.settle();
  EXPECT_EQ(controllers(world), 5);
  world.admin.voters = {0, 1, 2, 3, 4};
  world.admin.quorum_leader = 4;
  world.brokers.changed.voters = {0, 1, 2};
  world.edit(kube::kKafkaClusterKind, "demo", R"({"voters":3})");
  pass_until_settled(world);
  EXPECT_EQ(world.admin.removed_voters, (Ids{3, 4}));
  EXPECT_EQ(controllers(world), 3);
  EXPECT_EQ(set_replicas(world), 5);
  EXPECT_EQ(world.cluster()["status"]["voters"], (Ids{0, 1, 2}));
  EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready")) << message(world);
  // Without a vote, and they cannot join: the role goes with the next restart, and needs none of its own.
  EXPECT_EQ(std::ranges::count(world.brokers.reserved, 4), 1);
  const auto started = [&world] {
    return resources::plan_in_arguments(world.kube.find(kube::kPodKind, "kafka", "demo-4"));
  };
  EXPECT_EQ(started().controllers, 5);
  EXPECT_FALSE(started().may_join);
  world.edit(kube::kKafkaClusterKind, "demo", R"({"config":{"log.retention.hours":7}})");
  pass_until_settled(world);
  EXPECT_EQ(started().controllers, 3);
  EXPECT_TRUE(started().may_join);
}

// Over its volumes, by a manifest that does not ask for five voters any more. Two that never run would cost
// the quorum its spare one.
TEST(QuorumVoters, ThatAClusterMadeAgainHasNoPlaceForLoseTheirVotes) {
  for (const int replicas : {5, 3}) {
    World world;
    world.add_cluster(R"({"replicas":5,"voters":5,"storage":{"size":"1Gi"}})");
    world.settle();
    world.admin.voters = {0, 1, 2, 3, 4};
    world.delete_cluster();
    world.pass();
    ASSERT_TRUE(world.kube.all(kube::kPodKind).empty());
    // They are registered still.
    world.brokers.gone = {3, 4};
    world.add_cluster(Json{{"replicas", replicas}, {"storage", {{"size", "1Gi"}}}}.dump().c_str());
    for (int i = 0; i < 30; ++i) {
      world.brokers.changed.voters = {world.admin.voters.begin(), world.admin.voters.end()};
      world.pass();
    }
    EXPECT_EQ(world.admin.voters, (std::set<std::int32_t>{0, 1, 2})) << replicas;
    EXPECT_EQ(set_replicas(world), replicas);
    EXPECT_EQ(controllers(world), 3);
    EXPECT_TRUE(world.brokers.reserved.empty()) << "nobody is restarted for it";
    EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready")) << message(world);
    const Json left = world.kube.find(kube::kPersistentVolumeClaimKind, "kafka", "data-demo-4");
    EXPECT_EQ(kube::annotation_of(left, resources::kFormerVoterAnnotation), "true");
  }
}

TEST(QuorumVoters, NobodyLeavesWhileOneThatStaysIsBehind) {
  World world;
  begin(world, 3);
  world.admin.voters = {0, 1, 2};
  world.admin.behind = {0};
  scale(world, 1);
  pass_until_settled(world);
  EXPECT_TRUE(world.admin.removed_voters.empty());
  EXPECT_EQ(set_replicas(world), 3);
  EXPECT_EQ(message(world),
            "Changing the metadata quorum voters: node 0 has not caught up with the metadata log yet");
  world.admin.behind = {};
  pass_until_settled(world);
  EXPECT_EQ(set_replicas(world), 1);
}

TEST(QuorumVoters, AVoterThatStaysAndLostItsDiskMayJoinAgain) {
  World world;
  begin(world, 3);
  world.admin.voters = {1, 2};
  scale(world, 1);
  // By itself, as its configuration says.
  pass_until_settled(world);
  EXPECT_EQ(world.admin.voters, (std::set<std::int32_t>{0}));
}

TEST(QuorumVoters, AreTakenBackWhenTheBrokersAreWantedAgain) {
  World world;
  begin(world, 3);
  world.admin.voters = {0, 1, 2};
  scale(world, 1);
  while (world.admin.removed_voters.empty()) world.pass();
  EXPECT_EQ(world.admin.voters, (std::set<std::int32_t>{0, 1}));
  scale(world, 3);
  pass_until_settled(world);
  EXPECT_EQ(set_replicas(world), 3);
  ASSERT_TRUE(resources::plan_in_arguments(live_set(world)).may_join);
  for (int i = 0; i < 3; ++i) {
    const Json pod = world.kube.find(kube::kPodKind, "kafka", "demo-" + std::to_string(i));
    EXPECT_TRUE(resources::plan_in_arguments(pod).may_join);
  }
}

TEST(QuorumVoters, MayBeKilledBetweenAnyTwoWrites) {
  const auto run = [](World& world, int k, int kube_writes, bool is_done) {
    begin(world, 3);
    world.admin.voters = {0, 1, 2};
    const int writes = world.kube.writes();
    const int changes = world.admin.changes;
    if (k > 0) world.die_at(k, kube_writes, is_done);
    scale(world, 1);
    pass_until_settled(world);
    world.kube.heal();
    world.restart();
    pass_until_settled(world);
    return std::tuple(world.summary(), world.kube.writes() - writes, world.admin.changes - changes);
  };
  World reference;
  const auto [expected, writes, changes] = run(reference, 0, 0, false);
  ASSERT_GT(writes, 5);
  ASSERT_GE(changes, 4);
  for (int k = 1; k <= writes + changes; k += sweep_step()) {
    for (const bool is_done : {false, true}) {
      World world;
      const auto ended = run(world, k, writes, is_done);
      EXPECT_EQ(std::get<0>(ended), expected) << k << " of " << writes << " and " << changes;
      EXPECT_EQ(world.admin.voters, (std::set<std::int32_t>{0}));
    }
  }
}

}  // namespace
}  // namespace penstock::reconcile::quorum_test
