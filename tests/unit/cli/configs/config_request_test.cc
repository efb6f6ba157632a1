#include "cli/configs/config_request.h"

#include <gtest/gtest.h>

#include "cli/client/admin_command.h"

namespace penstock::cli::config_request_test {
namespace {

std::string error_of(std::vector<std::string> args) {
  const auto options = Options::parse(config_options(), args);
  const auto request = options ? read_config_request(*options) : base::fail(options.error());
  return request ? "no error" : request.error().what();
}

TEST(ConfigRequest, BracketsGroupWhatHasCommas) {
  EXPECT_EQ(parse_added_configs("a=1,b=[x,y],c = [p=q,r] ").value(),
            (base::Properties{{"a", "1"}, {"b", "x,y"}, {"c", "p=q,r"}}));
  EXPECT_EQ(parse_added_configs("a=").value(), (base::Properties{{"a", ""}}));
  EXPECT_EQ(parse_added_configs("a=1,").value(), (base::Properties{{"a", "1"}}));
  for (const char* wrong : {"a", "a=1,b", "a=1=2"}) EXPECT_FALSE(parse_added_configs(wrong)) << wrong;
}

TEST(ConfigRequest, NamesWhatIsMeantInTwoWays) {
  for (const auto& args : {std::vector<std::string>{"--alter", "--topic", "t", "--delete-config", "a, b"},
                           std::vector<std::string>{"--alter", "--entity-type", "topics", "--entity-name",
                                                    "t", "--delete-config", "a", "--delete-config", "b"}}) {
    const auto request = read_config_request(Options::parse(config_options(), args).value()).value();
    EXPECT_TRUE(request.alters);
    EXPECT_EQ(request.entity->singular(), "topic");
    EXPECT_EQ(request.name, "t");
    EXPECT_EQ(request.to_delete, (std::vector<std::string>{"a", "b"}));
  }
}

TEST(ConfigRequest, TheDefaultOfBrokersHasNoName) {
  for (const auto& args :
       {std::vector<std::string>{"--describe", "--broker-defaults"},
        std::vector<std::string>{"--describe", "--entity-type", "brokers", "--entity-default"}}) {
    EXPECT_EQ(read_config_request(Options::parse(config_options(), args).value()).value().name, "");
  }
  const std::vector<std::string> all = {"--describe", "--entity-type", "brokers"};
  EXPECT_EQ(read_config_request(Options::parse(config_options(), all).value()).value().name, std::nullopt);
}

TEST(ConfigRequest, RefusesWhatCannotBeMeant) {
  EXPECT_EQ(error_of({"--describe", "--topic", "t", "--broker", "1"}),
            "Only 'users' and 'clients' entity types may be specified together");
  EXPECT_EQ(error_of({"--alter", "--broker", "x", "--add-config", "a=1"}),
            "The entity name for brokers must be a valid integer broker id, but it is: x");
  EXPECT_EQ(error_of({"--alter", "--topic", "t", "--add-config", "a b=1"}),
            "Invalid character found for config key: a b");
  EXPECT_NE(error_of({"--describe", "--client-metrics", "m"}), "no error");
}

TEST(AdminCommand, Lists) {
  constexpr OptionSpec kLists[] = {{"ids", "N,N", ""}};
  const auto numbers = [&](const std::string& text) {
    return read_numbers(Options::parse(kLists, std::vector<std::string>{"--ids", text}).value(), "ids");
  };
  EXPECT_EQ(numbers("1, 2,,").value(), (std::vector<std::int32_t>{1, 2}));
  EXPECT_FALSE(numbers("1,b"));
  EXPECT_FALSE(numbers("99999999999"));
  EXPECT_TRUE(read_numbers(Options::parse(kLists, {}).value(), "ids").value().empty());
}

}  // namespace
}  // namespace penstock::cli::config_request_test
