#include "broker/security/client_quotas.h"

#include <gtest/gtest.h>

namespace penstock::security::client_quotas_test {
namespace {

using base::seconds;
const std::optional<QuotaName> kAny(std::in_place);

struct ClientQuotasTest : ::testing::Test {
  void set(const QuotaEntity& entity, Rate rate, double value) {
    table.set(entity, std::string(quota_name(rate)), value);
    quotas.use(std::make_shared<QuotaTable>(table));
  }
  auto produce(const std::string& user, const std::string& id, double bytes) {
    return quotas.take(Rate::kProduce, {"User:" + user, id}, bytes, now);
  }

  QuotaConfig config;
  ClientQuotas quotas{config};
  QuotaTable table;
  base::MonoTime now{seconds(1000)};
};

TEST_F(ClientQuotasTest, TenSecondsAtOnceAndThenTheRate) {
  set({.user = "a"}, Rate::kProduce, 100);
  EXPECT_EQ(produce("a", "x", 1000), seconds(0));
  EXPECT_EQ(produce("a", "y", 200), seconds(2));
  EXPECT_EQ(produce("b", "x", 1e9), std::nullopt);
  now += seconds(2);
  EXPECT_EQ(produce("a", "x", 100), seconds(1));
  set({.user = "a"}, Rate::kProduce, 1000);
  EXPECT_EQ(produce("a", "x", 100), seconds(0));
  EXPECT_EQ(quotas.throttled(now).at(0).owner.user, "a");
  EXPECT_TRUE(quotas.throttled(now + seconds(60)).empty());
}

TEST_F(ClientQuotasTest, EndlessNamesShareABucketAndAreForgotten) {
  set({.client_id = kAny}, Rate::kProduce, 100);
  for (std::size_t i = 0; i <= ClientQuotas::kBucketsMax; ++i)
    ASSERT_EQ(produce("a", std::to_string(i), 1000), seconds(0));
  EXPECT_EQ(produce("a", "one more", 1000), seconds(10));
  now += seconds(60);
  for (const char* id : {"x", "y"}) EXPECT_EQ(produce("a", id, 1000), seconds(0));
}

TEST_F(ClientQuotasTest, AConsumerInDebtGetsNothing) {
  set({.user = kAny}, Rate::kFetch, 100);
  EXPECT_EQ(quotas.fetch_bytes_max({"User:a"}, now), 1000);
  quotas.take(Rate::kFetch, {"User:a"}, 1500, now);
  EXPECT_EQ(quotas.fetch_bytes_max({"User:a"}, now + seconds(4)), 0);
  EXPECT_EQ(quotas.fetch_bytes_max({"User:a"}, now + seconds(5)), 100);
}

TEST_F(ClientQuotasTest, TooMuchTimeCostsOneWindowAtMost) {
  set({.user = kAny}, Rate::kTime, 1);
  EXPECT_EQ(quotas.take(Rate::kTime, {"User:a"}, 1e6, now), seconds(1));
  EXPECT_EQ(quotas.take(Rate::kTime, {"User:a"}, 0, now + seconds(10)), seconds(0));
}

TEST_F(ClientQuotasTest, ConnectionsByNumberAndByRate) {
  ASSERT_TRUE(config.load({{"max.connections.per.ip", "1"},
                           {"max.connections.per.ip.overrides", "[0::2]:0"},
                           {"max.connection.creation.rate", "1"}}));
  ConnectionQuotas connections(config, quotas);
  ASSERT_TRUE(connections.load());
  auto held = connections.enter("::1", now).value();
  EXPECT_FALSE(connections.enter("::1", now));
  EXPECT_FALSE(connections.enter("::2", now));
  held.reset();
  set({.ip = "0:0:0:0:0:0:0:1"}, Rate::kConnections, 1);
  for (int i = 0; i < 20; ++i) EXPECT_EQ(connections.enter("::1", now).has_value(), i < 10);
  EXPECT_TRUE(connections.enter("::1", now + seconds(1)));
  EXPECT_EQ(connections.pause(now), seconds(0));
  EXPECT_EQ(connections.pause(now), seconds(1));
}

TEST_F(ClientQuotasTest, DebtEndsWithTheQuotaWindowsAfterAnOverload) {
  for (const Rate rate : {Rate::kProduce, Rate::kFetch, Rate::kTime}) {
    set({.user = kAny}, rate, 100);
    for (const int factor : {2, 10}) {
      // The client avoids its waits by reconnecting.
      for (int i = 0; i < 600; ++i, now += seconds(1)) {
        ASSERT_LE(quotas.take(rate, {"User:a"}, 100 * factor, now), seconds(11 * factor));
        ASSERT_EQ(quotas.take(rate, {"User:b"}, 100, now), seconds(0));
      }
      EXPECT_GT(quotas.take(rate, {"User:a"}, 0, now), seconds(0));
      now += seconds(11);
      EXPECT_EQ(quotas.take(rate, {"User:a"}, 0, now), seconds(0));
    }
  }
}

TEST_F(ClientQuotasTest, AClientThatWaitsGetsItsRate) {
  set({.user = kAny}, Rate::kProduce, 100);
  for (const int factor : {2, 10, 100}) {
    const base::MonoTime start = now;
    for (int i = 0; i < 100; ++i) now += produce(std::to_string(factor), "x", 100 * factor).value();
    EXPECT_EQ(now - start, seconds(100 * factor - 10));
  }
}

TEST_F(ClientQuotasTest, RejectedConnectionsDoNotLowerTheRate) {
  set({.ip = kAny}, Rate::kConnections, 10);
  for (const int factor : {2, 10}) {
    now += seconds(10);
    int accepted = 0;
    for (int second = 0; second < 60; ++second) {
      now += seconds(1);
      for (int i = 0; i < 10 * factor; ++i)
        accepted += quotas.take(Rate::kConnections, {.id = "::1"}, 1, now) == seconds(0) ? 1 : 0;
      ASSERT_EQ(quotas.take(Rate::kConnections, {.id = "::2"}, 1, now), seconds(0));
    }
    EXPECT_EQ(accepted, 100 + 59 * 10);
  }
}

TEST_F(ClientQuotasTest, AnOverloadOfClientIdsSparesAClientThatHasABucket) {
  set({.client_id = kAny}, Rate::kProduce, 100);
  for (const std::size_t factor : {2U, 10U}) {
    EXPECT_EQ(produce("a", "steady", 100), seconds(0));
    std::size_t unthrottled = 0;
    for (std::size_t i = 0; i < factor * ClientQuotas::kBucketsMax; ++i)
      unthrottled += produce("a", std::to_string(i), 1000) == seconds(0) ? 1 : 0;
    EXPECT_EQ(unthrottled, ClientQuotas::kBucketsMax);
    EXPECT_EQ(produce("a", "late", 100), seconds(11));
    EXPECT_EQ(produce("a", "steady", 100), seconds(0));
    now += seconds(11);
    for (const char* id : {"x", "y"}) EXPECT_EQ(produce("a", id, 1000), seconds(0));
    quotas.use(std::make_shared<QuotaTable>());  // The next round starts without buckets.
    quotas.use(std::make_shared<QuotaTable>(table));
  }
}

}  // namespace
}  // namespace penstock::security::client_quotas_test
