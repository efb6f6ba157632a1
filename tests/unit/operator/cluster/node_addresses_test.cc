#include <gtest/gtest.h>

#include <fmt/format.h>

#include "base/config.h"
#include "operator/resources/desired/listener_objects.h"
#include "tests/unit/operator/world/secure_world.h"

namespace penstock::reconcile::node_addresses_test {
namespace {

std::string preferring(const std::string& type) {
  Json spec = Json::parse(R"({"listeners":[{"name":"out","port":9094,"type":"NodePort","tls":{},
      "authentication":[{"type":"ScramSha512"}],"bootstrap":{"nodePort":32094},
      "brokers":[{"id":0,"nodePort":31000},{"id":1,"nodePort":31001},{"id":2,"nodePort":31002}]}]})");
  if (!type.empty()) spec["listeners"][0]["preferredNodePortAddressType"] = type;
  return spec.dump();
}

class NodePortAddresses : public ::testing::Test {
 protected:
  NodePortAddresses() {
    for (int i = 0; i < 3; ++i) {
      put_node(fmt::format("10.0.0.{}", i), fmt::format("192.0.2.{}", i));
      world_.pod_nodes[fmt::format("demo-{}", i)] = fmt::format("10.0.0.{}", i);
    }
    prefer("");
  }
  // A node is named after its internal address.
  void put_node(const std::string& ip, const std::string& external, const char* ready = "True") {
    Json node = {{"metadata", {{"name", ip}, {"namespace", ""}}}};
    node["status"]["addresses"] = {{{"type", "InternalIP"}, {"address", ip}},
                                   {{"type", "ExternalIP"}, {"address", external}}};
    node["status"]["conditions"][0] = {{"type", "Ready"}, {"status", ready}};
    world_.kube.put(kube::kNodeKind, node);
  }
  void prefer(const std::string& type) {
    world_.change(preferring(type).c_str());
    for (Json pod : world_.kube.all(kube::kPodKind)) {
      pod["status"]["hostIP"] = pod["spec"]["nodeName"];
      world_.kube.put(kube::kPodKind, pod);
    }
    world_.come_to_rest();
  }
  Json files() const { return world_.kube.find(kube::kConfigMapKind, "kafka", "demo-addresses")["data"]; }
  std::string entry(const std::string& key) const {
    return (*base::parse_properties(kube::text_at(files(), "/demo-1")))[key];
  }
  bool is_certified(const std::string& host) const {
    return pki::describe(world_.secret("demo-listeners-tls")["tls.crt"])->hosts.contains(host);
  }

  SecureWorld world_{preferring("").c_str()};
};

TEST_F(NodePortAddresses, WithoutTheFieldExternalAddressesHaveNoEffect) {
  put_node("10.0.0.1", "192.0.2.99");
  world_.come_to_rest();
  EXPECT_EQ(files()["demo-1"], "out.port=31001\n");
  EXPECT_EQ(world_.status("/bootstrapServers"), "10.0.0.0:32094,10.0.0.1:32094,10.0.0.2:32094");
  EXPECT_EQ(world_.restarts(), 0);
}

TEST_F(NodePortAddresses, BrokersRestartOnlyWhenTheirOwnNodesAddressChanges) {
  prefer("ExternalDNS");
  EXPECT_TRUE(world_.kube.find(kube::kPodKind, "kafka", "demo-1")
                  .dump()
                  .contains("OUT://{out@$(PENSTOCK_HOST_IP)}:{out.port}"));
  EXPECT_EQ(world_.status("/bootstrapServers"), "192.0.2.0:32094,192.0.2.1:32094,192.0.2.2:32094");
  EXPECT_TRUE(is_certified("192.0.2.1"));
  put_node("fd00::9", "2001:db8::9");
  put_node("10.0.0.8", "a\nout.port=1");
  put_node("10.0.0.1", "", "False");
  world_.come_to_rest();
  EXPECT_EQ(entry("out@fd00::9"), "[2001:db8::9]");
  EXPECT_EQ(entry("out@10.0.0.8"), "10.0.0.8");
  EXPECT_EQ(entry("out@10.0.0.1"), "192.0.2.1");
  EXPECT_EQ(world_.restarts(), 3);
  put_node("10.0.0.1", "192.0.2.99");
  world_.come_to_rest();
  EXPECT_EQ(entry("out@10.0.0.1"), "192.0.2.99");
  EXPECT_EQ(world_.restarts(), 6);
  prefer("InternalIP");
  EXPECT_EQ(entry("out@10.0.0.1"), "10.0.0.1");
}

