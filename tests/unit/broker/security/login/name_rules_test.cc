#include "broker/security/login/name_rules.h"

#include <gtest/gtest.h>

namespace penstock::security::name_rules_test {
namespace {

std::string name(const char* rules, const char* subject) {
  return NameRules::parse(rules).value().name_of(subject).value_or("none");
}

TEST(NameRules, TheFirstThatMatchesAllOfItCounts) {
  const char* rules = "RULE:^CN=(.*?),OU=apps$/$1/L, RULE:CN=(.*),O=(.*)/$1@$2/U ,DEFAULT";
  EXPECT_EQ(name(rules, "CN=Shop,OU=apps"), "shop");
  EXPECT_EQ(name(rules, "CN=a,O=b"), "A@B");
  EXPECT_EQ(name(rules, "L=x,CN=a,O=b"), "L=x,CN=a,O=b");
  EXPECT_EQ(name("RULE:CN=a/x/", "CN=ab"), "none");
}

TEST(NameRules, ReplacementsAreJavas) {
  EXPECT_EQ(name(R"(RULE:^CN=a\/(.*)$/$1\/$10$2\$1/)", "CN=a/b"), "b/b0$2$1");
  EXPECT_EQ(name("RULE:.*/x/", "CN=a"), "xx");
}

TEST(NameRules, MistakesAreRefused) {
  for (const char* rules :
       {"", "default", "RULE:a/b", "RULE:a/b/X", "RULE:(/b/", "RULE:(?=a)/b/", "DEFAULT DEFAULT"})
    EXPECT_FALSE(NameRules::parse(rules).has_value()) << rules;
}

}  // namespace
}  // namespace penstock::security::name_rules_test
