// Pools of brokers and of controllers.
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "operator/resources/desired/first_start.h"
#include "operator/resources/desired/pool_ids.h"
#include "tests/unit/operator/world/pools.h"

namespace penstock::reconcile::pools_test {
namespace {

using namespace pools;
TEST(Pools, AClusterMayHaveItsControllersApart) {
  World world;
  begin_apart(world);
  EXPECT_TRUE(is_ready(world)) << message(world);
  EXPECT_TRUE(live_set(world, "demo").is_null());
  const Json voters = live_set(world, "demo-voters");
  EXPECT_EQ(voters["spec"]["ordinals"]["start"], 1000);
  EXPECT_EQ(voters["spec"]["volumeClaimTemplates"][0]["spec"]["resources"]["requests"]["storage"], "1Gi");
  EXPECT_EQ(live_set(world, "demo-fast")["spec"]["ordinals"]["start"], 2000);
  EXPECT_EQ(replicas(world, "demo-fast"), 3);
  const Json first = world.kube.find(kube::kConfigMapKind, "kafka", "demo-first-start");
  EXPECT_TRUE(kube::text_at(first, "/data/first-start.properties")
                  .starts_with("initial.controllers=1000@demo-voters-1000.demo-brokers.kafka.svc:9093:"));
  EXPECT_EQ(resources::read_formatted(first).value(), (resources::NodeIds{1000, 1001, 1002}));
  const Json status = world.cluster()["status"];
  EXPECT_EQ(status["replicas"], 3);
  EXPECT_EQ(status["selector"],
            "penstock.dev/cluster=demo,app.kubernetes.io/component=broker,penstock.dev/pool=fast");
  EXPECT_EQ(status["brokers"][0]["id"], 2000);
  EXPECT_EQ(status["brokers"].size(), 3u);
}

// `kubectl scale` has a pool to count for.
TEST(Pools, ReplicasAreThoseOfThePoolThatNamesNone) {
  World world;
  begin_apart(world);
  change(world, R"({"replicas":5})");
  run(world);
  EXPECT_EQ(replicas(world, "demo-fast"), 5);
  EXPECT_EQ(replicas(world, "demo-voters"), 3);
  EXPECT_TRUE(live_set(world, "demo").is_null());
}

TEST(Pools, ControllersRestartOneAfterTheOtherWhenTheOthersCanDecide) {
  World world;
  begin_apart(world);
  world.admin.behind = {1002};
  const Json before = pod(world, "demo-voters-1000")["metadata"]["uid"];
  change(world, R"({"config":{"log.retention.hours":7}})");
  run(world);
  EXPECT_EQ(pod(world, "demo-voters-1000")["metadata"]["uid"], before);
  EXPECT_EQ(message(world),
            "Waiting to restart controller 1001: only 1 of the other voters are caught up, but the metadata "
            "quorum needs 2");
  world.admin.behind = {};
  run(world);
  EXPECT_NE(pod(world, "demo-voters-1000")["metadata"]["uid"], before);
  EXPECT_EQ(world.brokers.reserved, (Ids{2000, 2001, 2002})) << "controllers are no brokers to the others";
  EXPECT_TRUE(is_ready(world)) << message(world);
}

TEST(Pools, ABaseIsGivenOnceAndOutlivesItsPool) {
  World world;
  begin(world);
  change(world, R"({"pools":[{"name":"old","roles":["Broker"],"replicas":2}]})");
  run(world);
  ASSERT_TRUE(pod(world, "demo-old-1001").is_object());
  change(world, R"({"pools":[{"name":"old","roles":["Broker"],"replicas":0}]})");
  run(world);
  change(world, R"({"pools":null})");
  run(world);
  EXPECT_TRUE(is_ready(world)) << message(world);
  world.restart();
  change(world, R"({"pools":[{"name":"new","roles":["Broker"],"replicas":1}]})");
  run(world);
  EXPECT_TRUE(pod(world, "demo-new-2000").is_object());
  // Somebody deletes what says so.
  world.kube.erase(kube::kConfigMapKind, "kafka", "demo-pools");
  change(world, R"({"pools":[{"name":"new","roles":["Broker"],"replicas":1},
                             {"name":"next","roles":["Broker"],"replicas":1}]})");
  run(world);
  EXPECT_TRUE(pod(world, "demo-new-2000").is_object());
  EXPECT_TRUE(pod(world, "demo-next-3000").is_object());
}

TEST(Pools, APoolWhoseLineIsGoneRunsOnAndIsReported) {
  World world;
  begin(world);
  change(world, R"({"pools":[{"name":"old","roles":["Broker"],"replicas":2}]})");
  run(world);
  world.add_topic("more", kTopic);
  run(world);
  ASSERT_TRUE(is_anything_on(world, 1000));
  change(world, R"({"pools":null})");
  run(world);
  EXPECT_EQ(kube::find_condition(world.cluster(), "Stalled")["reason"], "PoolNotListed");
  EXPECT_EQ(message(world),
            "Pool old was removed from spec.pools but still has 2 nodes. Add it back. To remove the pool, "
            "set its replicas to 0 and wait until its pods are gone.");
  EXPECT_EQ(replicas(world, "demo-old"), 2);
  EXPECT_TRUE(is_anything_on(world, 1000));
  change(world, R"({"config":{"log.retention.hours":7}})");
  run(world);
  const Json mounted = live_set(world, "demo-old")["spec"]["template"]["spec"]["volumes"][0]["configMap"];
  EXPECT_TRUE(world.kube.find(kube::kConfigMapKind, "kafka", mounted["name"]).is_object());
  change(world, R"({"pools":[{"name":"old","roles":["Broker"],"replicas":0}]})");
  run(world);
  EXPECT_FALSE(is_anything_on(world, 1000));
  EXPECT_EQ(replicas(world, "demo-old"), 0);
  EXPECT_TRUE(is_ready(world)) << message(world);
}

