#include <gtest/gtest.h>

#include "tests/unit/cli/decode/decoded.h"

namespace penstock::decode::json_validator_test {
namespace {

std::string json(const std::string& schema, std::string_view value) {
  return encoded(SchemaType::kJson, schema, value);
}

TEST(JsonValidator, EachKeywordAcceptsAndRejects) {
  const struct {
    const char *keywords, *valid, *invalid;
  } cases[] = {
      {R"("type":["null","integer"])", "1.0", "1.5"},
      {R"("enum":[{"a":1,"b":2}])", R"({"b":2.0,"a":1})", R"({"a":1})"},
      {R"("const":[1])", "[1]", "1"},
      {R"("maximum":9007199254740992)", "9007199254740992", "9007199254740993"},
      {R"("minimum":-1,"exclusiveMinimum":true)", "-0.5", "-1"},
      {R"("exclusiveMaximum":0)", "-1e-9", "-0"},
      {R"("multipleOf":0.01)", "19.99", "0.001"},
      {R"("maxLength":1)", R"("ä")", R"("ab")"},
      {R"("pattern":"^\\u00e4")", R"("äb")", R"("bä")"},
      {R"("format":"date-time")", R"("2024-02-29T13:00:00Z")", R"("2024-02-29T13:00:00")"},
      {R"("format":"time")", R"("13:00:00+01:00")", R"("13:00:00+0100")"},
      {R"("format":"email")", R"("a.b@example.com")", R"("a@b c")"},
      {R"("format":"uri")", R"("urn:a%20b")", R"("/a")"},
      {R"("items":[true],"additionalItems":false)", "[1]", "[1,2]"},
      {R"("prefixItems":[true],"items":{"const":2})", "[1,2]", "[2,1]"},
      {R"("contains":{"const":1},"maxContains":1)", "[1,2]", "[1,1]"},
      {R"("uniqueItems":true,"minItems":2)", R"([1,"1"])", "[1,1.0]"},
      {R"("properties":{"a":{}},"patternProperties":{"^b":{}},"additionalProperties":false)",
       R"({"a":1,"bc":1})", R"({"c":1})"},
      {R"("propertyNames":{"minLength":2})", R"({"ab":1})", R"({"a":1})"},
      {R"("dependencies":{"a":["b"]})", R"({"b":1})", R"({"a":1})"},
      {R"("oneOf":[{"minimum":1},{"minimum":2}])", "1", "2"},
      {R"("allOf":[{"not":{"anyOf":[false,{"const":2}]}}])", "1", "2"},
      {R"("if":{"const":1},"else":false)", "1", "2"},
      {R"("$ref":"#/$defs/a~1%62","$defs":{"a/b":{"const":1}})", "1", "2"},
      {R"("$id":"x://h/a/b","$ref":"../c#d","$defs":{"c":{"$id":"/c","$anchor":"d","const":1}})", "1", "2"}};
  for (const auto& [keywords, valid, invalid] : cases) {
    const std::string schema = std::string("{") + keywords + "}";
    EXPECT_EQ(json(schema, valid), valid) << schema;
    EXPECT_TRUE(json(schema, invalid).starts_with("error: ")) << schema;
  }
}

TEST(JsonValidator, AMismatchNamesTheField) {
  EXPECT_EQ(
      json(R"({"required":["a"],"properties":{"a":{"oneOf":[{"type":"null"},{"items":{"$ref":"#"}}]}}})",
           R"({"a":[{}]})"),
      "error: field a[0].a: it is required, but is missing");
}

TEST(JsonValidator, NoKeywordIsIgnoredSilently) {
  const std::pair<const char*, const char*> refused[] = {
      {R"({"items":{"unevaluatedProperties":false}})", "keyword unevaluatedProperties"},
      {R"({"$dynamicRef":"#a"})", "keyword $dynamicRef"},
      {R"({"pattern":"(?=a)b"})", "keyword pattern"},
      {R"({"required":true})", "keyword required"},
      {R"({"type":"int"})", "keyword type"},
      {R"({"$ref":"other.json"})", "other.json"},
      {R"({"not":{"$ref":"#"}})", "too many steps"}};
  for (const auto& [schema, reason] : refused) {
    EXPECT_TRUE(json(schema, "1").contains(reason)) << json(schema, "1");
    EXPECT_EQ(decoded(SchemaType::kJson, schema, "1"), "1");
  }
  const auto schema = compile_schema({SchemaType::kJson, {{"test", R"({"$schema":"draft-07","title":"T",
      "format":"iban","maxlength":1,"items":{"$ref":"#","minimum":1}})"}}});
  EXPECT_EQ(FieldEncoder::create(schema.value(), {}).value().unchecked_keywords(),
            (std::vector<std::string>{R"("maxlength")", R"("minimum" next to $ref)", R"(format "iban")"}));
}

}  // namespace
}  // namespace penstock::decode::json_validator_test
