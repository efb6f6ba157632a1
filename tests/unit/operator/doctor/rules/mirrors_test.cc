#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "operator/doctor/rules/diagnose.h"
#include "operator/doctor/rules/sources.h"

namespace penstock::diagnosis::mirrors_test {
namespace {

TEST(DoctorMirrors, ReportsProblemsAndLongLags) {
  Facts facts;
  facts.is_reached = true;
  facts.brokers[1] = {.contact = {"b:9092", Contact::kAnswers},
                      .heard_ago_ms = 100,
                      .gauges = read_gauges("penstock_mirror_lag_seconds{mirror=\"close\"} 300\n"
                                            "penstock_mirror_lag_seconds{mirror=\"far\"} 301\n"
                                            "penstock_mirror_lag_seconds{mirror=\"paused\"} 301\n"
                                            "penstock_mirror_paused{mirror=\"paused\"} 1\n"
                                            "penstock_mirror_problems{mirror=\"broken\"} 2\n",
                                            0, 0)};
  std::map<std::string, std::pair<std::string, Severity>> found;
  for (const Finding& finding : diagnose(facts, facts).findings)
    found[finding.subject] = {finding.reason, finding.severity};
  EXPECT_EQ(found, (decltype(found){{"mirror broken", {"MirrorFails", Severity::kWarning}},
                                    {"mirror far", {"MirrorBehind", Severity::kWarning}},
                                    {"mirror paused", {"MirrorBehind", Severity::kNote}}}));
}

TEST(DoctorMirrors, NamesTheSendBufferThatLimitsAMirror) {
  Facts facts;
  facts.is_reached = true;
  facts.brokers[1] = {
      .contact = {"b:9092", Contact::kAnswers},
      .heard_ago_ms = 100,
      .gauges = read_gauges("penstock_mirror_lag_seconds{mirror=\"far\"} 301\n"
                            "penstock_mirror_partition_limit_bytes_per_second{mirror=\"far\"} 2340000\n",
                            0, 0)};
  const auto findings = diagnose(facts, facts).findings;
  ASSERT_EQ(findings.size(), 1U);
  EXPECT_TRUE(findings.front().evidence.back().contains("socket.send.buffer.bytes"));
}

TEST(DoctorAccounts, ReportsGapsAndARestoreThatHasStopped) {
  const auto reasons = [](const std::string& metrics) {
    Facts facts;
    facts.is_reached = true;
    facts.brokers[1] = {
        .contact = {"b:9092", Contact::kAnswers}, .heard_ago_ms = 100, .gauges = read_gauges(metrics, 0, 0)};
    std::set<std::string> found;
    for (const Finding& finding : diagnose(facts, facts).findings)
      found.insert(finding.reason + " " + finding.subject);
    return found;
  };
  const std::string unfinished = "penstock_restore_unfinished{topic=\"orders\",backup=\"nightly\"} 1\n";
  EXPECT_EQ(
      reasons(unfinished + "penstock_mirror_gap{mirror=\"old\",state=\"Missing\",item=\"Replicas\"} 1\n"
                           "penstock_restore_gap{backup=\"nightly\",state=\"Unknown\",item=\"Group/a\"} 1\n"),
      (std::set<std::string>{"MirrorIncomplete mirror old", "RestoreIncomplete backup nightly",
                             "TopicRestoreUnfinished topic orders"}));
  EXPECT_FALSE(
      reasons(unfinished + "penstock_restore_running 1\n").contains("TopicRestoreUnfinished topic orders"));
}

}  // namespace
}  // namespace penstock::diagnosis::mirrors_test