// Its StatefulSet is not applied, so its pods can never have what the annotation asks for.
TEST(Pools, APoolWhoseLineIsGoneDoesNotRestartWithTheOthers) {
  World world;
  begin(world);
  change(world, R"({"pools":[{"name":"old","roles":["Broker"],"replicas":2}]})");
  run(world);
  change(world, R"({"pools":null})");
  run(world);
  const Json before = pod(world, "demo-old-1000")["metadata"]["uid"];
  world.brokers.reserved.clear();
  Json cluster = world.cluster();
  cluster["metadata"]["annotations"][resources::kRestartedAtAnnotation] = "2026-03-01T10:00:00Z";
  world.kube.put(kube::kKafkaClusterKind, cluster);
  run(world);
  EXPECT_EQ(world.brokers.reserved, (Ids{1, 2, 0}));
  EXPECT_EQ(pod(world, "demo-old-1000")["metadata"]["uid"], before);
}

TEST(Pools, OfControllersWhoseLineIsGoneKeepTheirVotes) {
  World world;
  begin_apart(world);
  change(world, R"({"pools":null})");
  run(world);
  EXPECT_EQ(kube::find_condition(world.cluster(), "Stalled")["reason"], "PoolNotListed");
  EXPECT_EQ(world.admin.voters, (std::set<std::int32_t>{1000, 1001, 1002}));
  EXPECT_EQ(replicas(world, "demo-voters"), 3);
  EXPECT_TRUE(live_set(world, "demo").is_null());
  change(world, kReplaced);
  run(world);
  EXPECT_TRUE(is_ready(world)) << message(world);
}

// Brokers with data would become controllers.
TEST(Pools, KeepTheirRoles) {
  World world;
  begin(world);
  change(world, R"({"pools":[{"name":"old","roles":["Broker"],"replicas":1}]})");
  run(world);
  const Json before = live_set(world, "demo-old");
  change(world, R"({"pools":[{"name":"old","roles":["Controller"],"replicas":1}]})");
  run(world);
  EXPECT_EQ(message(world),
            "spec.pools.old.roles: the role of a pool cannot be changed; add a new pool instead");
  EXPECT_EQ(live_set(world, "demo-old")["spec"], before["spec"]);
  EXPECT_EQ(world.admin.voters, (std::set<std::int32_t>{0, 1, 2}));
}

TEST(Pools, AreTheSameWhenTheClusterIsMadeAgainOverItsVolumes) {
  World world;
  begin_apart(world);
  const Json id = world.cluster()["status"]["clusterId"];
  world.admin.voters = {};
  world.delete_cluster();
  world.pass();
  world.add_cluster(kThree);
  run(world);
  EXPECT_EQ(message(world),
            "spec.pools: the existing PVCs have their metadata quorum in pool voters, with 3 voters. Add "
            "that pool with its previous replicas.");
  EXPECT_TRUE(live_set(world, "demo").is_null());
  // One of three decides nothing.
  change(world, R"({"storage":{"size":"9Gi"},"pools":[{"name":"fast","roles":["Broker"]},
                             {"name":"voters","roles":["Controller"],"replicas":1}]})");
  run(world);
  EXPECT_TRUE(message(world).contains("with 3 voters. Add that pool")) << message(world);
  EXPECT_TRUE(live_set(world, "demo-voters").is_null());
  // In another order.
  change(world, R"({"storage":{"size":"9Gi"},"pools":[{"name":"fast","roles":["Broker"]},
                             {"name":"voters","roles":["Controller"],"replicas":3}]})");
  run(world);
  EXPECT_TRUE(is_ready(world)) << message(world);
  EXPECT_EQ(world.cluster()["status"]["clusterId"], id);
  EXPECT_TRUE(pod(world, "demo-voters-1000").is_object());
  EXPECT_TRUE(pod(world, "demo-fast-2000").is_object());
}

// By an older manifest, without the line of the pool.
TEST(Pools, WithWhatNobodyElseHasAreAskedForWhenTheClusterIsMadeAgain) {
  constexpr const char* kFast = R"({"pools":[{"name":"fast","roles":["Broker"],"replicas":1}]})";
  const auto pass = [](World& world) {
    for (int i = 0; i < 20; ++i) world.pass();
  };
  World world;
  begin(world);
  change(world, kFast);
  run(world);
  TopicState& topic = world.admin.topics["single"] = {"id-of-single", 1, 1, {}};
  topic.layout.resize(1);
  topic.layout[0].replicas = topic.layout[0].isr = {1000};
  world.delete_cluster();
  world.pass();
  topic.layout[0].leader = -1;
  world.brokers.gone = {1000};
  world.add_cluster(kThree);
  pass(world);
  EXPECT_EQ(kube::find_condition(world.cluster(), "Stalled")["reason"], "PoolNotListed");
  EXPECT_EQ(
      message(world),
      "The volumes of pool fast contain replicas of offline partitions, but the pool is not in spec.pools. "
      "Add it back with its previous replicas. To remove it, set its replicas to 0 once it is running.");
  EXPECT_TRUE(world.admin.unregistered.empty());
  change(world, kFast);
  pass(world);
  EXPECT_TRUE(pod(world, "demo-fast-1000").is_object());
  topic.layout[0].leader = 1000;
  pass(world);
  EXPECT_TRUE(is_ready(world)) << message(world);
}

}  // namespace
}  // namespace penstock::reconcile::pools_test
