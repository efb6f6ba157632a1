#include "base/json_string.h"

#include <gtest/gtest.h>

namespace penstock::base::json_string_test {
namespace {

TEST(JsonString, KeepsUtf8AndEscapesTheRest) {
  EXPECT_EQ(json_string("a\"\\\n"), R"("a\"\\\u000a")");
  EXPECT_EQ(json_string("é€😀"), "\"é€😀\"");
  EXPECT_EQ(json_string("\xe2\x82"), R"("\ufffd\ufffd")");            // Cut off.
  EXPECT_EQ(json_string("\xc0\xaf"), R"("\ufffd\ufffd")");            // Longer than need be.
  EXPECT_EQ(json_string("\xed\xa0\x80"), R"("\ufffd\ufffd\ufffd")");  // A surrogate.
}

}  // namespace
}  // namespace penstock::base::json_string_test
