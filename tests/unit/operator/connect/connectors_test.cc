#include "operator/server/connect_metrics.h"
#include "tests/unit/operator/connect/connect_world.h"

namespace penstock::reconcile::connectors_test {
namespace {

class KafkaConnector : public ::testing::Test {
 protected:
  KafkaConnector() { world.add_connect(); }

  std::string after_edit(const char* patch) {
    world.edit(kube::kKafkaConnectorKind, "outbox", patch);
    world.run_for();
    return reason_in(world.connector());
  }
  void start(const char* patch = "{}") {
    world.add_connector(patch);
    world.run_for();
  }
  void delete_resource(const char* name = "outbox") {
    world.kube.erase(kube::kKafkaConnectorKind, "kafka", name);
    world.run_for();
  }

  ConnectWorld world;
};

TEST_F(KafkaConnector, IsNotReadyUntilTheWorkersReportTheChange) {
  world.add_connector(R"({"config":{"batch":10,"snapshot":true}})");
  world.settle();
  EXPECT_EQ(reason_in(world.connector()), "Transitioning");
  world.run_for();
  EXPECT_EQ(reason_in(world.connector()), "Running");
  EXPECT_EQ(world.connectors()["outbox"].config["batch"], "10");
  EXPECT_EQ(world.connectors()["outbox"].starts, 1);
}

TEST_F(KafkaConnector, NeverRunsWhileItIsToBeStopped) {
  start(R"({"state":"Stopped"})");
  EXPECT_EQ(reason_in(world.connector()), "Stopped");
  EXPECT_EQ(after_edit(R"({"state":"Running","config":{"invalid":1}})"), "InvalidConfig");
  EXPECT_EQ(world.connectors()["outbox"].starts, 0);
  EXPECT_EQ(after_edit(R"({"config":null})"), "Running");
  EXPECT_EQ(after_edit(R"({"state":"Stopped","config":{"batch":1}})"), "Stopped");
  EXPECT_EQ(world.connectors()["outbox"].starts, 1);
  EXPECT_EQ(after_edit(R"({"state":"Paused"})"), "Paused");
}

TEST_F(KafkaConnector, KeepsRunningWithARejectedConfigAndCanStillBeStopped) {
  start();
  EXPECT_EQ(after_edit(R"({"class":"Missing"})"), "PluginMissing");
  EXPECT_EQ(after_edit(R"({"class":"Source","config":{"invalid":1}})"), "InvalidConfig");
  EXPECT_TRUE(kube::is_condition_true(world.connector(), "Stalled"));
  EXPECT_EQ(after_edit(R"({"config":{"invalid":null,"tasks.max":2}})"), "InvalidSpec");
  EXPECT_EQ(world.connector()["status"]["state"], "Running");
  EXPECT_EQ(world.connect.writes.size(), 1U);
  after_edit(R"({"state":"Stopped"})");
  EXPECT_EQ(world.connectors()["outbox"].state, "STOPPED");
}

TEST_F(KafkaConnector, RestartsAFailedTaskWithABackoffThatOutlivesTheOperator) {
  start(R"({"config":{"fails":1},"autoRestart":{"maxRestarts":4}})");
  EXPECT_EQ(world.connector()["status"]["cause"],
            "Task 0 failed: ConnectException: Exiting Caused by: SQLException: refused");
  EXPECT_EQ(world.connector()["status"]["failedTasks"], 1);
  std::vector<int> restarts;
  for (int round = 0; round < 20; ++round) {
    world.restart();
    world.run_for(1);
    restarts.push_back(world.connectors()["outbox"].starts - 1);
  }
  EXPECT_EQ(restarts, (std::vector{2, 2, 2, 2, 3, 3, 3, 3, 3, 3, 3, 3, 4, 4, 4, 4, 4, 4, 4, 4}));
  EXPECT_EQ(reason_in(world.connector()), "TaskFailed");
  EXPECT_TRUE(kube::is_condition_true(world.connector(), "Stalled"));

  Store store;
  store.of(kube::kKafkaConnectorKind).put(world.connector());
  server::MetricsText text;
  server::add_connect_metrics(store, text);
  EXPECT_TRUE(
      text.take().contains(R"(_failed_tasks{namespace="kafka",connect="main",connector="outbox"} 1)"));

  EXPECT_EQ(after_edit(R"({"state":"Stopped"})"), "Stopped");
  EXPECT_FALSE(world.connector()["status"].contains("restarts"));
}

TEST_F(KafkaConnector, SurvivesRebalancesLostResponsesAndAHangingWorker) {
  world.connect.is_rebalancing = true;
  start();
  EXPECT_EQ(reason_in(world.connector()), "WorkersUnavailable");
  world.connect.is_rebalancing = false;
  world.connect.loses_write_responses = true;
  for (const char* pod : {"main-workers-0", "main-workers-1"}) {
    world.connect.hanging_pods = {pod};
    world.run_for();
    EXPECT_EQ(reason_in(world.connector()), "Running");
  }
  EXPECT_EQ(world.connectors()["outbox"].starts, 1);
  world.connect.hanging_pods = {"main-workers-0", "main-workers-1"};
  world.run_for(1);
  EXPECT_EQ(reason_in(world.connector()), "WorkersUnavailable");
  delete_resource();
  EXPECT_TRUE(world.connector().is_object());
}

TEST_F(KafkaConnector, DoesNotTrustTheStateOfAWorkerThatIsGone) {
  world.connect.reported_pod = "main-workers-7";
  start();
  EXPECT_EQ(world.connector()["status"]["state"], "Unassigned");
  EXPECT_FALSE(kube::is_condition_true(world.connector(), "Ready"));
  world.run_for(24);
  EXPECT_EQ(reason_in(world.connector()), "Unassigned");
  EXPECT_EQ(world.connect.writes.back(), "POST /connectors/outbox/restart?includeTasks=true");
}

TEST_F(KafkaConnector, OverwritesTheStatusesThatCameFromAnotherCluster) {
  start();
  world.connectors()["outbox"].config["penstock.managed"] = "original";
  world.run_for();
  EXPECT_EQ(world.connect.writes,
            (std::vector<std::string>{"POST /connectors", "POST /connectors/outbox/restart?includeTasks=true",
                                      "PUT /connectors/outbox/config"}));
}

TEST_F(KafkaConnector, ThatCannotLoadIsStoppedOnceAndTakesANewConfig) {
  start(R"({"config":{"unloadable":1},"autoRestart":{"enabled":false}})");
  EXPECT_EQ(after_edit(R"({"state":"Stopped"})"), "TaskFailed");
  world.run_for(10);
  EXPECT_EQ(std::ranges::count(world.connect.writes, "PUT /connectors/outbox/stop"), 1);
  after_edit(R"({"config":null})");
  world.run_for(1);
  EXPECT_EQ(reason_in(world.connector()), "Stopped");
}

TEST_F(KafkaConnector, WaitsForTheWorkersAfterASlowValidation) {
  world.connect.write_ms = 20'000;
  world.add_connector();
  world.settle();
  EXPECT_EQ(world.connector()["status"]["lastChangeTime"], kube::rfc3339(world.now_ms + 20'000));
}

TEST_F(KafkaConnector, IsRecreatedAfterADeletionThroughRestAndDeletedWithItsResource) {
  start();
  world.connectors().clear();
  world.run_for();
  EXPECT_TRUE(world.connectors().contains("outbox"));
  delete_resource();
  EXPECT_TRUE(world.connector().is_null());
  EXPECT_TRUE(world.connectors().empty());
}

TEST_F(KafkaConnector, LeavesAConnectorThatItNeverConfigured) {
  world.connectors()["outbox"].config = {{"name", "outbox"}};
  start(R"({"class":"Missing"})");
  delete_resource();
  EXPECT_TRUE(world.connector().is_null());
  EXPECT_EQ(world.connectors()["outbox"].state, "RUNNING");
  EXPECT_EQ(world.workers()["status"]["unmanagedConnectors"], Json::array({"outbox"}));
}

TEST_F(KafkaConnector, ARenamedResourceTakesOverWithoutARestart) {
  start();
  world.add_connector(R"({"connectorName":"outbox"})", "another");
  world.run_for();
  EXPECT_EQ(reason_in(world.connector("another")), "Conflict");
  delete_resource();
  EXPECT_EQ(reason_in(world.connector("another")), "Running");
  EXPECT_EQ(world.connect.writes.size(), 1U);
}

TEST_F(KafkaConnector, IsStoppedButKeptIfItWasPrunedWithoutWorkers) {
  start();
  world.kube.erase(kube::kKafkaConnectKind, "kafka", "main");
  delete_resource();
  EXPECT_TRUE(world.connector().is_null());
  world.add_connect();
  world.run_for();
  EXPECT_EQ(world.connectors()["outbox"].state, "STOPPED");
  start();
  EXPECT_EQ(reason_in(world.connector()), "Running");
}

}  // namespace
}  // namespace penstock::reconcile::connectors_test
