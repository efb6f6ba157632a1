#include "base/text.h"

#include <gtest/gtest.h>

namespace penstock::base::text_test {
namespace {

using Views = std::vector<std::string_view>;
using Strings = std::vector<std::string>;

TEST(Text, TrimsOnlyTheGivenCharacters) {
  EXPECT_EQ(trim(" \t\v\fa b\r\n"), "a b");
  EXPECT_EQ(trim(" \ta\t ", " "), "\ta\t");
  EXPECT_EQ(trim_start(" a "), "a ");
  EXPECT_EQ(trim_end(" a "), " a");
  EXPECT_EQ(trim_end("  "), "");
  EXPECT_EQ(trim("  "), "");
  EXPECT_EQ(trim(""), "");
}

TEST(Text, SplitKeepsEmptyParts) {
  EXPECT_EQ(split(",a,, b,", ','), (Views{"", "a", "", " b", ""}));
  EXPECT_EQ(split("", ','), Views{""});
}

TEST(Text, SplitTerminatedDropsOnlyAnEmptyLastPart) {
  EXPECT_EQ(split_terminated("a\n\n", '\n'), (Views{"a", ""}));
  EXPECT_EQ(split_terminated("\na", '\n'), (Views{"", "a"}));
  EXPECT_EQ(split_terminated("", '\n'), Views{});
}

TEST(Text, WordsAndListsHaveNoEmptyItems) {
  EXPECT_EQ(split_words(" a;;b c", "; "), (Strings{"a", "b", "c"}));
  EXPECT_EQ(split_words(";", ";"), Strings{});
  EXPECT_EQ(split_list(" a ,b,, c d, "), (Strings{"a", "b", "c d"}));
}

TEST(Text, ConvertsTheCaseOfAsciiOnly) {
  EXPECT_EQ(to_lower("Az_1\u00c4"), "az_1\u00c4");
  EXPECT_EQ(to_upper("aZ_1\u00e4"), "AZ_1\u00e4");
}

TEST(Text, DoesNotReplaceWithinAReplacement) { EXPECT_EQ(replace_all("a.b.", ".", ".."), "a..b.."); }

}  // namespace
}  // namespace penstock::base::text_test
