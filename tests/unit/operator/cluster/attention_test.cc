#include "operator/cluster/attention.h"

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

namespace penstock::reconcile::attention_test {
namespace {

const diagnosis::Finding kDown{"BrokerDown", diagnosis::Severity::kWarning, "broker 1", "broker 1 is down"};
const diagnosis::Finding kNextDown{"BrokerDown", diagnosis::Severity::kWarning, "broker 2",
                                   "broker 2 is down"};
const diagnosis::Finding kNote{"StrayLogs", diagnosis::Severity::kNote, "broker 1", "it keeps logs"};

TEST(Attention, ARollIsNoFindingThatLasts) {
  LastingFindings lasting;
  EXPECT_TRUE(lasting.take({.findings = {kDown, kNote}}).empty());
  EXPECT_TRUE(lasting.take({.findings = {kNextDown, kNote}}).empty());
  EXPECT_EQ(lasting.take({.findings = {kNextDown, kNote}}).size(), 1u);
}

TEST(Attention, TheConditionComesWithTheFirstFindingAndThenChangesOnlyWithThem) {
  const CheckupResult none;
  Json status = {{"conditions", Json::array()}};
  set_attention(status, none, 1, 1000);
  EXPECT_TRUE(status["conditions"].empty());
  set_attention(status, CheckupResult{{kDown}}, 1, 2000);
  EXPECT_EQ(status["conditions"][0]["reason"], "BrokerDown");
  const Json told = status;
  set_attention(status, CheckupResult{{kDown}}, 1, 9000);
  set_attention(status, std::nullopt, 1, 9000);
  EXPECT_EQ(status, told);
  set_attention(status, none, 1, 9000);
  EXPECT_EQ(status["conditions"][0]["status"], "False");
}

TEST(Attention, SkippedChecksAreUnknownAndDoNotHideAFinding) {
  Json status = {{"conditions", Json::array()}};
  set_attention(status, CheckupResult{.has_too_many_topics = true}, 1, 1000);
  EXPECT_EQ(status["conditions"][0]["status"], "Unknown");
  EXPECT_EQ(status["conditions"][0]["reason"], "TooManyTopics");
  set_attention(status, CheckupResult{{kDown}, true}, 1, 2000);
  EXPECT_EQ(status["conditions"][0]["reason"], "BrokerDown");
  set_attention(status, CheckupResult{}, 1, 3000);
  EXPECT_EQ(status["conditions"][0]["reason"], "NothingFound");
}

}  // namespace
}  // namespace penstock::reconcile::attention_test
