// Restarts that people ask for, and changes that wait while a cluster is suspended.
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "operator/resources/cluster/restart.h"
#include "tests/unit/operator/world/world.h"

namespace penstock::reconcile::restart_test {
namespace {

constexpr const char* kThree = R"({"replicas":3,"storage":{"size":"1Gi"}})";
using Ids = std::vector<std::int32_t>;

void begin(World& world) {
  world.add_cluster(kThree);
  world.settle();
  ASSERT_TRUE(world.brokers.reserved.empty());
}

// Settles, and tells whose stops were reserved for it, in order.
Ids restarted(World& world) {
  world.brokers.reserved.clear();
  world.settle();
  EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready"));
  return world.brokers.reserved;
}

void annotate(World& world, const Json& value) {
  Json cluster = world.cluster();
  cluster["metadata"].merge_patch({{"annotations", {{resources::kRestartedAtAnnotation, value}}}});
  world.kube.put(kube::kKafkaClusterKind, cluster);
}

// As `kubectl rollout restart statefulset/demo` does.
void annotate_pods(World& world, const char* value) {
  Json set = world.kube.find(kube::kStatefulSetKind, "kafka", "demo");
  set["spec"]["template"]["metadata"]["annotations"][resources::kRestartedAtAnnotation] = value;
  world.kube.put(kube::kStatefulSetKind, set);
}

TEST(Restart, GoesByTheAnnotationOneBrokerAfterTheOther) {
  World world;
  begin(world);
  annotate(world, "2026-03-01T10:00:00Z");
  EXPECT_EQ(restarted(world), (Ids{1, 2, 0}));
  EXPECT_EQ(restarted(world), Ids{});
  annotate(world, "now");
  EXPECT_EQ(restarted(world), (Ids{1, 2, 0}));
  // GitOps may take it away, since it is not in the manifest.
  annotate(world, nullptr);
  EXPECT_EQ(restarted(world), Ids{});
  world.restart();
  EXPECT_EQ(restarted(world), Ids{});
}

TEST(Restart, OfTheStatefulSetIsHonouredToo) {
  World world;
  begin(world);
  annotate_pods(world, "2026-03-01T12:00:00+02:00");
  EXPECT_EQ(restarted(world), (Ids{1, 2, 0}));
  // Later, though its text comes first.
  annotate(world, "2026-03-01T11:00:00Z");
  EXPECT_EQ(restarted(world), (Ids{1, 2, 0}));
  annotate_pods(world, "2026-03-01T11:30:00Z");
  EXPECT_EQ(restarted(world), (Ids{1, 2, 0}));
  EXPECT_EQ(restarted(world), Ids{});
}

// Each probe has a question of its own.
TEST(Restart, ByKubernetesIsForBrokersThatHangAndNotForThoseThatStartSlowly) {
  World world;
  begin(world);
  const Json set = world.kube.find(kube::kStatefulSetKind, "kafka", "demo");
  const Json& broker = set["spec"]["template"]["spec"]["containers"][0];
  const auto patience = [&broker](const char* probe) {
    return broker[probe]["periodSeconds"].get<int>() * broker[probe]["failureThreshold"].get<int>();
  };
  EXPECT_EQ(broker["startupProbe"]["httpGet"]["path"], "/healthz");
  EXPECT_GE(patience("startupProbe"), 3'600);
  EXPECT_EQ(broker["livenessProbe"]["httpGet"]["path"], "/healthz");
  EXPECT_GE(patience("livenessProbe"), 60);
  // Which ends nobody.
  EXPECT_EQ(broker["readinessProbe"]["httpGet"]["path"], "/readyz");
}

TEST(Suspension, WhatIsChangedMeanwhileIsDoneOnceAfterwards) {
  World world;
  begin(world);
  world.edit(kube::kKafkaClusterKind, "demo", R"({"suspend":true})");
  world.settle();
  world.edit(kube::kKafkaClusterKind, "demo", R"({"config":{"log.retention.hours":1}})");
  world.settle();
  world.edit(kube::kKafkaClusterKind, "demo", R"({"config":{"log.segment.bytes":1048576}})");
  annotate(world, "2026-03-01T10:00:00Z");
  world.settle();
  EXPECT_TRUE(world.brokers.reserved.empty());
  world.edit(kube::kKafkaClusterKind, "demo", R"({"suspend":false})");
  EXPECT_EQ(restarted(world), (Ids{1, 2, 0}));
}

}  // namespace
}  // namespace penstock::reconcile::restart_test
