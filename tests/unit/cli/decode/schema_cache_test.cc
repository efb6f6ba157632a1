#include "cli/decode/schema_cache.h"

#include <gtest/gtest.h>

namespace penstock::decode::schema_cache_test {
namespace {

TEST(SchemaCache, FailuresAreBoundedExpireAndEvictNoSchema) {
  base::ManualClock clock;
  SchemaCache cache(clock);
  ASSERT_TRUE(cache.add({1}, SchemaSource{SchemaType::kJson, {{"", "{}"}}}));
  for (int id = 2; id <= 1002; ++id) EXPECT_FALSE(cache.add({id}, base::fail(base::Errc::kNotFound, "404")));
  EXPECT_EQ(cache.find({2}).value().error().code(), base::Errc::kLimitExceeded);
  EXPECT_EQ(cache.find({3}).value().error().code(), base::Errc::kNotFound);
  clock.advance(SchemaCache::kFailureLifetime);
  EXPECT_FALSE(cache.find({3}).has_value());
  EXPECT_TRUE(cache.find({1}).has_value());
}

TEST(SchemaCache, FalseIdsUseUpOnlyTheLookupsOfSimilarIds) {
  base::ManualClock clock;
  SchemaCache cache(clock);
  ASSERT_TRUE(cache.add({100'001}, SchemaSource{SchemaType::kJson, {{"", "{}"}}}));
  int lookups = 0;
  for (int id = 200'000; id < 201'000; ++id) {
    if (cache.find({id})) continue;
    ++lookups;
    EXPECT_FALSE(cache.add({id}, base::fail(base::Errc::kNotFound, "404")));
  }
  EXPECT_EQ(lookups, SchemaCache::kSimilarFailuresMax);
  for (const SchemaId& id : {SchemaId{7}, SchemaId{100'002}, SchemaId{.guid = "g"}})
    EXPECT_FALSE(cache.find(id).has_value()) << id.text();
  clock.advance(SchemaCache::kFailureLifetime);
  EXPECT_FALSE(cache.find({200'999}).has_value());
}

TEST(SchemaCache, EvictsTheLeastRecentlyUsedSchema) {
  const base::ManualClock clock;
  SchemaCache cache(clock);
  const SchemaSource large{SchemaType::kJson, {{"", std::string(kSchemaBytesMax, ' ')}}};
  for (int id = 1; id <= 5; ++id) {
    ASSERT_TRUE(cache.add({id}, large));
    EXPECT_TRUE(cache.find({1}).has_value());
  }
  EXPECT_FALSE(cache.find({2}).has_value());
}

}  // namespace
}  // namespace penstock::decode::schema_cache_test
