#include <gtest/gtest.h>

#include "cli/plan/plan.h"
#include "operator/resources/desired/broker_config.h"
#include "operator/resources/desired/desired.h"
#include "operator/resources/schema/manifest.h"

namespace penstock::plan::effects_test {
namespace {

// A null `spec` is a resource that does not exist.
Json resource(const std::string& kind, const char* spec) {
  if (spec == nullptr) return {};
  std::string common = "clusterRef: {name: a}";
  if (kind == "KafkaCluster")
    common = "storage: {size: 1Gi}, objectStorage: {bucket: backups, region: eu-west-1, podIdentity: true}";
  if (kind == "KafkaMirror") common += ", source: {bootstrapServers: 'old:9092'}";
  if (kind == "KafkaRestore") common += ", backup: nightly, topics: [{name: orders}]";
  const std::string text = "{apiVersion: penstock.dev/v1alpha1, kind: " + kind +
                           ", metadata: {name: a, namespace: kafka}, spec: {" + common + ", " + spec + "}}";
  return as_applied(resources::yaml_to_json(text).value(), {});
}

void expect_status(int status, const std::string& kind, const char* before, const char* after) {
  const std::vector<Item> items =
      make_plan({Resource{resource(kind, before), resource(kind, after)}}, {{"kafka/a", LiveCluster()}});
  EXPECT_EQ(exit_status(items), status) << plan_text(items);
}

void expect_loss_one_way(const std::string& kind, const char* safe, const char* lossy) {
  expect_status(3, kind, safe, lossy);
  expect_status(2, kind, lossy, safe);
}

TEST(PlanEffects, ChangesThatDeleteDataAreNotHarmless) {
  expect_loss_one_way("KafkaCluster", "backups: {schedule: '@daily', keep: 14}",
                      "backups: {schedule: '@daily', keep: 1}");
  expect_loss_one_way("KafkaCluster", "backups: {schedule: '@daily', keep: 1, keepFor: 168h}",
                      "backups: {schedule: '@daily', keep: 1}");
  expect_loss_one_way("KafkaCluster", "replicas: 3", "undeleteWindow: 90m");
  expect_loss_one_way("KafkaCluster", "replicas: 3", "backups: {schedule: '@daily', keep: 1}");
  expect_status(2, "KafkaCluster", nullptr, "backups: {schedule: '@daily', keep: 1}");
  expect_loss_one_way("KafkaCluster", "certificates: {}, authorization: {type: Simple}", "certificates: {}");
  expect_loss_one_way("KafkaBackup", "pinned: true", "pinned: false");
  expect_status(3, "KafkaRestore", "suspendRetention: true", "suspendRetention: false");
  expect_loss_one_way("KafkaMirror", "acceptDataLoss: [a]", "acceptDataLoss: [b, a]");
  expect_loss_one_way("KafkaMirror", "acls: true", "promote: [{topics: ['*'], mode: Failover}]");
  expect_status(3, "KafkaMirror", nullptr, "promote: [{topics: ['*'], mode: Failover}]");
}

TEST(PlanEffects, ExplainDefaultQuotasAndClientZones) {
  const Resource change{
      resource("KafkaCluster", "replicas: 3"),
      resource("KafkaCluster", "defaultQuotas: {producerByteRate: 1Mi}, clientZones: {fromPodCIDRs: true}")};
  const std::vector<Item> items = make_plan({change}, {{"kafka/a", LiveCluster()}});
  const std::string text = plan_text(items);
  EXPECT_EQ(exit_status(items), 2) << text;
  EXPECT_TRUE(text.contains("spec.defaultQuotas: the change applies at once")) << text;
  EXPECT_TRUE(text.contains("spec.clientZones: consumers without client.rack")) << text;
}

TEST(PlanEffects, CountTheWorkersThatRestart) {
  Json before = resource("KafkaConnect", "image: a");
  before["status"]["replicas"] = 2;
  const auto plan_of = [](const Json& from, const char* spec) {
    return plan_text(make_plan({Resource{from, resource("KafkaConnect", spec)}}, {}));
  };
  EXPECT_TRUE(plan_of(before, "image: b, config: {a: b}").contains("To restart: 2 pods"));
  EXPECT_FALSE(plan_of(before, "image: a, replicas: 3").contains("workers restart"));
  EXPECT_FALSE(plan_of({}, "image: a").contains("workers restart"));
}

// Returns the plan for a running cluster of `replicas` brokers without pools.
std::string plan_for_running(const char* replicas, const char* after) {
  LiveCluster live{.resource = resource("KafkaCluster", replicas)};
  const auto cluster = resources::KafkaCluster::parse(live.resource).value();
  const resources::Plan plan = resources::Plan::of(cluster);
  live.config_maps.push_back(
      build_config_map(cluster, resources::BrokerConfig{server_properties(cluster, plan)}));
  live.sets.push_back(build_stateful_set(cluster, cluster.pools[0], plan, {},
                                         kube::name_of(live.config_maps[0]), {"penstock:1.0.0"}));
  for (std::int32_t i = 0; i < cluster.brokers(); ++i) {
    Json pod = live.sets[0]["spec"]["template"];
    pod["metadata"]["name"] = "a-" + std::to_string(i);
    live.pods.push_back(std::move(pod));
  }
  return plan_text(
      make_plan({Resource{live.resource, resource("KafkaCluster", after)}}, {{"kafka/a", live}}));
}

TEST(PlanEffects, CountTheNewAndTheRemovedPodsThatRestartWhenTheQuorumMoves) {
  for (const auto& [before, after, restarts] :
       {std::tuple("replicas: 3",
                   "replicas: 3, pools: [{name: voters, roles: [Controller], replicas: 3}, {name: fast, "
                   "roles: [Broker]}]",
                   "9 pods"),
        {"replicas: 3", "replicas: 3, pools: [{name: voters, roles: [Controller], replicas: 3}]", "6 pods"},
        {"replicas: 3", "replicas: 3, pools: [{name: fast, roles: [Broker], replicas: 2}]", "0 pods"},
        {"replicas: 4", "replicas: 3", "0 pods"}}) {
    const std::string text = plan_for_running(before, after);
    EXPECT_TRUE(text.contains(std::string("To restart: ") + restarts)) << after << "\n" << text;
  }
}

TEST(PlanEffects, ARenameInKafkaConnectAbandonsOffsetsUnlessItKeepsTheirName) {
  Json connector = resource("KafkaConnect", "image: a");
  connector["kind"] = "KafkaConnector";
  connector["spec"] = {{"connectRef", {{"name", "a"}}}, {"class", "Source"}};
  for (const auto& [old, field, name] :
       {std::tuple(resource("KafkaConnect", "image: a"), "groupId", "kafka.a.connect"),
        std::tuple(connector, "connectorName", "a")}) {
    Json renamed = old;
    renamed["metadata"]["name"] = "b";
    const std::vector<Item> items = make_plan({Resource{old, {}}, Resource{{}, renamed}}, {});
    EXPECT_EQ(exit_status(items), 3);
    EXPECT_TRUE(plan_text(items).contains(std::string(field) + " to " + name)) << plan_text(items);
    renamed["spec"][field] = name;
    EXPECT_EQ(exit_status(make_plan({Resource{old, {}}, Resource{{}, renamed}}, {})), 2);
  }
}

TEST(PlanEffects, ASourceLeavesItsOffsetsWithItsKafkaConnect) {
  const Json from = resource("KafkaConnect", "image: a");
  Json to = from;
  to["metadata"]["name"] = "b";
  const auto source_of = [](Json object) {
    object["kind"] = "KafkaConnector";
    object["spec"] = {{"connectRef", {{"name", object["metadata"]["name"]}}},
                      {"class", "Source"},
                      {"connectorName", "orders"}};
    return object;
  };
  const Resource old{source_of(from), {}};
  const Resource moved{{}, source_of(to)};
  EXPECT_EQ(exit_status(make_plan({Resource{from, from}, Resource{to, to}, old, moved}, {})), 3);
  to["spec"]["groupId"] = "kafka.a.connect";
  EXPECT_EQ(exit_status(make_plan({Resource{from, {}}, Resource{{}, to}, old, moved}, {})), 2);
}

TEST(PlanEffects, PruningABackupFollowsItsPolicy) {
  expect_status(3, "KafkaBackup", "deletionPolicy: Delete", nullptr);
  expect_status(2, "KafkaBackup", "deletionPolicy: Delete, pinned: true", nullptr);
  expect_status(2, "KafkaBackup", "deletionPolicy: Retain", nullptr);
}

TEST(PlanEffects, RenamingAKafkaTopicLosesNothing) {
  Json old = resource("KafkaTopic", "topicName: orders, deletionPolicy: Delete");
  Json renamed = old;
  renamed["metadata"]["name"] = "b";
  old["status"] = {{"topicName", "orders"}, {"topicId", "id"}, {"partitions", 1}, {"replicationFactor", 3}};
  const LiveClusters clusters = {{"kafka/a", {.resource = resource("KafkaCluster", "replicas: 3")}}};
  EXPECT_TRUE(plan_text(make_plan({Resource{old, {}}}, clusters)).contains("is deleted with its records"));
  EXPECT_TRUE(
      plan_text(make_plan({Resource{old, {}}, Resource{{}, renamed}}, clusters)).contains("are retained"));
}

TEST(PlanEffects, AnInheritedConfigOutsideTheLimitsIsARefusal) {
  LiveCluster live{.resource = resource("KafkaCluster",
                                        "replicas: 3, allowedNamespaces: [{name: shop, prefixes: [shop.], "
                                        "limits: {configs: {retention.bytes: {max: 1000}}}}]")};
  Json topic = resource("KafkaTopic", "topicName: shop.orders");
  topic["metadata"]["namespace"] = "shop";
  topic["spec"]["clusterRef"]["namespace"] = "kafka";
  const auto plan_of = [&] { return make_plan({Resource{{}, topic}}, {{"kafka/a", live}}); };
  EXPECT_TRUE(plan_text(plan_of()).contains("could not check the inherited value of retention.bytes"))
      << plan_text(plan_of());
  live.kafka.emplace().topic_defaults = {{"retention.bytes", "-1"}};
  EXPECT_EQ(exit_status(plan_of()), 1);
  EXPECT_TRUE(plan_text(plan_of()).contains("Set retention.bytes in spec.config"));
  live.kafka->topic_defaults = {{"retention.bytes", "1000"}};
  EXPECT_EQ(exit_status(plan_of()), 2) << plan_text(plan_of());
}

TEST(PlanEffects, WhatApplyRefusesIsARefusal) {
  expect_status(1, "KafkaCluster", "replicas: 3", "backups: {schedule: '61 * * * *', keep: 1}");
}

}  // namespace
}  // namespace penstock::plan::effects_test
