// A segment in an unsupported message format has no known age, and does not hide the rest of its log.
#include "broker/remote/log_inspection.h"

#include <gtest/gtest.h>

#include "broker/storage/producer_state.h"
#include "tests/support/sim_disk.h"
#include "tests/unit/broker/storage/batches.h"
#include "tests/unit/broker/storage/legacy_messages.h"

namespace penstock::remote::log_inspection_test {
namespace {

TEST(LogInspection, ALegacySegmentHasNoKnownAge) {
  penstock::testing::SimDisk disk;
  storage::LogOptions options;
  options.disk = &disk;
  options.directory = "/data/orders-0";
  options.is_clean = true;
  options.recovery_point = kafka::Offset{1};
  ASSERT_TRUE(disk.create_directories(options.directory));
  ASSERT_TRUE(base::write_file_atomically(disk, options.directory + "/00000000000000000000.log",
                                          storage::legacy_message(1, 0)));
  ASSERT_TRUE(base::write_file_atomically(disk, options.directory + "/00000000000000000001.log",
                                          storage::batch({.base_offset = 1})));
  ASSERT_TRUE(base::write_file_atomically(disk, options.directory + "/00000000000000000001.snapshot",
                                          storage::ProducerState(1).encode_snapshot()));
  const auto log = storage::Log::open(std::move(options));
  ASSERT_TRUE(log) << log.error().what();
  const auto local = inspect_log((*log)->view(), lineage_of(**log), 0);
  ASSERT_TRUE(local) << local.error().what();
  EXPECT_FALSE(local->segments.front().newest_ms);
}

}  // namespace
}  // namespace penstock::remote::log_inspection_test
