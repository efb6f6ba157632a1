#include "broker/metadata/unserved_configs.h"

#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

namespace penstock::metadata::unserved_configs_test {
namespace {

TEST(UnservedConfigs, WhatAsksForProtectionIsRefusedWithWhatIsLost) {
  const std::vector<std::pair<std::string, std::string>> configs = {
      {"ssl.engine.factory.class", "com.example.Engine"},
      {"sasl.oauthbearer.jwt.validator.class", "com.example.Validator"},
      {"listener.name.external.max.connections", "100"},
      {"create.topic.policy.class.name", "com.example.Policy"}};
  for (const auto& [name, value] : configs) {
    const auto checked = check_unserved(name, value);
    ASSERT_FALSE(checked) << name;
    EXPECT_EQ(checked.error().code(), base::Errc::kUnsupported);
    EXPECT_TRUE(checked.error().what().starts_with("config " + name + ": ")) << checked.error().what();
  }
  EXPECT_EQ(
      check_unserved("transaction.two.phase.commit.enable", "true").error().what(),
      "config transaction.two.phase.commit.enable: is not supported: two-phase commit is not implemented, "
      "so every transaction is subject to its timeout");
}

TEST(UnservedConfigs, WhatAsksForNothingMayBeThere) {
  const std::vector<std::pair<std::string, std::string>> configs = {
      {"create.topic.policy.class.name", ""},
      {"ssl.protocol", "TLSv1.3"},
      {"num.io.threads", "8"},
      {"delegation.token.secret.key", "..."},
      {"transaction.two.phase.commit.enable", "FALSE "},
      {"listener.name.external.num.network.threads", "2"},
      {"transaction.two.phase.commit.enable", "false"}};
  for (const auto& [name, value] : configs) {
    EXPECT_EQ(check_unserved(name, value), Unserved::kWithoutEffect) << name;
  }
  EXPECT_EQ(check_unserved("log.retenton.hours", "168"), Unserved::kUnknown);
}

}  // namespace
}  // namespace penstock::metadata::unserved_configs_test
