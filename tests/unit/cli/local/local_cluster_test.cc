#include <stdlib.h>

#include <filesystem>
#include <fstream>
#include <set>

#include <gtest/gtest.h>

#include "cli/home/own_files.h"
#include "cli/local/default_storage.h"
#include "cli/local/logs.h"
#include "cli/local/readiness.h"
#include "cli/local/start_plan.h"

namespace penstock::cli::local_cluster_test {
namespace {

namespace fs = std::filesystem;
using nlohmann::json;

class LocalHomeTest : public ::testing::Test {
 protected:
  ~LocalHomeTest() override { fs::remove_all(home_.path()); }

  static LocalHome temporary_home() {
    std::string path = ::testing::TempDir() + "penstock-home-XXXXXX";
    EXPECT_NE(::mkdtemp(path.data()), nullptr);
    return *LocalHome::at(path);
  }
  void append(const char* name, const std::string& text) const {
    fs::create_directories(fs::path(home_.file(name)).parent_path());
    std::ofstream(home_.file(name), std::ios::app) << text;
  }
  StartPlan start(const std::optional<std::string>& manifests, bool is_secure) const {
    const StartPlan plan = choose_start_plan(home_, manifests, is_secure).value();
    EXPECT_TRUE(write_default_manifest(home_, plan));
    EXPECT_TRUE(record_start(home_, plan));
    return plan;
  }
  void add_cluster() const {
    append("state/addresses.json", R"({"default/a-0": "", "kafka/b-0": "", "services/default/a": "",
                                       "../state": "", "emptied/c-0": "", "mine/..": ""})");
    append("state/snapshot.jsonl",
           R"({"resource": "persistentvolumeclaims", "ns": "default", "name": "data-a-0"})");
    append("state/journal.jsonl",
           R"({"resource": "persistentvolumeclaims", "ns": "kafka", "name": "data-b-0"}
              {"resource": "persistentvolumeclaims", "ns": "kafka", "name": ""}
              {"resource": "secrets", "ns": "kafka", "name": "mine"}
              {"resource": "persis)");
    for (const char* name :
         {"lock", "kubeconfig", "state/port.tmp", "logs/a-0.log", "logs/kafka.b-0.log.1", "logs/penstock.log",
          "run/penstock-local.pid", "pods/default/a-0/config/x", "volumes/default/data-a-0/meta.properties",
          "volumes/kafka/data-b-0/meta.properties", "default-manifests/quickstart.yaml"})
      append(name, "");
    fs::create_directories(home_.file("volumes/emptied"));
  }
  std::set<std::string> files() const {
    std::set<std::string> names;
    for (const auto& entry : fs::recursive_directory_iterator(home_.path()))
      if (!entry.is_directory()) names.insert(entry.path().lexically_relative(home_.path()));
    return names;
  }

