#include "broker/server/env/json_text.h"

#include <gtest/gtest.h>

namespace penstock::server::json_text_test {
namespace {

TEST(JsonText, ReadsValuesAsTheyWereWritten) {
  const auto object =
      read_json_object(R"({"a": "old", "a": "x\ny", "b": -7, "c": 1.10, "d": true, "e": null, "f": []})");
  const std::map<std::string, std::string> expected = {{"a", "x\ny"}, {"b", "-7"},   {"c", "1.10"},
                                                       {"d", "true"}, {"e", "null"}, {"f", ""}};
  EXPECT_EQ(object.value(), expected);
}

TEST(JsonText, RejectsMalformedAndNestedText) {
  for (const char* text : {"", "{", "{} x", "[1]", R"({"": 1})", R"({"a": [1]})", R"({"a": {"b": 1}})"})
    EXPECT_FALSE(read_json_object(text)) << text;
  EXPECT_FALSE(read_json_object(std::string("{}\0x", 4)));
  EXPECT_FALSE(read_json_object(std::string(1000000, '[')));
}

}  // namespace
}  // namespace penstock::server::json_text_test
