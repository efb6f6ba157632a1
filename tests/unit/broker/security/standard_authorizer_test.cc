// What tests/conformance/authorizer cannot ask of Kafka.
#include "broker/security/standard_authorizer.h"

#include <gtest/gtest.h>

#include "broker/security/decision_log.h"

namespace penstock::security::standard_authorizer_test {

namespace {

Acl reading(std::string name, std::string host = "*", Permission permission = Permission::kAllow) {
  return {ResourceKind::kGroup, std::move(name),  Pattern::kLiteral, "User:a",
          std::move(host),      Operation::kRead, permission};
}
Access read(std::string_view name, std::string_view host = "::1", std::string_view principal = "User:a") {
  return {principal, host, Operation::kRead, ResourceKind::kGroup, name};
}
auto make(base::Properties properties, AclSource acls = {}) {
  properties.emplace("authorizer.class.name", kStandardAuthorizer);
  AuthorizerConfig config;
  EXPECT_TRUE(config.load(properties));
  return make_authorizer(config, std::move(acls));
}

TEST(StandardAuthorizer, ServesOnlySuperUsersUntilTheAclsAreLoaded) {
  std::shared_ptr<AclTable> table;
  const auto authorizer =
      make({{"super.users", "User:x ; User:CN=b, O=c ;"}, {"allow.everyone.if.no.acl.found", "true"}}, [&] {
        return table;
      }).value();
  EXPECT_FALSE(authorizer->authorize(read("g")));
  EXPECT_TRUE(authorizer->authorize(read("g", "::1", "User:CN=b, O=c")));
  table = std::make_shared<AclTable>();
  EXPECT_TRUE(authorizer->authorize(read("g")));
}

TEST(StandardAuthorizer, RefusesOnlyAnAuthorizerThatItDoesNotHave) {
  EXPECT_FALSE(make({{"authorizer.class.name", "com.example.Authorizer"}}));
  EXPECT_TRUE(make({{"super.users", "admin"}}));
  EXPECT_TRUE(make({{"authorizer.class.name", ""}, {"allow.everyone.if.no.acl.found", "false"}}));
  EXPECT_TRUE(make({{"authorizer.class.name", ""}, {"allow.everyone.if.no.acl.found", "true"}}));
}

TEST(AclTable, NoSpellingGetsAroundADenial) {
  AclTable table;
  table.add({1, 1}, reading("*", "0:0:0:0:0:0:0:1", Permission::kDeny));
  EXPECT_NE(table.judge(read("*g", "::1")).denial, nullptr);
  EXPECT_NE(table.judge(read("", "::1%lo")).denial, nullptr);
  EXPECT_EQ(table.judge(read("g", "::2")).denial, nullptr);
}

TEST(AclTable, LooksAtFewOfManyAndLeavesItsCopiesAlone) {
  AclTable table;
  for (std::uint64_t i = 0; i < 100'000; ++i) table.add({1, i}, reading(std::to_string(i)));
  const AclTable before = table;
  table.remove({1, 7});
  EXPECT_FALSE(table.judge(read("7")).has_acls);
  EXPECT_EQ(before.find({ResourceKind::kGroup, "7", Pattern::kLiteral}, [](const auto&) {}), 1U);
  // With a look at each ACL this would not end in time.
  for (int i = 0; i < 100'000; ++i) ASSERT_TRUE(before.judge(read(std::to_string(i))).is_granted);
}

TEST(DecisionLog, TellsEachOnceInAWhileAndFewOfAFlood) {
  DecisionLog log;
  base::MonoTime now{};
  EXPECT_TRUE(log.admit(read("g"), now));
  EXPECT_FALSE(log.admit(read("g"), now + base::seconds(9)));
  now += DecisionLog::kPause;
  EXPECT_TRUE(log.admit(read("g"), now));
  std::size_t told = 1;
  for (int i = 0; i < 10'000; ++i) told += log.admit(read(std::to_string(i)), now);
  EXPECT_EQ(told, DecisionLog::kPlaces);
}

TEST(DecisionLog, ANameEndsNeitherItsLineNorItsQuotes) {
  EXPECT_TRUE(describe_refusal(read("g';id\n")).ends_with("group 'g?;id?'"));
  EXPECT_LT(describe_refusal(read(std::string(30'000, 'g'))).size(), 400U);
}

TEST(DecisionLog, SuggestsOnlyAnAclForExactlyTheRequestedName) {
  EXPECT_EQ(describe_remedy(read("g;id"), nullptr),
            "--add --allow-principal 'User:a' --operation Read --group 'g;id'");
  for (const char* name : {"*", "g';id\n"}) EXPECT_EQ(describe_remedy(read(name), nullptr), "") << name;
}

}  // namespace

}  // namespace penstock::security::standard_authorizer_test
