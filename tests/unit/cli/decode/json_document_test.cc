#include "cli/decode/json_document.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "tests/unit/cli/decode/decoded.h"

namespace penstock::decode::json_document_test {
namespace {

using namespace std::literals;

// Returns the document as compact JSON, or the error.
std::string text_of(const base::Result<JsonDocument>& document) {
  if (!document) return document.error().what();
  JsonWriter out;
  write_json(document->root(), out);
  return out.take();
}

std::string parsed(std::string_view json) { return text_of(parse_json(json)); }

TEST(JsonDocument, KeepsEveryDigitAndTheOrderOfFields) {
  for (const char* json :
       {"-0", "1.50", "1E+2", "-9223372036854775809", "1e-99999999999",
        R"({"b":123456789012345678901234567890.5,"a":[0.10000000000000000001,"",7],"":{}})",
        R"([null,true,false,[]])"})
    EXPECT_EQ(parsed(json), json);
  EXPECT_EQ(parsed("\uFEFF [ 1 ,\t2 ]\r\n"), "[1,2]");
}

TEST(JsonDocument, DecodesAndChecksACharacterAtAnyPositionOfAString) {
  const std::pair<std::string_view, std::string_view> valid[] = {{R"(\")", "\""},
                                                                 {R"(\\)", "\\"},
                                                                 {R"(\u0000)", "\0"sv},
                                                                 {" !#[]\x7f", " !#[]\x7f"},
                                                                 {R"(\u00fc)", "\u00fc"},
                                                                 {"\u00fc", "\u00fc"},
                                                                 {R"(\ud83d\ude00)", "\U0001F600"}};
  for (std::size_t size = 0; size < 20; ++size) {
    const std::string plain(size, 'a');
    for (const auto& [written, content] : valid) {
      const auto document = parse_json(fmt::format("\"{0}{1}{0}\"", plain, written));
      ASSERT_TRUE(document) << written;
      EXPECT_EQ(document->root().text, fmt::format("{0}{1}{0}", plain, content));
    }
    for (const char* invalid :
         {"\x1f", "\n", "\x80", "\xc0\xaf", "\xf0\x9f", "\xed\xa0\x80", R"(\ud83d)", R"(\ude00)", R"(\x)"}) {
      EXPECT_TRUE(parsed(fmt::format("\"{}{}\"", plain, invalid)).contains("invalid string")) << invalid;
      EXPECT_TRUE(parsed(fmt::format("{{\"{}{}\":1}}", plain, invalid)).contains("invalid string"))
          << invalid;
      EXPECT_FALSE(parse_json(fmt::format("\"{}{}", plain, invalid))) << invalid;
    }
  }
}

TEST(JsonDocument, ASyntaxErrorNamesItsPositionAndCause) {
  const std::pair<const char*, const char*> cases[] = {
      {"", "1: unexpected end of input; expected a value"},
      {"{", R"(2: unexpected end of input; expected the name of a field, near "{")"},
      {"[1", R"(3: unexpected end of input; expected ',' or ']', near "[1")"},
      {"text", R"(1: invalid literal, near "text")"},
      {"[Paris]", R"(2: invalid literal; expected a value, near "[Paris]")"},
      {"{a:1}", R"(2: invalid literal; expected the name of a field, near "{a:1}")"},
      {"[1,]", R"(4: unexpected ']'; expected a value, near "[1,]")"},
      {"{}{}", R"(3: unexpected '{'; expected nothing after the value, near "{}{}")"},
      {"[-]", R"(2: invalid number: expected a digit after '-', near "[-]")"},
      {"1e999", R"(1: number overflow, near "1e999")"},
      {"\"a", R"(3: invalid string: missing closing quote, near "\"a")"}};
  for (const auto& [json, error] : cases) EXPECT_EQ(parsed(json), "invalid JSON at byte "s + error);
  EXPECT_TRUE(parsed("1\0 2"sv).contains("zero byte"));
}

TEST(JsonDocument, FindsAndRefusesRepeatedFieldsInAnObjectOfAnySize) {
  std::string fields;
  for (int i = 0; i < 100; ++i) {
    fields += fmt::format(R"("f{0}":{0},)", i);
    const auto document = parse_json("{" + fields + R"("last":0})");
    ASSERT_TRUE(document);
    const std::string name = fmt::format("f{}", i / 2);
    EXPECT_EQ(document->root().find(name)->text, name.substr(1));
    EXPECT_EQ(document->root().find("f"), nullptr);
    EXPECT_EQ(parsed(fmt::format(R"({{{}"\u0066{}":0}})", fields, i / 2)),
              fmt::format(R"(the field "{}" occurs twice)", name));
  }
}

TEST(JsonDocument, LimitsItsDepthAndItsValues) {
  const auto nested = [](int levels) { return repeated("[", levels) + repeated("]", levels); };
  EXPECT_EQ(parsed(nested(kNestingMax + 1)), nested(kNestingMax + 1));
  EXPECT_EQ(parsed(nested(kNestingMax + 2)), "the JSON is nested more than 100 levels deep");
  EXPECT_EQ(parsed("[" + repeated("0,", kJsonValuesMax - 1) + "0]"),
            "the JSON has more than a million values");
}

TEST(JsonDocument, LenientParsingTakesCommentsAndKeepsEveryDigit) {
  const char* json = "{\"b\":1, /* \xff */ \"a\":0.10000000000000000001,\"b\":2} // end";
  EXPECT_EQ(text_of(parse_json_leniently(json)), R"({"a":0.10000000000000000001,"b":2})");
  EXPECT_FALSE(parse_json(json));
  EXPECT_TRUE(text_of(parse_json_leniently("1 /*")).contains("invalid comment"));
}

}  // namespace
}  // namespace penstock::decode::json_document_test
