#include "cli/decode/json_schema.h"

#include <gtest/gtest.h>

#include "tests/unit/cli/decode/decoded.h"

namespace penstock::decode::json_schema_test {
namespace {

TEST(JsonSchema, KeepsDigitsAndOrderOnOneLine) {
  EXPECT_EQ(decoded(SchemaType::kJson, "{}", "{\n \"b\": \"\\\" \\\\\", \"a\": 0.10000000000000000001 }"),
            R"({"b":"\" \\","a":0.10000000000000000001})");
}

TEST(JsonSchema, AnyAssertionDistinguishesItFromAvro) {
  for (const char* text :
       {R"({"type":"string","maxLength":3})", R"({"type":"array","items":{"type":"number"}})"})
    EXPECT_TRUE(looks_like_json_schema(text)) << text;
  for (const char* text :
       {R"(["int"])", R"({"type":"string"})", R"({"type":"record","$id":"a","fields":[]})"})
    EXPECT_FALSE(looks_like_json_schema(text)) << text;
}

TEST(JsonSchema, RejectsWhatIsInvalidOrTooDeep) {
  EXPECT_EQ(decoded(SchemaType::kJson, "{}", std::string("1\0\\", 3)),
            "error: the payload is not valid JSON");
  EXPECT_TRUE(
      decoded(SchemaType::kJson, "{}", repeated("[", 101) + repeated("]", 101)).ends_with("levels deep"));
}

}  // namespace
}  // namespace penstock::decode::json_schema_test
