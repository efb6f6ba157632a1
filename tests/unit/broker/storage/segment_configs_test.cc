// What a topic's configs say of when segments begin, and what room they take.
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <set>

#include "broker/storage/log.h"
#include "tests/support/sim_disk.h"
#include "tests/support/temp_dir.h"
#include "tests/unit/broker/storage/batches.h"

namespace penstock::storage::segment_configs_test {
namespace {

constexpr std::int64_t kSegmentMs = 1000;

// How old the first record of each segment was when the next one began.
std::vector<std::int64_t> ages_at_rolls(const std::string& directory, std::uint64_t seed) {
  testing::SimDisk disk;
  LogOptions options;
  options.disk = &disk;
  options.directory = directory;
  options.config.segment_ms = kSegmentMs;
  options.config.segment_jitter_ms = kSegmentMs / 2;
  options.config.jitter_seed = seed;
  const auto log = Log::open(options).value();
  std::vector<std::int64_t> ages;
  std::int64_t begun = 1;
  for (std::int64_t now = 1; ages.size() < 20; ++now) {
    if (!append(*log, batch({.timestamp = now, .value_bytes = 1})).has_rolled) continue;
    ages.push_back(now - begun);
    begun = now;
  }
  return ages;
}

TEST(SegmentConfigs, JitterIsAnotherForEachSegmentAndLog) {
  const auto ages = ages_at_rolls("/data/orders-3", 1);
  for (const std::int64_t age : ages) {
    EXPECT_GT(age, kSegmentMs / 2);
    EXPECT_LE(age, kSegmentMs + 1);
  }
  EXPECT_GT(std::set(ages.begin(), ages.end()).size(), 10U);
  EXPECT_EQ(ages_at_rolls("/data/orders-3", 1), ages);
  EXPECT_NE(ages_at_rolls("/data/orders-3", 2), ages);
  EXPECT_NE(ages_at_rolls("/data/orders-4", 1), ages);
}

TEST(SegmentConfigs, PreallocateTakesTheWholeSegmentsRoomAtOnce) {
  constexpr std::int64_t kSegmentBytes = 8 << 20;
  penstock::testing::TempDir directory;
  base::PosixDisk disk;
  for (const bool is_preallocated : {false, true}) {
    LogOptions options;
    options.disk = &disk;
    options.directory = directory.path() + (is_preallocated ? "/reserved-0" : "/plain-0");
    options.config.segment_bytes = kSegmentBytes;
    options.config.is_preallocated = is_preallocated;
    const auto log = Log::open(options).value();
    append(*log, batch({}));
    ASSERT_TRUE(log->run_jobs());
    struct stat info{};
    ASSERT_EQ(::stat((options.directory + "/00000000000000000000.log").c_str(), &info), 0);
    EXPECT_EQ(info.st_size, log->size_bytes());
    EXPECT_EQ(info.st_blocks * 512 >= kSegmentBytes, is_preallocated);
  }
}

}  // namespace
}  // namespace penstock::storage::segment_configs_test
