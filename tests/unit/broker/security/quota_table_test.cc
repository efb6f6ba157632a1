#include "broker/security/quota_table.h"

#include <gtest/gtest.h>

namespace penstock::security::quota_table_test {

namespace {

TEST(QuotaTable, TheClosestCountsAndOfADefaultEachHasItsOwn) {
  const std::optional<QuotaName> a(std::in_place, "a");
  const std::optional<QuotaName> c(std::in_place, "c");
  const std::optional<QuotaName> each(std::in_place);
  const std::optional<QuotaName> none;
  QuotaTable table;
  table.set({a, c}, "another", 1);
  EXPECT_FALSE(find_quota(table, "key", "User:a", "c"));
  double rate = 0;
  for (const QuotaEntity& entity : std::vector<QuotaEntity>{
           {none, each}, {none, c}, {each, none}, {each, each}, {each, c}, {a, none}, {a, each}, {a, c}}) {
    table.set(entity, "key", ++rate);
    const Quota quota = find_quota(table, "key", "User:a", "c").value();
    EXPECT_EQ(quota.rate, rate);
    EXPECT_EQ(quota.account, (QuotaEntity{entity.user ? a : none, entity.client_id ? c : none}));
  }
}

TEST(QuotaTable, ACopyKeepsItsValues) {
  const QuotaEntity user{.user = "a"};
  const QuotaEntity address{.ip = "10.0.0.1"};
  QuotaTable table;
  table.set(user, "key", 1);
  table.set(address, "key", 2);
  const QuotaTable copy = table;
  table.set(user, "key", 3);
  table.erase(address, "key");
  EXPECT_EQ(copy.find(user, "key"), 1);
  EXPECT_EQ(copy.find(address, "key"), 2);
  EXPECT_EQ(table.entries().size(), 1U);
  table.erase(user, "key");
  EXPECT_TRUE(table.empty());
}

}  // namespace

}  // namespace penstock::security::quota_table_test
