#include "cli/decode/record_filter.h"

#include <gtest/gtest.h>

#include "tests/unit/cli/decode/decoded.h"

namespace penstock::decode::record_filter_test {
namespace {

bool matches(std::string_view filter, std::string_view json) {
  return FieldFilter::parse(filter).value().matches(json);
}

TEST(FieldFilter, FollowsAPathThroughObjectsAndArrays) {
  const char* json = R"({"a":[{"c":1},[{"b":2}],3],"ab":4,"b":5,"d.e":6,"f":{"a":{"b":7}}})";
  for (const char* filter : {"a.b=2", "a.c=1", "a=3", "ab=4", "b=5", "d.e=6", "f.a.b=7"})
    EXPECT_TRUE(matches(filter, json)) << filter;
  for (const char* filter : {"a=1", "a=4", "b=2", "a.b=3", "a.b=5", "a.b=7", "d=6"})
    EXPECT_FALSE(matches(filter, json)) << filter;
}

TEST(FieldFilter, ComparesNumbersExactlyAndStringsByTheirContent) {
  EXPECT_TRUE(matches("a=1e2", R"({"a":100.0})"));
  EXPECT_FALSE(matches("a=9007199254740993", R"({"a":9007199254740992.0})"));
  EXPECT_TRUE(matches("a=7", R"({"a":"7"})"));
  EXPECT_FALSE(matches(R"(a="7")", R"({"a":7})"));
  EXPECT_TRUE(matches("a=null", R"({"a":null})"));
  EXPECT_FALSE(matches(R"(a="true")", R"({"a":true})"));
  EXPECT_TRUE(matches("a=Müller", R"({"a":"M\u00fcller"})"));
  EXPECT_TRUE(matches(R"(a=["x"])", R"({"a":"[\"x\"]"})"));
}

TEST(FieldFilter, ReadsAsFarAsTheFirstMatchOrError) {
  EXPECT_TRUE(matches("a=1", "{\"a\":1,\"b\":\"\xff"));
  EXPECT_FALSE(matches("a=1", R"({"b":x,"a":1})"));
  EXPECT_FALSE(matches("a=1", ""));
  EXPECT_TRUE(matches("a=1", repeated("[", 199) + R"({"a":1})"));
  EXPECT_FALSE(matches("a=1", repeated("[", 1'000'000)));
}

TEST(TextFilter, DecodesTheEscapesOfValidStrings) {
  EXPECT_TRUE(TextFilter("müller").matches(R"(["\x", "M\u00fcller"])"));
  EXPECT_FALSE(TextFilter("müller").matches(R"("M\\u00fcller")"));
}

}  // namespace
}  // namespace penstock::decode::record_filter_test
