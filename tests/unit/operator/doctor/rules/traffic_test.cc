#include <algorithm>

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "operator/doctor/rules/diagnose.h"
#include "operator/doctor/rules/sources.h"

namespace penstock::diagnosis::traffic_test {
namespace {

constexpr double kMiB = 1 << 20;

class DoctorTraffic : public ::testing::Test {
 protected:
  DoctorTraffic() {
    facts_.is_reached = true;
    for (const int id : {1, 2, 3})
      facts_.brokers[id] = {.contact = {"b:9092", Contact::kAnswers}, .heard_ago_ms = 100};
  }
  void saturate() { facts_.brokers[1].gauges = Gauges{.waiting_for_memory = 3}; }
  void produce(const std::vector<view::ClientTraffic>& clients) {
    facts_.brokers[1].top_producer = heaviest_client(clients, &view::TrafficRates::bytes_in);
  }
  void add_partition(std::int32_t leader, double bytes_in) {
    std::vector<PartitionFacts>& partitions = facts_.topics["orders"].partitions;
    facts_.sustained_traffic[{"orders", static_cast<std::int32_t>(partitions.size())}].bytes_in = bytes_in;
    partitions.push_back({.leader = leader, .replicas = {leader}, .isr = {leader}});
  }
  std::optional<Finding> find(std::string_view reason) const {
    const std::vector<Finding> findings = diagnose(facts_, facts_).findings;
    const auto found = std::ranges::find(findings, reason, &Finding::reason);
    return found == findings.end() ? std::nullopt : std::optional(*found);
  }
  std::string command(std::string_view reason) const { return find(reason).value().remedies.at(0).command; }

  Facts facts_;
};

TEST_F(DoctorTraffic, NamesAClientOnlyIfItDominatesASaturatedBroker) {
  produce({{"User:a", "one", {6 * kMiB}}, {"User:a", "two", {7 * kMiB}}, {"User:b", "", {kMiB}}});
  EXPECT_FALSE(find("ClientDominates"));
  saturate();
  EXPECT_EQ(command("ClientDominates"),
            "kafka-configs.sh --alter --user=a --add-config producer_byte_rate=8388608");
  EXPECT_EQ(find("ClientDominates").value().causes, std::vector<std::size_t>{0});
  produce({{"User:a", "one", {6 * kMiB}}, {"", "", {6 * kMiB}}});
  EXPECT_FALSE(find("ClientDominates"));
  produce({{"User:a", "one", {1000}}});
  EXPECT_FALSE(find("ClientDominates"));
}

TEST_F(DoctorTraffic, DoesNotBlameAConsumerForRequestMemory) {
  saturate();
  facts_.brokers[1].top_consumer = {"User:a", "one", 9 * kMiB, 9 * kMiB};
  EXPECT_FALSE(find("ClientDominates"));
}

TEST_F(DoctorTraffic, QuotesAClientIdAndSetsNoQuotaForOneThatCannotBeTyped) {
  saturate();
  produce({{"User:ANONYMOUS", "$(id) x", {3 * kMiB}}, {"User:ANONYMOUS", "quiet", {1000}}});
  EXPECT_EQ(command("ClientDominates"),
            "kafka-configs.sh --alter --user=ANONYMOUS --client='$(id) x' --add-config "
            "producer_byte_rate=2097152");
  for (const std::string& id : {std::string(), std::string("a\x1b[2J"), std::string(255, 'x')}) {
    produce({{"User:ANONYMOUS", id, {3 * kMiB}}});
    EXPECT_EQ(command("ClientDominates"), "penstock top clients --broker 1 --sort in");
    EXPECT_FALSE(find("ClientDominates").value().summary.contains('\x1b'));
  }
}

TEST_F(DoctorTraffic, PatchesTheKafkaUserOfThePrincipal) {
  const auto objects = kube::Json::parse(R"([{"metadata": {"namespace": "kafka", "name": "demo"}},
    {"kind": "KafkaUser", "metadata": {"namespace": "shop", "name": "api"},
     "spec": {"clusterRef": {"namespace": "kafka", "name": "demo"}},
     "status": {"userName": "shop.api", "principal": "User:CN=shop.api", "authentication": "MutualTLS"}}])");
  facts_.resource = read_resources(objects[0], {}, {&objects[1]});
  saturate();
  produce({{"User:CN=shop.api", "one", {3 * kMiB}}});
  EXPECT_EQ(command("ClientDominates"), R"(kubectl -n shop patch kafkauser api --type=merge -p )"
                                        R"('{"spec":{"quotas":{"producerByteRate":2097152}}}')");
}

TEST_F(DoctorTraffic, AHotBrokerGetsTheRemedyOfItsBalancingMode) {
  for (const int leader : {1, 1, 1, 1, 2, 3}) add_partition(leader, 2 * kMiB);
  EXPECT_EQ(find("HotBroker").value().subject, "broker 1");
  EXPECT_EQ(command("HotBroker"), "penstock rebalance");
  facts_.resource = ResourceFacts{.ns = "kafka", .name = "demo"};
  EXPECT_TRUE(command("HotBroker").contains("Continuous"));
  facts_.resource->balancing.mode = "Continuous";
  EXPECT_FALSE(find("HotBroker"));
}

TEST_F(DoctorTraffic, SaysIfOnePartitionIsTheCause) {
  add_partition(2, 20 * kMiB);
  add_partition(1, kMiB);
  EXPECT_TRUE(find("HotBroker").value().summary.ends_with("because of partition orders-0"));
  EXPECT_EQ(command("HotBroker"), "penstock top partitions");
}

TEST_F(DoctorTraffic, IgnoresSmallAndIncompleteTraffic) {
  add_partition(1, 100'000);
  EXPECT_FALSE(find("HotBroker"));
  add_partition(1, 20 * kMiB);
  facts_.unlisted_topics = {"hidden"};
  EXPECT_FALSE(find("HotBroker"));
}

}  // namespace
}  // namespace penstock::diagnosis::traffic_test
