// Tests that the caches fit a container's memory.
#include "broker/server/config/cache_sizes.h"

#include <gtest/gtest.h>

namespace penstock::server::cache_sizes_test {
namespace {

TEST(CacheSizes, ShrinkWithTheMemoryUnlessTheyAreSet) {
  base::Properties properties = {{"penstock.remote.cache.bytes", "9"}};
  fit_caches_to_memory(64 << 20, properties);
  EXPECT_EQ(properties, (base::Properties{{"log.cleaner.dedupe.buffer.size", "8388608"},
                                          {"penstock.index.cache.bytes.max", "4194304"},
                                          {"penstock.remote.cache.bytes", "9"},
                                          {"penstock.tail.cache.bytes.max", "4194304"},
                                          {"penstock.transfer.memory.bytes", "8388608"}}));
}

TEST(CacheSizes, KeepTheirDefaultsFromOneGibibyte) {
  base::Properties properties;
  fit_caches_to_memory(1 << 30, properties);
  EXPECT_TRUE(properties.empty());
}

TEST(CacheSizes, FollowAChangedLimitUnlessTheyAreSet) {
  base::Properties properties = {{"penstock.remote.cache.bytes", "9"}};
  MemoryLimit limit;
  limit.set_at_start(64 << 20, properties);
  properties["log.cleaner.dedupe.buffer.size"] = "7";
  limit.set(1 << 30);
  EXPECT_EQ(limit.refit(properties), (base::Properties{{"log.cleaner.dedupe.buffer.size", "7"},
                                                       {"penstock.remote.cache.bytes", "9"}}));
  limit.set(32 << 20);
  EXPECT_EQ(limit.refit(properties).at("penstock.tail.cache.bytes.max"), "2097152");
}

}  // namespace
}  // namespace penstock::server::cache_sizes_test
