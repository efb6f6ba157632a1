#include "cli/client/kafka_tool.h"

#include <gtest/gtest.h>

namespace penstock::cli::kafka_tool_test {
namespace {

using Words = std::vector<std::string>;

ToolArguments translate(std::string_view tool, const Words& args) {
  return translate_tool_arguments(*find_command(tool), args);
}

TEST(KafkaTool, LongOptionsMayHaveOneDash) {
  EXPECT_EQ(translate("kafka-topics", {"-describe", "-topic=a", "-topic-id", "-list"}).accepted,
            (Words{"--describe", "--topic=a", "--topic-id", "-list"}));
  EXPECT_EQ(translate("kafka-console-producer", {"-K", ":", "-K,"}).accepted,
            (Words{"--key-separator", ":", "-K,"}));
}

TEST(KafkaTool, StrayWordsAreIgnoredUnlessTheToolTakesWords) {
  const ToolArguments topics =
      translate("kafka-topics", {"--create", "--if-not-exists", "true", "--topic", "a"});
  EXPECT_EQ(topics.accepted, (Words{"--create", "--if-not-exists", "--topic", "a"}));
  EXPECT_EQ(topics.ignored, Words{"true"});
  EXPECT_EQ(translate("kafka-transactions", {"list"}).accepted, Words{"list"});
  EXPECT_EQ(translate("kafka-console-producer", {"orders"}).accepted, Words{"orders"});
}

TEST(KafkaTool, AnOptionalValueDoesNotSwallowTheNextOption) {
  EXPECT_EQ(translate("kafka-consumer-groups", {"--state", "-list", "--type", "classic"}).accepted,
            (Words{"--state", "--list", "--type", "classic"}));
}

TEST(KafkaTool, RepeatedOptionsFollowTheParserOfKafkasTool) {
  EXPECT_EQ(translate("kafka-topics", {"--list", "--topic", "a", "--list", "--topic", "b"}).accepted,
            (Words{"--topic", "a", "--list", "--topic", "b"}));
  EXPECT_EQ(translate("kafka-transactions", {"--topic", "a", "--topic", "b"}).accepted,
            (Words{"--topic", "b"}));
}

TEST(KafkaTool, OnlyArgparseToolsTakeUnambiguousAbbreviations) {
  EXPECT_EQ(translate("kafka-transactions", {"--bootstrap", "a:1", "--producer", "1"}).accepted,
            (Words{"--bootstrap-server", "a:1", "--producer", "1"}));
  EXPECT_EQ(translate("kafka-consumer-groups", {"--exec"}).accepted, Words{"--exec"});
}

TEST(KafkaTool, VersionIsAnOptionAndNotAValue) {
  EXPECT_TRUE(translate("kafka-topics", {"--version"}).asks_for_version);
  EXPECT_FALSE(translate("kafka-topics", {"--topic", "--version"}).asks_for_version);
}

}  // namespace
}  // namespace penstock::cli::kafka_tool_test