TEST_F(NodePortAddresses, FormerAddressesWorkUntilTheBrokersHaveRestarted) {
  world_.brokers.refusal = "not now";
  prefer("ExternalIP");
  EXPECT_TRUE(is_certified("10.0.0.1") && is_certified("192.0.2.1"));
  world_.brokers.refusal.clear();
  prefer("ExternalIP");
  world_.brokers.refusal = "not now";
  prefer("");
  EXPECT_EQ(entry("out@10.0.0.1"), "192.0.2.1");
  world_.brokers.refusal.clear();
  prefer("");
  EXPECT_EQ(files()["demo-1"], "out.port=31001\n");
}

TEST_F(NodePortAddresses, NoBrokerRestartsWithoutPermissionToReadNodes) {
  world_.sees_nodes = false;
  prefer("ExternalIP");
  EXPECT_TRUE(world_.message("Ready").contains("cannot read nodes")) << world_.message("Ready");
  EXPECT_EQ(world_.restarts(), 0);
  world_.sees_nodes = true;
  prefer("ExternalIP");
  world_.sees_nodes = false;
  world_.come_to_rest();
  EXPECT_TRUE(world_.message("Degraded").contains("cannot read nodes"));
  EXPECT_EQ(entry("out@10.0.0.1"), "192.0.2.1");
  EXPECT_EQ(world_.restarts(), 3);
}

TEST_F(NodePortAddresses, NewNodesAreListedUpToABoundWhileAnotherListenerWaits) {
  prefer("ExternalIP");
  Json spec = Json::parse(preferring("ExternalIP"));
  spec["listeners"].push_back(
      {{"name", "late"}, {"port", 9095}, {"type", "LoadBalancer"}, {"allowInsecure", true}});
  world_.change(spec.dump().c_str());
  for (int i = 0; i < 750; ++i) put_node(fmt::format("1.0.{}.{}", i / 250, i % 250), std::string(250, 'a'));
  world_.come_to_rest();
  EXPECT_NE(entry("out@1.0.0.0"), "");
  EXPECT_EQ(entry("out@10.0.0.1"), "192.0.2.1");
  EXPECT_EQ(entry("out.port"), "31001");
  EXPECT_LT(files().dump().size(), 512U << 10);
  EXPECT_EQ(world_.restarts(), 3);
}

TEST(NodeAddressFiles, ThoseOfALargeClusterFitInAConfigMap) {
  resources::Addresses addresses;
  resources::NodeHosts nodes;
  const std::string host(55, 'a');
  for (int i = 0; i < 150; ++i) {
    const std::string pod = fmt::format("demo-{}", i);
    addresses[pod]["out"].port = 31000 + i;
    nodes.node_ip_by_pod[pod] = fmt::format("10.0.0.{}", i);
    nodes.by_key["out@" + nodes.node_ip_by_pod[pod]] = host;
  }
  const Json live = build_addresses({}, addresses, nodes, {}, {});
  ASSERT_LT(live.dump().size(), 1U << 20);
  EXPECT_EQ(live["data"]["demo-1"], "out.port=31001\nout@10.0.0.1=" + host + "\n");
  nodes.node_ip_by_pod.erase("demo-1");
  nodes.by_key.erase("out@10.0.0.1");
  EXPECT_EQ(build_addresses({}, addresses, nodes, live, {}), live);
  EXPECT_EQ(with_new_nodes({}, nodes, live), live);
  nodes.node_ip_by_pod["demo-1"] = "10.0.0.2";
  EXPECT_EQ(with_new_nodes({}, nodes, live)["data"]["demo-1"], "out.port=31001\nout@10.0.0.2=" + host + "\n");
}

}  // namespace
}  // namespace penstock::reconcile::node_addresses_test
