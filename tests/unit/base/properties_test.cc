#include "base/properties.h"

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "base/config.h"

namespace penstock::base::properties_test {
namespace {

using namespace std::string_view_literals;

// The expected entries are those that Properties.load(InputStream) of Java 17 returns.
TEST(PropertiesFile, SyntaxAndEncodingAreJavas) {
  const std::vector<std::pair<std::string_view, Properties>> cases = {
      {"a=1\rb=2\r\nc=3\n", {{"a", "1"}, {"b", "2"}, {"c", "3"}}},
      {"# comment\ra=1", {{"a", "1"}}},
      {"# comment \\\na=1", {{"a", "1"}}},
      {"\\\n# comment\na=1", {{"a", "1"}}},
      {"a=1\\\n  #2", {{"a", "1#2"}}},
      {"a=1\\\r  2\\\r\n\t3", {{"a", "123"}}},
      {"a=1\\\n\nb=2", {{"a", "1"}, {"b", "2"}}},
      {"a=1\\ \nb=2\\\\\nc=3\\", {{"a", "1 "}, {"b", "2\\"}, {"c", "3"}}},
      {"a = = 1 # 2 \nb\f:\t\"x\"\nc\n=d", {{"a", "= 1 # 2 "}, {"b", "\"x\""}, {"c", ""}, {"", "d"}}},
      {R"(a\ b\=\:=\ \t\n\b\\u)", {{"a b=:", " \t\nb\\u"}}},
      {"a=\\u00\\\n  e9", {{"a", "\xc3\xa9"}}},
      {R"(a=\uD83D\ude00)", {{"a", "\xf0\x9f\x98\x80"}}},
  };
  for (const auto& [text, expected] : cases) EXPECT_EQ(parse_properties(text).value(), expected) << text;
}

TEST(PropertiesFile, GuessesNoEncodingAndRepairsNoCharacter) {
  EXPECT_EQ(parse_properties("# caf\xe9\npassword=caf\xe9").error().what(),
            "line 2: 'password' is not valid UTF-8; save the file as UTF-8, or write each character outside "
            "ASCII as \\uXXXX");
  EXPECT_EQ(parse_properties(R"(a=\ud83dx\ude00)").error().what(),
            R"(line 1: a \uXXXX escape is half of a surrogate pair)");
}

TEST(PropertiesFile, Utf8KeepsItsMeaningAndIsFlagged) {
  const auto entries = parse_property_entries("# caf\xe9\na=\\\n\\u00e9\nlog.dirs=/caf\xc3\xa9\n").value();
  ASSERT_EQ(entries.size(), 2U);
  EXPECT_FALSE(entries[0].has_utf8);
  EXPECT_EQ(entries[1].value, "/caf\xc3\xa9");
  EXPECT_EQ(entries[1].line, 4);
  EXPECT_TRUE(entries[1].has_utf8);
}

TEST(PropertiesFile, AByteOrderMarkSelectsTheEncoding) {
  for (const std::string_view text :
       {"\xef\xbb\xbfk=\xc3\xa9"sv, "\xff\xfek\0=\0\xe9\0\r\0\n\0"sv, "\xfe\xff\0k\0=\0\xe9"sv})
    EXPECT_EQ(parse_properties(text).value(), (Properties{{"k", "\xc3\xa9"}}));
}

TEST(PropertiesFile, AMalformedEscapeNamesItsLine) {
  for (const std::string value : {"C:\\users", "\\u12", "\\u+123", "\\u"}) {
    const auto properties = parse_properties("a=1\r\n\rb=" + value);
    ASSERT_FALSE(properties) << value;
    EXPECT_TRUE(properties.error().what().starts_with("line 3: malformed")) << properties.error().what();
  }
}

TEST(PropertiesFile, TheSizeIsLimited) {
  EXPECT_EQ(parse_properties(std::string(kPropertiesBytesMax + 1, '#')).error().code(), Errc::kLimitExceeded);
}

}  // namespace
}  // namespace penstock::base::properties_test
