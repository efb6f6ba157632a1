#include "operator/connect/worker_config.h"
#include "operator/connect/worker_health.h"
#include "tests/unit/operator/connect/connect_world.h"

namespace penstock::reconcile::workers_test {
namespace {

constexpr const char* kConfigTopic = "kafka.main.connect-configs";

TEST(KafkaConnect, SettledWorkersCauseNoWrite) {
  ConnectWorld world;
  world.operator_namespace = "penstock-system";
  world.add_connect();
  world.add_connector();
  world.run_for();
  EXPECT_EQ(reason_in(world.workers()), "WorkersReady");
  EXPECT_EQ(world.workers()["status"]["readyReplicas"], 2);
  EXPECT_TRUE(world.worker_properties().contains("bootstrap.servers=demo-bootstrap.kafka.svc:9092\n"));
  EXPECT_TRUE(world.kube.find(kube::kNetworkPolicyKind, "kafka", "main-workers").is_object());
  const int writes = world.kube.writes();
  world.restart();
  world.run_for();
  EXPECT_EQ(world.kube.writes(), writes);
  EXPECT_EQ(world.connect.writes, std::vector<std::string>{"POST /connectors"});

  world.edit(kube::kKafkaConnectKind, "main", R"({"networkPolicy":"None"})");
  world.run_for(1);
  EXPECT_TRUE(world.kube.find(kube::kNetworkPolicyKind, "kafka", "main-workers").is_null());
  EXPECT_EQ(world.worker_pods_created, 2);
}

TEST(KafkaConnect, SpellingOutTheClusterNamespaceRestartsNoWorker) {
  ConnectWorld world;
  world.add_connect();
  world.run_for();
  EXPECT_EQ(world.workers()["status"]["resourceNamespace"], "kafka");
  world.edit(kube::kKafkaConnectKind, "main", R"({"clusterRef":{"namespace":"kafka"}})");
  world.run_for();
  EXPECT_EQ(reason_in(world.workers()), "WorkersReady");
  EXPECT_EQ(world.worker_pods_created, 2);
}

TEST(KafkaConnect, PluginsDoNotBlockClusterAutoscaler) {
  ConnectWorld world;
  world.add_connect();
  world.edit(kube::kKafkaConnectKind, "main", R"({"plugins":[{"name":"p","image":"p:1","path":"/p"}]})");
  world.run_for();
  const Json set = world.kube.find(kube::kStatefulSetKind, "kafka", "main-workers");
  EXPECT_EQ(kube::annotation_of(kube::value_at(set, "/spec/template"),
                                "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes"),
            "penstock-plugins");
}

TEST(KafkaConnect, AddsAndRemovesInheritedMetadata) {
  ConnectWorld world;
  world.add_connect();
  const auto expect_team = [&](const char* patch, const std::string& team) {
    world.edit(kube::kKafkaConnectKind, "main", patch);
    world.run_for();
    for (const kube::Kind kind : {kube::kStatefulSetKind, kube::kServiceKind, kube::kSecretKind})
      EXPECT_EQ(kube::label_of(world.kube.find(kind, "kafka", "main-workers"), "team"), team) << kind.kind;
    EXPECT_EQ(kube::label_of(world.kube.find(kube::kPodKind, "kafka", "main-workers-0"), "team"), team);
  };
  expect_team(R"({"inheritedMetadata":{"labels":{"team":"data"}}})", "data");
  expect_team(R"({"inheritedMetadata":{"labels":{"team":"shop"}}})", "shop");
  world.edit(kube::kKafkaConnectKind, "main", R"({"inheritedMetadata":null})");
  world.run_for();
  EXPECT_EQ(kube::label_of(world.kube.find(kube::kSecretKind, "kafka", "main-workers"), "team"), "");
}

TEST(KafkaConnect, RestartsOnlyWhenTheDataOfASecretChanges) {
  ConnectWorld world;
  world.add_connect(R"({"secrets":[{"name":"db"}]})");
  world.run_for(1);
  EXPECT_EQ(reason_in(world.workers()), "SecretNotFound");
  for (const auto& [password, pods] : {std::pair("one", 2), std::pair("one", 2), std::pair("two", 4)}) {
    world.put_secret("db", password);
    world.run_for(1);
    EXPECT_EQ(world.worker_pods_created, pods);
  }
  world.kube.erase(kube::kSecretKind, "kafka", "db");
  world.run_for(1);
  EXPECT_EQ(world.worker_replicas(), 2);
  world.edit(kube::kKafkaConnectKind, "main", R"({"replicas":0})");
  world.run_for(1);
  EXPECT_EQ(world.worker_replicas(), 0);
}

TEST(KafkaConnect, ARevertReplacesAWorkerThatNeverBecameReady) {
  ConnectWorld world;
  world.pods_not_ready = {"main-workers-1"};
  world.add_connect(R"({"image":"typo"})");
  world.run_for(1);
  EXPECT_EQ(reason_in(world.workers()), "WorkersStarting");
  world.edit(kube::kKafkaConnectKind, "main", R"({"image":"connect:1"})");
  world.run_for(1);
  const auto image_of = [&](const char* pod) {
    return kube::text_at(world.kube.find(kube::kPodKind, "kafka", pod), "/spec/containers/0/image");
  };
  EXPECT_EQ(image_of("main-workers-1"), "connect:1");
  EXPECT_EQ(image_of("main-workers-0"), "typo");
}

TEST(KafkaConnect, AnOutageOfTheBrokersDoesNotSpreadABadChange) {
  ConnectWorld world;
  world.add_connect();
  world.run_for(1);
  world.pods_not_ready = {"main-workers-0", "main-workers-1"};
  world.edit(kube::kKafkaConnectKind, "main", R"({"image":"typo"})");
  world.run_for();
  EXPECT_EQ(world.worker_pods_created, 3);
}

TEST(KafkaConnect, RestoredWorkersStopUntilTheUserConfirms) {
  ConnectWorld world;
  world.add_connect();
  world.run_for(1);
  // This is what Velero leaves of a namespace.
  Json set = world.worker_set();
  set["metadata"].erase("ownerReferences");
  set["metadata"]["annotations"]["penstock.dev/cluster-uid"] = "original";
  world.kube.put(kube::kStatefulSetKind, set);
  Json claim = world.kube.find(kube::kPersistentVolumeClaimKind, "kafka", "data-demo-0");
  claim["metadata"]["annotations"]["penstock.dev/copy-of"] = "prod/5L6g3nShT-eMCtK--X86sw";
  world.kube.put(kube::kPersistentVolumeClaimKind, claim);
  world.admin.topics[kConfigTopic] = {.id = "id", .partitions = 1, .replication_factor = 1};
  world.pass_over_user(world.workers());
  EXPECT_EQ(reason_in(world.workers()), "RestoreNotConfirmed");
  EXPECT_EQ(world.worker_replicas(), 0);
  const Json confirmation = {{"resumeAfterRestore", kube::annotation_of(claim, "penstock.dev/cluster-id")}};
  world.edit(kube::kKafkaConnectKind, "main", confirmation.dump().c_str());
  world.pass_over_user(world.workers());
  EXPECT_EQ(world.worker_replicas(), 2);
}

TEST(KafkaConnect, WaitsWhileItsTopicsAreMirrored) {
  ConnectWorld world;
  world.add(kube::kKafkaMirrorKind, "old", {{"clusterRef", {{"name", "demo"}}}},
            R"({"source":{"bootstrapServers":"old:9092"}})");
  world.add_connect();
  world.run_for(1);
  EXPECT_EQ(reason_in(world.workers()), "WaitingForMirror");
  for (const char* topic : {kConfigTopic, "kafka.main.connect-offsets", "kafka.main.connect-status"})
    world.admin.topics[topic] = {.id = topic, .partitions = 1, .replication_factor = 1};
  world.admin.topics[kConfigTopic].configs["penstock.read.only"] = "mirror/old";
  world.run_for(1);
  EXPECT_EQ(reason_in(world.workers()), "TopicsReadOnly");
  EXPECT_EQ(world.worker_pods_created, 0);
  world.admin.topics[kConfigTopic].configs.clear();
  world.run_for(1);
  EXPECT_EQ(reason_in(world.workers()), "WorkersReady");
}

TEST(KafkaConnect, WaitsForARestoreOfItsTopics) {
  for (const auto& [state, topic_exists, reason] :
       {std::tuple("Pending", true, "TopicsReadOnly"), std::tuple("Failed", false, "TopicsReadOnly"),
        std::tuple("Failed", true, "WorkersReady"), std::tuple("Completed", true, "WorkersReady")}) {
    ConnectWorld world;
    if (topic_exists)
      world.admin.topics[kConfigTopic] = {.id = "id", .partitions = 1, .replication_factor = 1};
    Json restore = Json::parse(R"({"metadata":{"name":"r","namespace":"kafka"},
      "spec":{"clusterRef":{"name":"demo"},"backup":"b","topics":[{"name":"old"}]}})");
    restore["spec"]["topics"][0]["as"] = kConfigTopic;
    restore["status"]["state"] = state;
    world.kube.put(kube::kKafkaRestoreKind, restore);
    world.add_connect();
    world.run_for(1);
    EXPECT_EQ(reason_in(world.workers()), reason) << state;
  }
}

TEST(KafkaConnect, StopsWithoutItsClusterAndForAnOlderOwnerOfItsTopics) {
  ConnectWorld world;
  world.add_connect();
  world.add_connect(R"({"offsetStorageTopic":"kafka.main.connect-offsets"})", "another");
  world.run_for(1);
  EXPECT_EQ(reason_in(world.workers("another")), "Conflict");
  EXPECT_EQ(world.worker_pods_created, 2);
  world.delete_cluster();
  world.run_for(1);
  EXPECT_EQ(reason_in(world.workers()), "ClusterNotFound");
  EXPECT_EQ(world.worker_replicas(), 0);
}

TEST(KafkaConnect, RefusesConfigsThatOtherFieldsSet) {
  for (const char* patch : {R"({"config":{"group.id":"g"}})", R"({"config":{"listeners":"http://:80"}})",
                            R"({"userRef":{"name":"u"},"config":{"producer.sasl.mechanism":"PLAIN"}})",
                            R"({"podTemplate":{"spec":{"containers":[{"name":"connect","image":"i"}]}}})"}) {
    ConnectWorld world;
    world.add_connect(patch);
    world.run_for(1);
    EXPECT_EQ(reason_in(world.workers()), "InvalidSpec") << patch;
    EXPECT_EQ(world.worker_pods_created, 0);
  }
}

TEST(WorkerConfig, GivesEveryClientTheCredentialsAndKeepsTheUsersLists) {
  const Json connect =
      Json::parse(R"({"metadata":{"name":"m","namespace":"n"},"spec":{"secrets":[{"name":"db"}],
      "plugins":[{"name":"p"}],"config":{"config.providers":"vault","plugin.path":"/a","label":" é\\\n"}}})");
  const auto config =
      base::parse_properties(worker_files("n", resources::parse_connect_spec(connect),
                                          {{"ssl.keystore.key", "A\nB"}, {"bootstrap.servers", "b:1"}})
                                 .at("worker-n.properties"));
  ASSERT_TRUE(config);
  for (const std::string prefix : {"", "producer.", "consumer.", "admin."})
    EXPECT_EQ(config->at(prefix + "ssl.keystore.key"), "A\nB");
  EXPECT_EQ(config->at("label"), " é\\\n");
  EXPECT_EQ(config->at("config.providers"), "vault,pod,env,dir");
  EXPECT_EQ(config->at("config.providers.dir.param.allowed.paths"), "/mnt/secrets/db");
  EXPECT_EQ(config->at("plugin.path"), "/a,/mnt/plugins");

  Json with_own_provider = connect;
  with_own_provider["spec"]["config"]["config.providers.dir.class"] = "DirectoryConfigProvider";
  EXPECT_FALSE(worker_files("n", resources::parse_connect_spec(with_own_provider), {})
                   .at("worker-n.properties")
                   .contains("allowed.paths"));
}

TEST(KafkaConnect, ACrashLoopIsReportedBetweenItsBackoffs) {
  const Json set = Json::parse(R"({"spec":{"replicas":1}})");
  const Json failing = Json::parse(R"({"status":{"initContainerStatuses":[{"name":"plugin-a",
      "lastState":{"terminated":{"exitCode":1}},"state":{"terminated":
      {"exitCode":1,"startedAt":"2027-01-04T05:00:00Z","finishedAt":"2027-01-04T05:00:00Z"}}}]}})");
  EXPECT_EQ(judge_workers(set, {&failing}).reason, "WorkersFailing");
  for (const char* change : {R"({"lastState":null})", R"({"state":{"terminated":{"exitCode":0}}})",
                             R"({"state":{"terminated":{"finishedAt":"2027-01-05T05:00:00Z"}}})"}) {
    Json pod = failing;
    pod["status"]["initContainerStatuses"][0].merge_patch(Json::parse(change));
    EXPECT_EQ(judge_workers(set, {&pod}).reason, "WorkersStarting") << change;
  }
}

}  // namespace
}  // namespace penstock::reconcile::workers_test
