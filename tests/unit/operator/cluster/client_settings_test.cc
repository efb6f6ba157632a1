// spec.defaultQuotas and spec.clientZones.
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "tests/unit/operator/world/world.h"

namespace penstock::reconcile::client_settings_test {
namespace {

using kafka::QuotaOwner;
using kafka::QuotaRates;

const QuotaOwner kEachUser = {{"user", ""}};
const QuotaOwner kAnonymous = {{"user", "ANONYMOUS"}};
const QuotaOwner kEachClient = {{"user", "ANONYMOUS"}, {"client-id", ""}};
const QuotaOwner kOperator = {{"user", "ANONYMOUS"}, {"client-id", "penstock-operator"}};
constexpr const char* kTwoQuotas = R"({"defaultQuotas":{"producerByteRate":"1.5Ki","requestPercentage":50}})";
constexpr const char* kFromNodes = R"({"clientZones":{"fromPodCIDRs":true}})";

struct SettingsWorld : World {
  SettingsWorld() {
    add_cluster(R"({"storage":{"size":"1Gi"}})");
    settle();
  }

  void change(const char* patch) {
    edit(kube::kKafkaClusterKind, "demo", patch);
    settle();
  }
  void lose_status() {
    Json object = cluster();
    object["status"] = Json::object();
    kube.put(kube::kKafkaClusterKind, object);
    restart();
  }
  void add_node(const std::string& name, const std::string& zone, const std::vector<std::string>& cidrs) {
    const Json labels = {{resources::kZoneLabel, zone}, {"example.com/rack", "rack-" + zone}};
    Json node = {{"metadata", {{"name", name}, {"namespace", ""}, {"labels", labels}}}};
    node["spec"]["podCIDRs"] = cidrs;
    kube.put(kube::kNodeKind, std::move(node));
  }

