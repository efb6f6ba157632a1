#include "cli/records/last_records.h"

#include <gtest/gtest.h>

namespace penstock::cli::last_records_test {
namespace {

// Each partition maps the offsets that have records to their timestamps.
std::vector<std::int64_t> starts_of(const std::vector<std::map<std::int64_t, std::int64_t>>& logs,
                                    int count) {
  std::vector<OffsetRange> ranges;
  ranges.reserve(logs.size());
  for (int partition = 0; partition < std::ssize(logs); ++partition)
    ranges.push_back({partition, 0, 1'000'000});
  LastRecords last(ranges, count);
  for (auto windows = last.next_windows(); !windows.empty(); windows = last.next_windows()) {
    for (const OffsetRange& window : windows) {
      for (const auto& [offset, timestamp] : logs[static_cast<std::size_t>(window.partition)]) {
        if (offset >= window.start && offset < window.end) last.add(window.partition, offset, timestamp);
      }
    }
  }
  std::vector<std::int64_t> starts;
  for (const OffsetRange& range : last.take_result()) starts.push_back(range.start);
  return starts;
}

TEST(LastRecords, CountsRecordsAcrossGaps) {
  EXPECT_EQ(starts_of({{{1, 10}, {5, 40}, {900, 50}}, {{999'998, 20}, {999'999, 30}}, {}}, 3),
            (std::vector<std::int64_t>{5, 999'999, 1'000'000}));
}

TEST(LastRecords, TakesAnUnbrokenRunWhenTimestampsAreOutOfOrder) {
  EXPECT_EQ(starts_of({{{1, 99}, {2, 10}}, {{1, 20}, {2, 20}}}, 3), (std::vector<std::int64_t>{2, 1}));
}

}  // namespace
}  // namespace penstock::cli::last_records_test
