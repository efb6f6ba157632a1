#include "base/json_depth.h"

#include <string>

#include <gtest/gtest.h>

namespace penstock::base::json_depth_test {
namespace {

TEST(JsonDepth, CountsWhatIsInsideOfEachOther) {
  EXPECT_FALSE(is_json_deeper_than("", 0));
  EXPECT_FALSE(is_json_deeper_than("12", 0));
  EXPECT_TRUE(is_json_deeper_than("{}", 0));
  EXPECT_FALSE(is_json_deeper_than(R"([{"a":[1]},{"b":[2]},[[3]]])", 3));
  EXPECT_TRUE(is_json_deeper_than(R"([{"a":[1]},{"b":[2]},[[3]]])", 2));
  EXPECT_TRUE(is_json_deeper_than(std::string(600'000, '[')));
}

TEST(JsonDepth, BracketsInTextDoNotCount) {
  EXPECT_FALSE(is_json_deeper_than(R"(["[[[{{{", "\"[[[", "\\"])", 1));
  EXPECT_TRUE(is_json_deeper_than(R"(["\\", [1]])", 1));
  EXPECT_TRUE(is_json_deeper_than(R"({"]]]": {}})", 1));
  EXPECT_FALSE(is_json_deeper_than("\"cut off \\", 0));
}

}  // namespace
}  // namespace penstock::base::json_depth_test
