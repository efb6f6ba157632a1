#include "operator/resources/connect/worker_image.h"
#include "operator/server/connect_metrics.h"
#include "tests/unit/operator/connect/connect_world.h"

namespace penstock::reconcile::connector_guard_test {
namespace {

constexpr const char* kTopic = "kafka.main.connect-configs";
const KeyedRecords kStop = {{"commit-outbox", R"({"tasks":0})"},
                            {"target-state-outbox", R"({"state":"PAUSED","state.v2":"STOPPED"})"}};
const KeyedRecords kPause = {{"target-state-outbox", R"({"state":"PAUSED","state.v2":"PAUSED"})"}};

// The config topic has a running connector, one that was created by hand and a deleted one. No worker runs.
class StoredWorld : public ConnectWorld {
 public:
  StoredWorld() {
    add_connect();
    add_connector();
    run_for();
    admin.topics[kTopic] = {.id = "id", .partitions = 1, .replication_factor = 1};
    records() = {{"connector-manual", R"({"properties":{"name":"manual"}})"},
                 {"connector-gone", R"({"properties":{"penstock.managed":"a"}})"},
                 {"connector-gone", ""},
                 {"connector-bad", "{"}};
    store_config();
    store_tasks();
    scale(0);
  }

  KeyedRecords& records() { return admin.records[kTopic]; }
  void store_config() {
    records().emplace_back("connector-outbox", Json{{"properties", connectors()["outbox"].config}}.dump());
  }
  void store_tasks() { records().emplace_back("commit-outbox", R"({"tasks":1})"); }
  void edit_connector(const char* patch) { edit(kube::kKafkaConnectorKind, "outbox", patch); }
  bool has_pod(const char* name) const {
    const Json pod = kube.find(kube::kPodKind, "kafka", name);
    return pod.is_object() && !kube::is_being_deleted(pod);
  }
  // Returns the records that the operator has appended.
  KeyedRecords scale(int replicas) {
    const auto before = std::ssize(records());
    edit(kube::kKafkaConnectKind, "main", Json{{"replicas", replicas}}.dump().c_str());
    run_for(1);
    return {records().begin() + before, records().end()};
  }
};

TEST(ConnectorGuard, SuspendsWhatChangedWithoutWorkers) {
  for (const auto& [patch, expected] :
       {std::pair("{}", KeyedRecords()), std::pair(R"({"state":"Paused"})", kPause),
        std::pair(R"({"state":"Stopped"})", kStop), std::pair(R"({"config":{"a":1}})", kStop),
        std::pair(R"({"config":{"tasks.max":2,"a":1}})", kStop)}) {
    StoredWorld world;
    world.edit_connector(patch);
    EXPECT_EQ(world.scale(1), expected) << patch;
  }
}

TEST(ConnectorGuard, StartsNoWorkerUntilADeletedConnectorIsStopped) {
  StoredWorld world;
  world.kube.erase(kube::kKafkaConnectorKind, "kafka", "outbox");
  world.admin.rejects_records = true;
  world.scale(1);
  EXPECT_EQ(reason_in(world.workers()), "ConfigTopicUnavailable");
  EXPECT_EQ(world.worker_replicas(), 0);
  world.admin.rejects_records = false;
  EXPECT_EQ(world.scale(1), kStop);
  EXPECT_EQ(world.worker_replicas(), 1);
}

TEST(ConnectorGuard, LeavesTheTopicOfAnotherNamespaceAlone) {
  StoredWorld world;
  world.kube.erase(kube::kKafkaConnectKind, "kafka", "main");
  world.run_for(1);
  const KeyedRecords before = world.records();
  const Json spec = {{"clusterRef", {{"name", "demo"}, {"namespace", "kafka"}}},
                     {"image", "i"},
                     {"configStorageTopic", kTopic}};
  world.kube.put(kube::kKafkaConnectKind,
                 {{"metadata", {{"name", "main"}, {"namespace", "team"}}}, {"spec", spec}});
  world.pass_over_user(world.kube.find(kube::kKafkaConnectKind, "team", "main"));
  EXPECT_EQ(world.records(), before);
  EXPECT_TRUE(
      world.kube.find(kube::kKafkaConnectKind, "team", "main").dump().contains("spec.allowedNamespaces"));
}

TEST(ConnectorGuard, RestartsABlockedWorkerOnlyAfterItsConnectorIsSuspended) {
  StoredWorld world;
  world.pods_not_ready = {"main-workers-1"};
  world.connect.blocked_pods["main-workers-1"] = "outbox";
  EXPECT_EQ(world.scale(2), KeyedRecords());
  EXPECT_EQ(reason_in(world.workers()), "WorkerBlocked");
  world.edit_connector(R"({"state":"Paused"})");
  for (const bool rejects : {true, false}) {
    world.admin.rejects_records = rejects;
    world.pass_over_user(world.workers());
    EXPECT_EQ(world.has_pod("main-workers-1"), rejects);
  }
  EXPECT_EQ(world.records().back(), kPause.back());
}

TEST(ConnectorGuard, RestartsEachWorkerThatASuspendedConnectorBlocks) {
  StoredWorld world;
  world.pods_not_ready = {"main-workers-0", "main-workers-1", "main-workers-2"};
  world.connect.blocked_pods = {
      {"main-workers-0", "manual"}, {"main-workers-1", "outbox"}, {"main-workers-2", "outbox"}};
  world.scale(3);
  world.edit_connector(R"({"state":"Stopped"})");
  world.pass_over_user(world.workers());
  EXPECT_TRUE(world.has_pod("main-workers-0"));
  EXPECT_FALSE(world.has_pod("main-workers-1") || world.has_pod("main-workers-2"));
}

TEST(ConnectorGuard, StopsOnlyTheBlockingConnectorForANewConfigWhileAWorkerIsReady) {
  for (const std::string blocker : {"manual", "outbox"}) {
    StoredWorld world;
    world.pods_not_ready = {"main-workers-1"};
    world.connect.blocked_pods["main-workers-1"] = blocker;
    world.scale(2);
    world.edit_connector(R"({"config":{"invalid":1}})");
    world.pass_over_user(world.workers());
    EXPECT_EQ(world.records().back() == kStop.back(), blocker == "outbox");
  }
}

TEST(ConnectorGuard, StopsARunningConnectorWithoutAReadyWorkerOnlyForAValidConfig) {
  for (const auto& [patch, expected] : {std::pair(R"({"config":{"a":1}})", kStop),
                                        std::pair(R"({"config":{"tasks.max":2,"a":1}})", KeyedRecords())}) {
    StoredWorld world;
    world.pods_not_ready = {"main-workers-0"};
    ASSERT_EQ(world.scale(1), KeyedRecords());
    world.edit_connector(patch);
    EXPECT_EQ(world.scale(1), expected) << patch;
  }
}

TEST(ConnectorGuard, LeavesATopicWithSeveralPartitionsAlone) {
  StoredWorld world;
  world.admin.topics[kTopic].partitions = 2;
  world.edit_connector(R"({"state":"Stopped"})");
  EXPECT_EQ(world.scale(1), KeyedRecords());
}

TEST(ConnectorTasks, HaveAnUnknownConfigAfterCompaction) {
  StoredWorld world;
  world.records().clear();
  world.store_tasks();
  world.store_config();
  world.scale(1);
  EXPECT_TRUE(world.connector().dump().contains("may run with a previous one"));
}

TEST(ConnectorTasks, AreNotReadyWithThePreviousConfig) {
  StoredWorld world;
  world.scale(1);
  world.edit_connector(R"({"config":{"a":1}})");
  world.settle();
  world.store_config();
  world.run_for(14);
  EXPECT_EQ(reason_in(world.connector()), "TasksOutdated");
  EXPECT_TRUE(kube::is_condition_true(world.connector(), "Stalled"));
  world.store_tasks();
  world.run_for(1);
  EXPECT_EQ(reason_in(world.connector()), "Running");
}

TEST(ConnectMetrics, AStandbyDesiresNoWorker) {
  for (const auto& [reason, count] : {std::pair("TopicsReadOnly", "0"), std::pair("WorkersFailing", "2"),
                                      std::pair("ClusterNotReady", "0")}) {
    Json connect = Json::parse(R"({"metadata":{"name":"m","namespace":"n"},"spec":{"replicas":2}})");
    connect["status"]["conditions"][0] = {{"type", "Ready"}, {"reason", reason}};
    Store store;
    store.clusters.put(
        Json::parse(R"({"metadata":{"name":"copy","namespace":"n"},"spec":{"restoreFrom":{}}})"));
    if (reason == std::string("ClusterNotReady")) connect["spec"]["clusterRef"]["name"] = "copy";
    store.of(kube::kKafkaConnectKind).put(connect);
    server::MetricsText text;
    server::add_connect_metrics(store, text);
    EXPECT_TRUE(text.take().contains(std::string(R"(desired_workers{namespace="n",connect="m"} )") + count));
  }
}

TEST(WorkerImage, RunsAsItsUserAndReportsIgnoredVariables) {
  ConnectWorld world;
  world.add_connect(
      R"({"image":"quay.io/debezium/connect:3.1","config":{"a":"${env:CONNECT_A}"},"podTemplate":{"spec":{
      "containers":[{"name":"connect","env":[{"name":"CONNECT_A"},{"name":"CONNECT_B"},{"name":"ENABLE_OTEL"}]}]}}})");
  world.run_for(1);
  EXPECT_EQ(kube::int_at(world.worker_set(), "/spec/template/spec/securityContext/runAsUser"), 1001);
  Json connect = world.workers();
  const std::string status = connect["status"].dump();
  EXPECT_TRUE(status.contains("from CONNECT_B.") && status.contains("applies ENABLE_OTEL.")) << status;
  connect["spec"]["command"] = Json::array({"/docker-entrypoint.sh"});
  EXPECT_EQ(resources::find_ignored_worker_variables(connect).size(), 1U);
  connect["spec"]["image"] = "example.com/connect-debezium:1";
  EXPECT_EQ(resources::worker_user_id(connect), 1000);
}

}  // namespace
}  // namespace penstock::reconcile::connector_guard_test
