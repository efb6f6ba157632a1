// Tests how pods are spread over nodes, and what the status says about failed nodes and unhealthy brokers.
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "tests/unit/operator/world/world.h"

namespace penstock::reconcile::node_failure_test {
namespace {

class NodeFailureTest : public ::testing::Test {
 protected:
  NodeFailureTest() {
    for (const std::string number : {"0", "1", "2"}) {
      put_node("n" + number, "zone-" + number);
      world_.pod_nodes["demo-" + number] = "n" + number;
    }
    world_.brokers.changed.voters = {0, 1, 2};
    world_.add_cluster(R"({"replicas":3,"storage":{"size":"1Gi"}})");
    world_.settle();
  }
  void put_node(const std::string& name, const std::string& zone, const char* ready = "True") {
    world_.kube.put(
        kube::kNodeKind,
        {{"metadata",
          {{"name", name}, {"namespace", ""}, {"labels", {{"topology.kubernetes.io/zone", zone}}}}},
         {"status", {{"conditions", Json::array({Json{{"type", "Ready"}, {"status", ready}}})}}}});
  }
  void change(const char* patch) {
    world_.edit(kube::kKafkaClusterKind, "demo", patch);
    world_.settle();
  }
  std::string message(const char* type) {
    world_.settle();
    return kube::find_condition(world_.cluster(), type).value("message", "");
  }
  Json pod_spec() const {
    return world_.kube.find(kube::kStatefulSetKind, "kafka", "demo")["spec"]["template"]["spec"];
  }

  World world_;
};

TEST_F(NodeFailureTest, PodsAvoidEachOtherAndFollowTheRackLabelWithoutARestart) {
  const Json terms =
      pod_spec()["affinity"]["podAntiAffinity"]["preferredDuringSchedulingIgnoredDuringExecution"];
  ASSERT_EQ(terms.size(), 2U);
  EXPECT_EQ(terms[0]["podAffinityTerm"]["topologyKey"], "kubernetes.io/hostname");
  EXPECT_EQ(terms[1]["podAffinityTerm"]["labelSelector"]["matchExpressions"][0]["values"],
            (Json{"demo-0", "demo-1", "demo-2"}));
  change(R"({"rack":{"topologyKey":"example.com/rack"}})");
  EXPECT_EQ(pod_spec()["topologySpreadConstraints"][0]["topologyKey"], "example.com/rack");
  EXPECT_TRUE(world_.brokers.reserved.empty());
}

TEST_F(NodeFailureTest, AQuorumOnOneNodeOrInOneZoneIsReportedIfItCouldBeSpread) {
  EXPECT_EQ(message("Degraded"), "");
  world_.pod_nodes["demo-2"] = "n1";
  EXPECT_TRUE(message("Degraded").starts_with("2 of the 3 metadata quorum voters run on node n1"));
  EXPECT_TRUE(message("Degraded").contains("deleting a PVC loses every partition that has no other replica"));
  world_.pods_not_ready = {"demo-1"};
  EXPECT_TRUE(message("Degraded").contains("Do not move a voter"));
  EXPECT_FALSE(message("Degraded").contains("Delete one of their pods"));
  world_.pods_not_ready.clear();
  world_.pod_nodes["demo-2"] = "n3";
  put_node("n3", "zone-0");
  EXPECT_TRUE(message("Degraded").contains("where topology.kubernetes.io/zone is zone-0"));
  world_.kube.erase(kube::kNodeKind, "", "n2");
  EXPECT_EQ(message("Degraded"), "");
}

TEST_F(NodeFailureTest, AFailedNodeAndItsTerminatingPodAreNamed) {
  put_node("n2", "zone-2", "Unknown");
  world_.pods_not_ready = {"demo-2"};
  EXPECT_TRUE(message("Degraded").contains("Pod demo-2: its node n2 is not ready"));
  Json pod = world_.kube.find(kube::kPodKind, "kafka", "demo-2");
  pod["metadata"]["deletionTimestamp"] = kube::rfc3339(world_.now_ms);
  pod["metadata"]["finalizers"] = {"example.com/hold"};
  world_.kube.put(kube::kPodKind, pod);
  change(R"({"config":{"log.retention.hours":48}})");
  EXPECT_EQ(message("Stalled"), "");
  world_.now_ms += 30'000;
  EXPECT_TRUE(message("Degraded").contains("Pod demo-2 is stuck in Terminating"));
  EXPECT_TRUE(message("Stalled").contains("example.com/hold"));
  EXPECT_TRUE(world_.brokers.reserved.empty());
}

TEST_F(NodeFailureTest, ADemotedBrokerIsNamedWithItsCause) {
  world_.brokers.demoted[1] = "DiskHung";
  EXPECT_TRUE(message("Degraded").contains("Broker 1 is demoted with cause DiskHung"));
  EXPECT_EQ(world_.cluster()["status"]["brokers"][1]["demoted"], "DiskHung");
  const std::vector<Json> events = world_.kube.all(kube::kEventKind);
  EXPECT_EQ(
      std::ranges::count_if(events, [](const Json& event) { return event["reason"] == "BrokerDemoted"; }), 1);
  world_.brokers.demoted.clear();
  EXPECT_EQ(message("Degraded"), "");
}

TEST_F(NodeFailureTest, ARejectedTokenIsNotBlamedOnTheController) {
  world_.brokers.rejects_token = true;
  change(R"({"config":{"log.retention.hours":48}})");
  EXPECT_TRUE(message("Degraded").contains("Brokers reject the token in Secret demo-admin"));
  EXPECT_FALSE(message("Ready").contains("controller"));
}

TEST_F(NodeFailureTest, MemoryProblemsAreNamed) {
  world_.pods_not_ready = {"demo-2"};
  Json pod = world_.kube.find(kube::kPodKind, "kafka", "demo-2");
  pod["status"]["containerStatuses"] =
      Json::parse(R"([{"name":"broker","state":{"waiting":{"reason":"CrashLoopBackOff"}},
      "lastState":{"terminated":{"exitCode":137,"reason":"OOMKilled"}}}])");
  world_.kube.put(kube::kPodKind, pod);
  EXPECT_TRUE(message("Degraded").contains("container broker was OOMKilled"));
  change(R"({"resources":{"limits":{"memory":"512m"}}})");
  EXPECT_TRUE(message("Stalled").contains("use Mi for mebibytes"));
  EXPECT_FALSE(pod_spec()["containers"][0]["resources"].contains("limits"));
}

