#include <gtest/gtest.h>

#include "broker/mirror/group_plan.h"
#include "broker/mirror/selection_account.h"

namespace penstock::mirror::account_test {

std::vector<std::string> gap_items(const Findings& findings) {
  std::vector<std::string> items;
  for (const account::Entry& entry : findings.account().gaps()) items.push_back(entry.item);
  return items;
}

TEST(SelectionAccount, ReportsPatternsThatWereMeantAsRegularExpressions) {
  Spec spec{.topics = {.include = {"orders", "audit-.*", "hr-*"}, .exclude = {"hr-private-.*"}},
            .groups = {.include = {".*"}}};
  const auto account_of = [&spec] {
    Findings findings(spec);
    account_for_topic_selection(spec, {"audit-eu", "hr-private-pay", "hr-public", "orders"}, findings);
    account_for_group_selection(spec, {"billing"}, findings);
    return findings;
  };
  const std::vector<std::string> items = {"TopicPattern/audit-.*", "TopicPattern/hr-private-.*",
                                          "GroupPattern/.*"};
  EXPECT_EQ(gap_items(account_of()), items);
  EXPECT_TRUE(account_of().obstacle_for({"orders"}));
  spec.accept_missing = items;
  EXPECT_FALSE(account_of().obstacle_for({"*"}));
}

TEST(SelectionAccount, ReportsAnExclusionThatMatchesOnlyAPartOfAName) {
  const Spec spec{.topics = {.exclude_regex = Regexes({"hr-private", "scratch"})}};
  Findings findings(spec);
  account_for_topic_selection(spec, {"hr-private-pay"}, findings);
  EXPECT_EQ(gap_items(findings), std::vector<std::string>{"TopicPattern/hr-private"});
}

TEST(Findings, AGapDelaysOnlyTheCutoverOfItsTopics) {
  const Spec spec;
  Findings findings(spec);
  findings.add(account::State::kMissing, "Replicas", "Too few.", {"audit"});
  EXPECT_TRUE(findings.obstacle_for({"a*"}));
  EXPECT_FALSE(findings.obstacle_for({"orders"}));
}

TEST(GroupPlan, RecognizesOffsetsThatTheMirrorHasNotCommitted) {
  CommitHashes hashes;
  EXPECT_TRUE(is_consumers_commit({{0, 1000}}, {{0, 100}}, hashes));
  EXPECT_FALSE(is_consumers_commit({{0, 50}}, {{0, 100}}, hashes));
  EXPECT_TRUE(remember_commit({{0, 100}}, hashes));
  EXPECT_FALSE(remember_commit({{0, 100}}, hashes));
  EXPECT_FALSE(is_consumers_commit({{0, 100}}, {{0, 7}}, hashes));
  EXPECT_TRUE(is_consumers_commit({{0, 101}}, {{0, 200}}, hashes));
  for (std::int64_t offset = 0; offset < 100; ++offset) remember_commit({{0, offset}}, hashes);
  EXPECT_EQ(hashes.size(), 6);
}

}  // namespace penstock::mirror::account_test
