#include <gtest/gtest.h>

#include "cli/plan/plan.h"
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
  expect_loss_one_way("KafkaBackup", "pinned: true", "pinned: false");
  expect_status(3, "KafkaRestore", "suspendRetention: true", "suspendRetention: false");
  expect_loss_one_way("KafkaMirror", "acceptDataLoss: [a]", "acceptDataLoss: [b, a]");
  expect_loss_one_way("KafkaMirror", "acls: true", "promote: [{topics: ['*'], mode: Failover}]");
  expect_status(3, "KafkaMirror", nullptr, "promote: [{topics: ['*'], mode: Failover}]");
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

TEST(PlanEffects, WhatApplyRefusesIsARefusal) {
  expect_status(1, "KafkaCluster", "replicas: 3", "backups: {schedule: '61 * * * *', keep: 1}");
}

}  // namespace
}  // namespace penstock::plan::effects_test
