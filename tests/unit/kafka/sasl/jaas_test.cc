#include "kafka/sasl/jaas.h"

#include <gtest/gtest.h>

namespace penstock::kafka::jaas_test {
namespace {

using base::Properties;

TEST(JaasConfig, ReadsCommentsAndEscapesAsJava) {
  EXPECT_EQ(
      parse_jaas("/* a; */ M Requisite // b=\"c\"\n d=\"/*\\101\\477\\351\" /**/ 'e f'=g-1.$; // h").value(),
      (Properties{{"d", "/*A'7\u00e9"}, {"e f", "g-1.$"}}));
  EXPECT_EQ(parse_jaas("M required a=\"${b}\";").value(), (Properties{{"a", "${b}"}}));
}

TEST(JaasConfig, RejectsWhatJavaRejects) {
  for (const char* text :
       {"M any a=b;", "M required a=123;", "M required a=p@ss;", "M required a=\"two\nlines\";"})
    EXPECT_FALSE(parse_jaas(text)) << text;
}

TEST(JaasFile, ReadsSectionsAndExpandsSystemProperties) {
  const JaasSections sections = parse_jaas_file(
                                    "\xef\xbb\xbf// Comment\r\nKafkaServer{A required "
                                    "a=\"${x}${/}${{y}}${z\";B optional;};\r\"*\" { };",
                                    java_system_properties("-Xmx1G  -Dx=0 -Dflag\n-Dx=1=2"))
                                    .value();
  ASSERT_EQ(sections.at("KafkaServer").size(), 2U);
  EXPECT_EQ(sections.at("KafkaServer")[0].options, (Properties{{"a", "1=2/${{y}}${z"}}));
  EXPECT_EQ(sections.at("KafkaServer")[1].name, "B");
  EXPECT_TRUE(sections.at("*").empty());
}

TEST(JaasFile, ErrorsNameTheLineAndTheCauseButNoText) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"S {\nM required a=\"canary\"\n};", "line 3: expected an option, or ';'"},
      {"S {\r\nM required a=\"canary\";\r\n}\r\n", "line 3: expected ';' after '}'"},
      {"S {\nM required a=\"canary;\n};", "line 2: a quote is not closed"},
      {"S {\nM canary;\n};", "line 2: expected required, "},
      {"S {\nM required a=1canary;\n};", "line 2: expected an option value"},
      {"S {\nM required a=\"${canary}\";\n};", "line 2: ${...} refers to a system property"},
      {"S {\nM required;", "line 2: expected '}'"},
      {"S {};\n/*\n*/ S {};", "line 3: an earlier section"},
      {"# canary", "line 1: expected a section name such as KafkaServer; comments start with //"},
      {"\xff\xfeS", "line 1: the byte order mark says UTF-16"},
      {std::string(kJaasBytesMax + 1, ' '), "the JAAS configuration is larger than"},
      {"S { M required a=\"${big}${big}\"; };", "line 1: ${...} expands to more than"}};
  for (const auto& [text, expected] : cases) {
    const auto parsed = parse_jaas_file(text, {{"big", std::string(kJaasBytesMax, 'x')}});
    ASSERT_FALSE(parsed) << expected;
    EXPECT_TRUE(parsed.error().what().starts_with(expected)) << parsed.error().what();
    EXPECT_FALSE(parsed.error().what().contains("canary"));
  }
}

TEST(JaasFile, UsersComeOnlyFromThePlainModuleAndTheFirstValueWins) {
  const std::string plain = "org.apache.kafka.common.security.plain.PlainLoginModule";
  const std::vector<JaasModule> section = {
      {"com.example.Module", {{"username", "other"}, {"user_eve", "e"}}},
      {"org.apache.kafka.common.security.scram.ScramLoginModule", {{"username", "node"}, {"user_dave", "d"}}},
      {plain, {{"username", "later"}, {"user_alice", "a"}}},
      {plain, {{"user_alice", "later"}, {"user_bob", "b"}}}};
  EXPECT_EQ(jaas_options_for(section, "PLAIN"),
            (Properties{{"username", "node"}, {"user_alice", "a"}, {"user_bob", "b"}}));
}

}  // namespace
}  // namespace penstock::kafka::jaas_test
