#include "broker/security/quota_table.h"

#include <gtest/gtest.h>

namespace penstock::security::quota_table_test {

namespace {

TEST(QuotaTable, TheClosestCountsAndOfADefaultEachHasItsOwn) {
  const std::optional<QuotaName> a(std::in_place, "a");
  const std::optional<QuotaName> c(std::in_place, "c");
  const std::optional<QuotaName> each(std::in_place);
  const std::optional<QuotaName> none;
  QuotaTable table{{{a, c}, {{"another", 1}}}};
  EXPECT_FALSE(find_quota(table, "key", "User:a", "c"));
  double rate = 0;
  for (const QuotaEntity& entity : std::vector<QuotaEntity>{
           {none, each}, {none, c}, {each, none}, {each, each}, {each, c}, {a, none}, {a, each}, {a, c}}) {
    table[entity]["key"] = ++rate;
    const Quota quota = find_quota(table, "key", "User:a", "c").value();
    EXPECT_EQ(quota.rate, rate);
    EXPECT_EQ(quota.account, (QuotaEntity{entity.user ? a : none, entity.client_id ? c : none}));
  }
}

}  // namespace

}  // namespace penstock::security::quota_table_test
