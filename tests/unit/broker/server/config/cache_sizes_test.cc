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

}  // namespace
}  // namespace penstock::server::cache_sizes_test