  const LocalHome home_ = temporary_home();
};

TEST_F(LocalHomeTest, RotationKeepsTheEndOfLargeLogs) {
  append("logs/large.log", "dropped\nkept\n");
  append("logs/small.log", "kept\n");
  append("logs/app.log", "the user's\n");
  append("state/addresses.json", R"({"default/large": "127.0.0.2", "default/small": "127.0.0.3"})");
  LogFollower follower(home_.log("large"));
  rotate_logs(home_, 5);
  EXPECT_EQ(fs::file_size(home_.log("app")), 11u);
  EXPECT_EQ(fs::file_size(home_.log("large")), 0u);
  EXPECT_EQ(fs::file_size(home_.log("small")), 5u);
  EXPECT_EQ(LogFollower::from_start(home_.log("large") + ".1").read_lines(),
            std::vector<std::string>{"kept"});
  append("logs/large.log", "a\x1b\nb");
  EXPECT_EQ(follower.read_lines(), std::vector<std::string>{"a\\x1b"});
  append("logs/large.log", "c\n");
  EXPECT_EQ(follower.read_lines(), std::vector<std::string>{"bc"});
}

TEST_F(LocalHomeTest, CleaningDeletesAHomeThatHasOnlyPenstocksFiles) {
  add_cluster();
  for (const char* name : {kClientFilesMarker, "client/password", "client/kcat.conf"}) append(name, "");
  EXPECT_TRUE(home_.remove_data());
  EXPECT_FALSE(fs::exists(home_.path()));
}

TEST_F(LocalHomeTest, CleaningKeepsTheUsersFilesInDirectoriesOfTheSameName) {
  const std::set<std::string> mine = {
      "client/main.go",       "client/client.properties", "run/app.pid",
      "logs/app.log",         "logs/app-1.log",           "state/terraform.tfstate",
      "volumes/kafka/mine/x", "pods/mine/web.yaml",       "default-manifests/x.yaml"};
  for (const std::string& name : mine) append(name.c_str(), "mine");
  add_cluster();
  EXPECT_TRUE(home_.remove_data());
  EXPECT_EQ(files(), mine);
}

TEST_F(LocalHomeTest, CleaningDoesNotFollowLinks) {
  append("elsewhere/supervisor.pid", "mine");
  fs::create_directory_symlink("elsewhere", home_.file("run"));
  EXPECT_TRUE(home_.remove_data());
  EXPECT_TRUE(fs::exists(home_.file("run/supervisor.pid")));
}

TEST_F(LocalHomeTest, TheSecureDefaultReplacesThePlainOneAndStays) {
  EXPECT_EQ(read_listener_ports(start({}, false)).all, std::set<int>{9092});
  EXPECT_EQ(read_listener_ports(start({}, true)).all, std::set<int>{9094});
  EXPECT_EQ(read_listener_ports(start({}, false)).bootstrap, 9094);
  append("manifests/quickstart.yaml", std::string(default_manifest_text(false)));
  EXPECT_FALSE(choose_start_plan(home_, home_.file("manifests/quickstart.yaml"), false));
}

TEST_F(LocalHomeTest, ADefaultNeverReplacesTheUsersManifests) {
  append("mine/a.yaml", "");
  EXPECT_EQ(start(home_.file("mine/"), false).manifests, home_.file("mine"));
  EXPECT_EQ(start({}, false).manifests, home_.file("mine"));
  EXPECT_EQ(choose_start_plan(home_, {}, true).error().code(), base::Errc::kConflict);
  fs::remove_all(home_.file("mine"));
  EXPECT_EQ(choose_start_plan(home_, {}, false).error().code(), base::Errc::kNotFound);
  ASSERT_TRUE(home_.write("state/last-start", "?"));
  EXPECT_EQ(choose_start_plan(home_, {}, false).error().code(), base::Errc::kCorrupt);
}

TEST_F(LocalHomeTest, ADefaultNeverReplacesManifestsThatWereNotRecorded) {
  append("volumes/default/data-orders-0/meta.properties", "");
  EXPECT_FALSE(choose_start_plan(home_, {}, false));
  append("mine.yaml", std::string(default_manifest_text(false)));
  EXPECT_TRUE(choose_start_plan(home_, home_.file("mine.yaml"), false));
  // This is what an interrupted first start with the default leaves.
  append("default-manifests/quickstart.yaml", std::string(default_manifest_text(false)));
  EXPECT_TRUE(choose_start_plan(home_, {}, false));
}

TEST_F(LocalHomeTest, ManifestsWithoutAClusterDoNotReplaceThoseWithOne) {
  for (const char* name : {"topics.yaml", "moved.yaml"}) {
    append(name,
           "apiVersion: penstock.dev/v1alpha1\nkind: KafkaTopic\nmetadata: {name: a}\n"
           "spec: {clusterRef: {name: demo}}\n");
  }
  start(home_.file("topics.yaml"), false);
  EXPECT_TRUE(choose_start_plan(home_, home_.file("moved.yaml"), false));
  append("mine.yaml", std::string(default_manifest_text(false)));
  start(home_.file("mine.yaml"), false);
  EXPECT_FALSE(choose_start_plan(home_, home_.file("topics.yaml"), false));
}

TEST_F(LocalHomeTest, OnlyANewDefaultGetsObjectStorage) {
  for (const bool is_secure : {false, true})
    EXPECT_GT(fs::file_size(start({}, is_secure).manifests), default_manifest_text(is_secure).size());
  fs::remove(home_.file("state/last-start"));
  ASSERT_TRUE(home_.write("default-manifests/quickstart.yaml", default_manifest_text(false)));
  EXPECT_EQ(fs::file_size(start({}, false).manifests), default_manifest_text(false).size());
  EXPECT_FALSE(choose_start_plan(home_, {}, true)) << "a manifest without the storage counts as edited";
}

TEST_F(LocalHomeTest, CleaningKeepsTheObjects) {
  append("objects/default/demo/backups/one", "");
  fs::create_directory(home_.file("objects/.penstock-tmp"));
  EXPECT_TRUE(remove_unused_default_storage(home_));
  EXPECT_TRUE(fs::remove(home_.file("objects/default/demo/backups/one")));
  EXPECT_FALSE(remove_unused_default_storage(home_));
  EXPECT_FALSE(fs::exists(home_.file("objects")));
}

TEST_F(LocalHomeTest, AnEditedDefaultCountsAsTheUsers) {
  const StartPlan secure = start({}, true);
  append("default-manifests/quickstart-secure.yaml", "# edited\n");
  const StartPlan next = start({}, false);
  EXPECT_EQ(next.manifests, secure.manifests);
  EXPECT_TRUE(next.is_secure);
  EXPECT_GT(fs::file_size(next.manifests), with_default_storage(default_manifest_text(true)).size());
}

json condition(const char* type, bool is_true, const char* reason) {
  return {{"type", type}, {"status", is_true ? "True" : "False"}, {"reason", reason}, {"message", "why"}};
}

json resource(const char* kind, const char* name, bool is_ready, const char* reason,
              bool is_stalled = false) {
  json object = json::parse(R"({
      "metadata": {"namespace": "default", "generation": 1, "annotations": {"penstock.dev/applied-from": "a.yaml"}},
      "spec": {"clusterRef": {"name": "demo"}}, "status": {"observedGeneration": 1}})");
  object["kind"] = kind;
  object["metadata"]["name"] = name;
  object["status"]["conditions"] = {condition("Ready", is_ready, reason),
                                    condition("Stalled", is_stalled, reason)};
  return object;
}

LocalSnapshot ready_snapshot() {
  LocalSnapshot snapshot;
  snapshot.clusters["items"].push_back(resource("KafkaCluster", "demo", true, "AllBrokersReady"));
  for (const char* name : {"demo-0", "demo-1", "demo-2"}) {
    json pod = resource("Pod", name, true, "");
    pod["metadata"]["labels"]["penstock.dev/cluster"] = "demo";
    snapshot.pods["items"].push_back(pod);
  }
  return snapshot;
}

TEST(Startup, AStatusFromBeforeTheLastStopOrEditDoesNotCount) {
  LocalSnapshot snapshot = ready_snapshot();
  EXPECT_TRUE(assess_startup(snapshot, false).is_ready);
  snapshot.pods["items"][1]["status"]["conditions"][0]["status"] = "False";
  EXPECT_EQ(assess_startup(snapshot, false).summary, "demo starting");
  EXPECT_FALSE(assess_startup(snapshot, false).is_ready);
  snapshot = ready_snapshot();
  snapshot.clusters["items"][0]["metadata"]["generation"] = 2;
  EXPECT_FALSE(assess_startup(snapshot, false).is_ready);
}

TEST(Startup, FailsOnlyWhenMostNodesCrash) {
  LocalSnapshot snapshot = ready_snapshot();
  const json crashing =
      json::parse(R"({"containerStatuses":[{"state":{"waiting":{"reason":"CrashLoopBackOff"}}}]})");
  snapshot.pods["items"][0]["status"] = crashing;
  EXPECT_EQ(assess_startup(snapshot, false).crashing.size(), 1u);
  EXPECT_TRUE(assess_startup(snapshot, false).errors.empty());
  snapshot.pods["items"][2]["status"] = crashing;
  EXPECT_EQ(assess_startup(snapshot, false).errors.size(), 1u);
}

TEST(Startup, CrashesOfPodsFromBeforeAnEditDoNotCount) {
  LocalSnapshot snapshot = ready_snapshot();
  for (json& pod : snapshot.pods["items"]) {
    pod["status"] =
        json::parse(R"({"containerStatuses":[{"state":{"waiting":{"reason":"CrashLoopBackOff"}}}]})");
    pod["metadata"]["ownerReferences"] = json::parse(R"([{"name":"demo"}])");
    pod["metadata"]["annotations"]["penstock.dev/pod-revision"] = "old";
  }
  json set = resource("StatefulSet", "demo", false, "");
  set["spec"]["template"]["metadata"]["annotations"]["penstock.dev/pod-revision"] = "old";
  snapshot.stateful_sets["items"][0] = set;
  EXPECT_EQ(assess_startup(snapshot, false).errors.size(), 1u);

  snapshot.clusters["items"][0]["metadata"]["generation"] = 2;
  EXPECT_TRUE(assess_startup(snapshot, false).errors.empty());

  set["spec"]["template"]["metadata"]["annotations"]["penstock.dev/pod-revision"] = "new";
  snapshot.stateful_sets["items"][0] = set;
  snapshot.clusters["items"][0]["status"]["observedGeneration"] = 2;
  EXPECT_TRUE(assess_startup(snapshot, false).errors.empty());
  EXPECT_TRUE(assess_startup(snapshot, false).crashing.empty());
  EXPECT_FALSE(assess_startup(snapshot, false).is_ready);
}

TEST(Startup, AStalledClusterIsFatalOnlyIfItIsInTheManifestsAndHasNoPods) {
  const std::vector<std::string> message = {"KafkaCluster default/demo: InvalidConfig: why"};
  LocalSnapshot snapshot = ready_snapshot();
  snapshot.clusters["items"][0] = resource("KafkaCluster", "demo", false, "InvalidConfig", true);
  snapshot.topics["items"].push_back(resource("KafkaTopic", "test", false, "ClusterNotReady"));
  EXPECT_EQ(assess_startup(snapshot, false).warnings, message);
  EXPECT_TRUE(assess_startup(snapshot, false).is_ready);
  snapshot.pods = json();
  EXPECT_EQ(assess_startup(snapshot, false).errors, message);
  snapshot.clusters["items"][0]["metadata"].erase("annotations");
  EXPECT_EQ(assess_startup(snapshot, false).warnings, message);
}

TEST(Startup, ReportsWhatAClusterWithoutPodsWaitsFor) {
  LocalSnapshot snapshot = ready_snapshot();
  snapshot.clusters["items"][0] = resource("KafkaCluster", "demo", false, "Progressing");
  EXPECT_TRUE(assess_startup(snapshot, false).obstacles.empty());
  snapshot.pods = json();
  EXPECT_EQ(assess_startup(snapshot, false).obstacles,
            std::vector<std::string>{"KafkaCluster default/demo: Progressing: why"});
}

TEST(Startup, DoesNotWaitForAGateway) {
  LocalSnapshot snapshot = ready_snapshot();
  snapshot.pods = json();
  snapshot.clusters["items"][0] = resource("KafkaCluster", "demo", false, "Refused");
  EXPECT_TRUE(assess_startup(snapshot, false).errors.empty());
  snapshot.clusters["items"][0]["spec"]["listeners"][0]["type"] = "TLSRoute";
  EXPECT_FALSE(assess_startup(snapshot, false).errors.empty());
}

TEST(Startup, DoesNotWaitForWhatIsMissing) {
  EXPECT_EQ(assess_startup({}, false).errors.size(), 1u);
  EXPECT_EQ(assess_startup(ready_snapshot(), true).errors.size(), 1u);
}

}  // namespace
}  // namespace penstock::cli::local_cluster_test
