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
  // In two seconds, one reactor of broker 1 uses this much CPU time, one is idle, and the control one is
  // busy.
  void use_cpu(const std::string& seconds) {
    const auto read = [this](const std::string& used, const std::string& control, std::int64_t at_ms) {
      const std::string name = "penstock_reactor_cpu_seconds_total";
      Gauges gauges = read_gauges(name + "{reactor=\"0\"} 0\n" + name + "{reactor=\"1\"} " + used + "\n" +
                                      name + "{reactor=\"control\"} " + control + "\n",
                                  0, 0);
      gauges.reactors_read_ms = at_ms;
      facts_.brokers[1].gauges = gauges;
    };
    read("0", "0", 1'000);
    earlier_ = facts_;
    read(seconds, "2", 3'000);
  }
  void produce(const std::vector<view::ClientTraffic>& clients) {
    facts_.brokers[1].heaviest_clients = heaviest_clients(clients);
  }
  void add_partition(std::int32_t leader, double bytes_in) {
    std::vector<PartitionFacts>& partitions = facts_.topics["orders"].partitions;
    facts_.sustained_traffic[{"orders", static_cast<std::int32_t>(partitions.size())}].bytes_in = bytes_in;
    partitions.push_back({.leader = leader, .replicas = {leader}, .isr = {leader}});
  }
  std::optional<Finding> find(std::string_view reason) const {
    const std::vector<Finding> findings = diagnose(earlier_ ? *earlier_ : facts_, facts_).findings;
    const auto found = std::ranges::find(findings, reason, &Finding::reason);
    return found == findings.end() ? std::nullopt : std::optional(*found);
  }
  std::string command(std::string_view reason) const { return find(reason).value().remedies.at(0).command; }

  Facts facts_;
  std::optional<Facts> earlier_;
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
  produce({{"User:a", "one", {.bytes_out = 9 * kMiB}}});
  EXPECT_FALSE(find("ClientDominates"));
}

TEST_F(DoctorTraffic, NamesAClientThatSaturatesAReactorWithSmallRequests) {
  const view::ClientTraffic chatty{"User:a", "one", {.bytes_in = 4 * kMiB, .requests = 50'000}};
  produce({chatty, {"User:b", "bulk", {.bytes_in = 20 * kMiB, .requests = 100}}});
  use_cpu("1.2");
  EXPECT_FALSE(find("ClientDominates"));
  use_cpu("1.9");
  EXPECT_EQ(command("ClientDominates"),
            "kafka-configs.sh --alter --user=a --add-config request_percentage=25");
  EXPECT_EQ(find("ClientDominates").value().severity, Severity::kWarning);
  produce({chatty, {"User:b", "bulk", {.bytes_in = 500 * kMiB, .requests = 500}}});
  EXPECT_FALSE(find("ClientDominates")) << "the bytes of another client explain as much of the CPU time";
  produce({{"User:a", "one", {.requests = 100}}});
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

TEST_F(DoctorTraffic, ContinuousWithoutLeaderElectionsDoesNotHideAHotBroker) {
  for (const int leader : {1, 1, 1, 1, 2, 3}) add_partition(leader, 2 * kMiB);
  facts_.is_managed = facts_.is_balanced_continuously = true;
  EXPECT_FALSE(find("HotBroker"));
  for (auto& [id, broker] : facts_.brokers) broker.elects_leaders = false;
  EXPECT_TRUE(command("HotBroker").contains(R"("auto.leader.rebalance.enable":null)"));
  facts_.resource = ResourceFacts{.ns = "kafka", .name = "demo", .balancing = {.mode = "Continuous"}};
  EXPECT_TRUE(command("HotBroker").starts_with("kubectl -n kafka patch kafkacluster demo"));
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