TEST_F(NodeFailureTest, AQuorumCanSpreadOnlyToNodesWhoseTaintsItTolerates) {
  world_.pod_nodes["demo-2"] = "n1";
  const auto is_reported = [this](const char* value, const char* effect) {
    Json node = world_.kube.find(kube::kNodeKind, "", "n2");
    node["spec"]["taints"] = Json::array({Json{{"key", "team"}, {"value", value}, {"effect", effect}}});
    world_.kube.put(kube::kNodeKind, node);
    return message("Degraded").contains("voters run");
  };
  EXPECT_FALSE(is_reported("kafka", "NoSchedule"));
  EXPECT_TRUE(is_reported("kafka", "PreferNoSchedule"));
  change(
      R"({"podTemplate":{"spec":{"tolerations":[{"key":"team","value":"kafka","effect":"NoSchedule"}]}}})");
  EXPECT_TRUE(is_reported("kafka", "NoSchedule"));
  EXPECT_FALSE(is_reported("kafka", "NoExecute"));
  EXPECT_FALSE(is_reported("search", "NoSchedule"));
}

TEST_F(NodeFailureTest, AQuorumCanSpreadOnlyToNodesThatItSelects) {
  world_.pod_nodes["demo-2"] = "n1";
  for (Json node : world_.kube.all(kube::kNodeKind)) {
    node["metadata"]["labels"]["disks"] = "2";
    node["metadata"]["labels"][kube::name_of(node) == "n2" ? "control-plane" : "worker"] = "";
    world_.kube.put(kube::kNodeKind, node);
  }
  change(R"({"podTemplate":{"spec":{"nodeSelector":{"disks":"2"}}}})");
  EXPECT_TRUE(message("Degraded").contains("voters run"));
  for (const auto& [requirement, is_reported] :
       {std::pair(R"({"key":"control-plane","operator":"DoesNotExist"})", false),
        std::pair(R"({"key":"topology.kubernetes.io/zone","operator":"NotIn","values":["zone-2"]})", false),
        std::pair(R"({"key":"disks","operator":"Gt","values":["1"]})", true)}) {
    Json spec;
    spec["affinity"]["nodeAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"]["nodeSelectorTerms"][0]
        ["matchExpressions"][0] = Json::parse(requirement);
    change(Json{{"podTemplate", {{"spec", spec}}}}.dump().c_str());
    EXPECT_EQ(message("Degraded").contains("voters run"), is_reported) << requirement;
  }
  change(R"({"podTemplate":{"spec":{"nodeSelector":{"worker":""}}}})");
  EXPECT_EQ(message("Degraded"), "");
  const auto reads = world_.kube.reads["nodes"];
  world_.pass();
  EXPECT_EQ(world_.kube.reads["nodes"], reads);
}

}  // namespace
}  // namespace penstock::reconcile::node_failure_test
