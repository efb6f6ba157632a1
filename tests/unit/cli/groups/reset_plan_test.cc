#include "cli/groups/reset_plan.h"

#include <gtest/gtest.h>

namespace penstock::cli::reset_plan_test {
namespace {

TEST(ResetPlan, OneGroupNeedsNoName) {
  const ResetPlan plan = parse_reset_plan("t,0,5\nt,1,7\r\n\n", "g").value();
  EXPECT_EQ(plan, (ResetPlan{{"g", {{{"t", 0}, 5}, {{"t", 1}, 7}}}}));
  EXPECT_EQ(to_csv(plan, false), "t,0,5\nt,1,7\n");
}

TEST(ResetPlan, SeveralGroupsAreNamed) {
  const std::string text = "g1,t,0,5\ng2,t,0,6\n";
  const ResetPlan plan = parse_reset_plan(text, std::nullopt).value();
  EXPECT_EQ(plan, (ResetPlan{{"g1", {{{"t", 0}, 5}}}, {"g2", {{{"t", 0}, 6}}}}));
  EXPECT_EQ(to_csv(plan, true), text);
}

TEST(ResetPlan, AnyNameComesBack) {
  const ResetPlan plan = {{"a,\"b\" ", {{{"a-topic-whose-name-is-rather-long", 3}, 1}}}};
  EXPECT_EQ(to_csv(plan, true), "\"a,\"\"b\"\" \",\"a-topic-whose-name-is-rather-long\",3,1\n");
  EXPECT_EQ(parse_reset_plan(to_csv(plan, true), std::nullopt).value(), plan);
}

TEST(ResetPlan, BlanksAndSpreadsheetHabitsAreAccepted) {
  const ResetPlan expected = {{"g", {{{"t", 0}, 10}, {{"t", 1}, 20}}}};
  for (const char* text : {"t,0,10 \nt,1, 20\n", "\xef\xbb\xbft,0,+10\rt,01,20\r", "g ,t,0,10\n g,t,1,20",
                           "t,0,10,,\n,,,,\n \n t ,1,20,", "\"t\" ,\"0\",\" 10\"\r\ng,t,1,20,"})
    EXPECT_EQ(parse_reset_plan(text, "g").value(), expected) << text;
}

TEST(ResetPlan, NamesDoNotBecomeFormulasAndReadBack) {
  for (const auto& [name, field] : std::map<std::string, std::string>{{"=1+1", "\"'=1+1\""},
                                                                      {"@A1", "\"'@A1\""},
                                                                      {" +1", "\"' +1\""},
                                                                      {"\t=1", "\"'\t=1\""},
                                                                      {"'=1", "\"''=1\""},
                                                                      {"'a", "\"'a\""},
                                                                      {"a;=1", "\"a;=1\""},
                                                                      {"a\r\n=1", "\"a\r\n=1\""}}) {
    const ResetPlan plan = {{name, {{{"-t", 0}, 1}}}};
    EXPECT_EQ(to_csv(plan, true), field + ",\"'-t\",0,1\n");
    EXPECT_EQ(parse_reset_plan(to_csv(plan, true), std::nullopt).value(), plan);
  }
}

TEST(ResetPlan, ABadLineIsNamed) {
  for (const char* line : {"t,0", "t,0,", "t,,5", "t;0;5", "\"t\"x,0,5", "t,x,5", "t,0,-1", "t,0,5,6,7",
                           "\"t,0,5", "t,0,99999999999999999999", "t,0,6"}) {
    const auto plan = parse_reset_plan(std::string("t,0,5\n") + line, "g");
    ASSERT_FALSE(plan.has_value()) << line;
    EXPECT_TRUE(plan.error().what().starts_with("line 2: ")) << plan.error().what();
  }
  EXPECT_FALSE(parse_reset_plan("t,0,5", std::nullopt).has_value());
}

}  // namespace
}  // namespace penstock::cli::reset_plan_test