  std::string zones() const {
    const auto found = admin.defaults.find(resources::kClientZonesConfig);
    return found == admin.defaults.end() ? "unset" : found->second;
  }
  std::string state() const { return kube::text_at(cluster(), "/status/clientZones/state"); }
  std::string reason(const char* type) const {
    return kube::text_at(kube::find_condition(cluster(), type), "/reason");
  }
  bool is_ready() const { return kube::is_condition_true(cluster(), "Ready"); }
};

TEST(DefaultQuotas, ApplyToEachUserAndEachUnauthenticatedClientButNotToTheOperator) {
  SettingsWorld world;
  auto& quotas = world.admin.users.quotas;
  world.change(kTwoQuotas);
  const QuotaRates declared = {{"producer_byte_rate", 1536}, {"request_percentage", 50}};
  EXPECT_EQ(quotas[kEachUser], declared);
  EXPECT_EQ(quotas[kEachClient], declared);
  EXPECT_EQ(quotas[kOperator], (QuotaRates{{"producer_byte_rate", 1e15}, {"request_percentage", 1e15}}));
  EXPECT_TRUE(world.is_ready());

  quotas[kEachUser]["producer_byte_rate"] = 1;
  quotas[kAnonymous]["request_percentage"] = 10;
  world.settle();
  EXPECT_EQ(quotas[kEachUser], declared);
  EXPECT_EQ(quotas[kEachClient], (QuotaRates{{"producer_byte_rate", 1536}}));
}

TEST(DefaultQuotas, OnlyThoseThatWereDeclaredAreRemovedEvenWithoutTheStatus) {
  SettingsWorld world;
  auto& quotas = world.admin.users.quotas;
  quotas[kEachUser]["consumer_byte_rate"] = 7;
  const auto by_hand = quotas;
  world.settle();
  EXPECT_EQ(quotas, by_hand);
  world.change(kTwoQuotas);
  world.lose_status();
  world.change(R"({"defaultQuotas":{"requestPercentage":null}})");
  EXPECT_EQ(quotas[kEachUser], (QuotaRates{{"consumer_byte_rate", 7}, {"producer_byte_rate", 1536}}));
  world.lose_status();
  world.change(R"({"defaultQuotas":null})");
  EXPECT_EQ(quotas, by_hand);
}

TEST(DefaultQuotas, NoneRemainsIfTheOperatorIsKilledAtAnyWrite) {
  for (int write = 1; write <= 6; ++write) {
    SettingsWorld world;
    world.admin.fail_after_changes(write, true);
    world.edit(kube::kKafkaClusterKind, "demo", kTwoQuotas);
    world.pass();
    world.edit(kube::kKafkaClusterKind, "demo", R"({"defaultQuotas":null})");
    world.pass();
    ASSERT_TRUE(world.kube.is_dead()) << write;
    world.kube.heal();
    world.lose_status();
    world.settle();
    EXPECT_TRUE(world.admin.users.quotas.empty()) << write;
  }
}

TEST(DefaultQuotas, ApplyWhileAnotherFieldIsInvalid) {
  SettingsWorld world;
  world.change(R"({"config":{"node.id":1},"defaultQuotas":{"producerByteRate":1024}})");
  EXPECT_EQ(world.reason("Ready"), "InvalidSpec");
  EXPECT_EQ(world.admin.users.quotas[kEachUser], (QuotaRates{{"producer_byte_rate", 1024}}));
}

TEST(ClientZones, FollowTheNodesAndAreRemovedWithTheField) {
  SettingsWorld world;
  world.add_node("n0", "a", {"10.0.0.0/24", "fd00::/64"});
  world.add_node("n1", "b", {"10.0.2.0/24"});
  world.add_node("virtual", "b", {});
  world.change(R"({"clientZones":{"fromPodCIDRs":true,"ranges":[{"cidr":"192.168.0.0/16","zone":"c"}]}})");
  EXPECT_EQ(world.zones(), "192.168.0.0/16=c,10.0.0.0/24=a,10.0.2.0/24=b,fd00::/64=a");
  EXPECT_EQ(world.cluster()["status"]["clientZones"],
            Json::parse(R"({"state":"Applied","ranges":4,"nodesWithoutRange":1})"));
  world.add_node("n2", "b", {"10.0.3.0/24"});
  world.kube.erase(kube::kNodeKind, "", "n0");
  world.settle();
  EXPECT_EQ(world.zones(), "192.168.0.0/16=c,10.0.2.0/23=b");
  world.change(R"({"clientZones":null})");
  EXPECT_EQ(world.zones(), "unset");
  EXPECT_EQ(world.state(), "");
}

TEST(ClientZones, UseTheLabelOfTheRacksAlsoAfterARestart) {
  SettingsWorld world;
  world.add_node("n0", "a", {"10.0.0.0/24"});
  world.add_node("n1", "b", {"10.0.1.0/24"});
  world.change(R"({"rack":{"topologyKey":"example.com/rack"},"clientZones":{"fromPodCIDRs":true}})");
  EXPECT_EQ(world.zones(), "10.0.0.0/24=rack-a,10.0.1.0/24=rack-b");
  const int changes = world.admin.changes;
  world.restart();
  world.settle();
  EXPECT_EQ(world.admin.changes, changes);
}

TEST(ClientZones, KeepTheirValueWhileTheNodesCannotBeRead) {
  SettingsWorld world;
  world.add_node("n0", "a", {"10.0.0.0/24"});
  world.change(kFromNodes);
  world.sees_nodes = false;
  world.kube.erase(kube::kNodeKind, "", "n0");
  world.settle();
  EXPECT_EQ(world.zones(), "10.0.0.0/24=a");
  EXPECT_EQ(world.state(), "NodesUnreadable");
  EXPECT_EQ(world.reason("Degraded"), "NodesUnreadable");
  EXPECT_TRUE(world.is_ready());
  world.sees_nodes = true;
  world.settle();
  EXPECT_EQ(world.zones(), "unset");
  EXPECT_EQ(world.reason("Degraded"), "NoPodCIDRs");
}

TEST(ClientZones, KeepTheirValueWhileARangeIsInvalid) {
  SettingsWorld world;
  world.sees_nodes = false;
  world.change(R"({"clientZones":{"ranges":[{"cidr":"10.0.0.0/8","zone":"a"}]}})");
  EXPECT_EQ(world.state(), "Applied");
  world.change(R"({"clientZones":{"ranges":[{"cidr":"1::2::3/64","zone":"a"}]}})");
  EXPECT_EQ(world.reason("Ready"), "InvalidSpec");
  EXPECT_EQ(world.zones(), "10.0.0.0/8=a");
}

TEST(ClientZones, ReportRangesThatDoNotFit) {
  SettingsWorld world;
  std::vector<std::string> cidrs;
  for (int i = 0; i < 500; ++i) cidrs.push_back(fmt::format("fd00:{}1::/64", i));
  world.add_node("n0", std::string(63, 'a'), cidrs);
  world.change(kFromNodes);
  EXPECT_EQ(world.reason("Degraded"), "TooManyClientRanges");
  EXPECT_GT(world.zones().size(), 32'000U);
}

TEST(ClientZones, ReportBrokersThatCannotTakeThem) {
  SettingsWorld world;
  world.add_node("n0", "a", {"10.0.0.0/24"});
  world.admin.supports_client_zones = false;
  world.change(kFromNodes);
  EXPECT_EQ(world.reason("Degraded"), "ClientZonesUnsupported");
  EXPECT_EQ(world.zones(), "unset");
  world.admin.supports_client_zones = world.admin.rejects_defaults = true;
  world.change(R"({"clientZones":{"ranges":[{"cidr":"10.1.0.0/16","zone":"b"}]}})");
  EXPECT_EQ(world.reason("Ready"), "ConfigRefused");
  world.admin.rejects_defaults = false;
  world.settle();
  EXPECT_TRUE(world.is_ready());
  EXPECT_EQ(world.state(), "Applied");
}

}  // namespace
}  // namespace penstock::reconcile::client_settings_test
