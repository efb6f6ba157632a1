#include <algorithm>

#include <gtest/gtest.h>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/limit_delay.h"
#include "operator/doctor/rules/diagnose.h"
#include "operator/doctor/rules/sources.h"

namespace penstock::diagnosis::limits_test {
namespace {

class DoctorLimits : public ::testing::Test {
 protected:
  DoctorLimits() {
    facts_.is_reached = true;
    for (const int id : {1, 2})
      facts_.brokers[id] = {.contact = {"b:9092", Contact::kAnswers}, .heard_ago_ms = 100};
  }
  PartitionFacts& add_lagging_partition() {
    facts_.topics["orders"].leader_throttled_replicas = {"0:1"};
    facts_.topics["orders"].follower_throttled_replicas = {"*"};
    return facts_.topics["orders"].partitions.emplace_back(
        PartitionFacts{.leader = 1, .replicas = {1, 2}, .isr = {1}});
  }
  // The samples are two seconds apart.
  std::vector<Finding> findings(int id, std::string_view limit, double delay_seconds) {
    const auto sample = [&](std::int64_t wall_ms, double total) {
      Facts facts = facts_;
      facts.wall_ms = wall_ms;
      facts.brokers[id].gauges =
          read_gauges(fmt::format("{}{{limit=\"{}\"}} {}\n", base::kLimitDelayMetric, limit, total), 0, 0);
      return facts;
    };
    return diagnose(sample(1000, 500), sample(3000, 500 + delay_seconds)).findings;
  }

  Facts facts_;
};

TEST_F(DoctorLimits, NamesEachLimitAndItsRemedyOnlyWhileItDelays) {
  for (const base::LimitDescription& limit : base::kLimits) {
    const auto found = findings(1, limit.name, 2);
    ASSERT_EQ(found.size(), 1U) << limit.name;
    EXPECT_TRUE(found[0].summary.contains(limit.config.empty() ? limit.name : limit.config));
    EXPECT_TRUE(found[0].remedies.at(0).what.starts_with(limit.remedy));
    EXPECT_TRUE(findings(1, limit.name, 0.1).empty());
    EXPECT_TRUE(findings(1, limit.name, -499).empty()) << "the broker has restarted";
  }
}

TEST_F(DoctorLimits, ALeftoverThrottleIsTheCauseOfUnderReplication) {
  add_lagging_partition();
  for (const auto& [id, side] : {std::pair(1, "leader"), std::pair(2, "follower")}) {
    const auto found = findings(id, fmt::format("{}_replication_throttle", side), 2);
    ASSERT_EQ(found.size(), 2U);
    EXPECT_EQ(found[0].reason, "ReplicaRecoveryThrottled");
    EXPECT_EQ(
        found[0].remedies.at(0).command,
        fmt::format("kafka-configs.sh --alter --broker {} --delete-config {}.replication.throttled.rate", id,
                    side));
    EXPECT_EQ(found[0].remedies.at(1).command,
              "kafka-configs.sh --alter --topic orders --delete-config "
              "leader.replication.throttled.replicas,follower.replication.throttled.replicas");
    EXPECT_EQ(found[1].causes, std::vector<std::size_t>{0});
    EXPECT_FALSE(found[1].remedies.at(0).what.contains("Wait"));
  }
}

TEST_F(DoctorLimits, DoesNotBlameAThrottleThatOmitsTheReplica) {
  add_lagging_partition();
  facts_.topics["orders"].follower_throttled_replicas = {"1:2", "0:1"};
  facts_.brokers[2].follower_rate = 1000;
  const auto found = findings(2, "follower_replication_throttle", 2);
  ASSERT_EQ(found.size(), 2U);
  for (const Finding& finding : found) EXPECT_NE(finding.reason, "ReplicaRecoveryThrottled");
  EXPECT_EQ(diagnose(facts_, facts_).findings.at(0).remedies.size(), 1U);
}

TEST_F(DoctorLimits, DoesNotBlameTheFollowerThrottleOfALeader) {
  add_lagging_partition();
  facts_.topics["other"] = {.min_isr = 2,
                            .partitions = {{.leader = 2, .replicas = {2, 1}, .isr = {2}}},
                            .follower_throttled_replicas = {"*"}};
  const auto found = findings(1, "follower_replication_throttle", 2);
  const auto orders = std::ranges::find(found, "PartitionsUnderReplicated", &Finding::reason);
  ASSERT_TRUE(orders != found.end());
  EXPECT_TRUE(orders->causes.empty());
}

TEST_F(DoctorLimits, TheCommandRemovesAThrottleWhereItIsSet) {
  const auto command_for = [this](std::int8_t source) {
    facts_.brokers[1].config_sources["leader.replication.throttled.rate"] = source;
    return findings(1, "leader_replication_throttle", 2).at(0).remedies.at(0).command;
  };
  EXPECT_TRUE(command_for(BrokerFacts::kClusterDefault).contains("--entity-default --delete-config"));
  EXPECT_TRUE(command_for(BrokerFacts::kStatic).contains("--broker 1 --add-config"));
}

TEST_F(DoctorLimits, AThrottledReassignmentIsOnlyANote) {
  add_lagging_partition().adding = {2};
  const auto found = findings(2, "follower_replication_throttle", 2);
  ASSERT_EQ(found.size(), 1U);
  EXPECT_EQ(found[0].severity, Severity::kNote);
}

TEST_F(DoctorLimits, SuggestsAThrottleFromItsConfigOnlyWithoutMetrics) {
  add_lagging_partition();
  facts_.brokers[2].follower_rate = 1000;
  EXPECT_TRUE(diagnose(facts_, facts_).findings.at(0).remedies.back().command.contains("--delete-config"));
  EXPECT_EQ(findings(2, "follower_replication_throttle", 0).at(0).remedies.size(), 1U);
}

}  // namespace
}  // namespace penstock::diagnosis::limits_test
