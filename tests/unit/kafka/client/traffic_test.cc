#include "kafka/client/traffic.h"

#include <gtest/gtest.h>

namespace penstock::view::traffic_test {
namespace {

using Verdict = TopicUse::Verdict;

BrokerTraffic report_of(std::int64_t end_ms, std::vector<std::int64_t> bytes_in) {
  BrokerTraffic report{.interval_ms = 1000, .history_end_ms = end_ms};
  report.topics["t"].partitions.push_back({.history = {.bytes_in = std::move(bytes_in)}});
  return report;
}

TEST(SustainedTraffic, NeitherABurstNorALeaderChangeAffectsIt) {
  ClusterTraffic traffic;
  traffic.brokers[1] = report_of(10'000, {0, 0, 50, 100, 9000});
  traffic.brokers[2] = report_of(11'000, {7, 100, 100, 50});
  EXPECT_EQ(sustained_traffic(traffic).value().at({"t", 0}).bytes_in, 100);
}

TEST(SustainedTraffic, IsUnknownAfterARestartOrWithoutAReport) {
  ClusterTraffic traffic;
  traffic.brokers[1] = report_of(10'000, {1, 1, 1, 1, 1});
  traffic.brokers[1].counting_since_ms = 5001;
  EXPECT_FALSE(sustained_traffic(traffic));
  traffic.brokers[1].counting_since_ms = 5000;
  EXPECT_TRUE(sustained_traffic(traffic));
  traffic.gaps.push_back({"traffic", 2, base::Error(base::Errc::kUnsupported, "it is Kafka")});
  EXPECT_EQ(sustained_traffic(traffic).error().code(), base::Errc::kUnsupported);
}

TEST(UseOfTopic, UnusedNeedsTheObservationOfEveryReplica) {
  const Topic topic{.name = "t", .partitions = {{.replicas = {1, 2}}}};
  ClusterTraffic traffic;
  traffic.brokers[1].topics["t"] = {.observed_since_ms = 10};
  EXPECT_EQ(use_of(topic, traffic).since(100), Verdict::kUnknown);
  traffic.brokers[2].topics["t"] = {.observed_since_ms = 50};
  EXPECT_EQ(use_of(topic, traffic).since(100), Verdict::kUnused);
  EXPECT_EQ(use_of(topic, traffic).since(40), Verdict::kUnknown);
  traffic.brokers[3].topics["t"] = {.last_read_ms = 45};
  EXPECT_EQ(use_of(topic, traffic).since(40), Verdict::kUsed);
  traffic.brokers[2].topics["t"].id = base::Uuid{1, 2};
  EXPECT_EQ(use_of(topic, traffic).since(100), Verdict::kUnknown) << "that is another topic of the same name";
}

}  // namespace
}  // namespace penstock::view::traffic_test
