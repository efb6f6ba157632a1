// The options of `penstock consume` that select a part of a topic: --last, --since, --until and
// --exit-at-end.
//
// Threads: values.
#pragma once

#include <cstdint>
#include <optional>

#include "base/error.h"
#include "cli/framework/options.h"

namespace penstock::cli {

inline constexpr std::int64_t kLastRecordsMax = 1'000'000;

struct RecordRange {
  std::optional<std::int64_t> last_count;
  std::optional<std::int64_t> since_ms, until_ms;
  bool exits_at_end = false;
  // read_record_range() leaves the rest to its caller.
  std::optional<std::int32_t> partition{};
  std::optional<std::int64_t> start_offset{};
  bool starts_at_end = false;
  bool waits_for_topic = false;  // A missing topic or broker is no error.
};

// These are the offsets to read in one partition. `end` is not included.
struct OffsetRange {
  static constexpr std::int64_t kNoEnd = INT64_MAX;

  std::int32_t partition = 0;
  std::int64_t start = 0;
  std::int64_t end = kNoEnd;
};

// Returns nothing if none of the options is set. ERRORS: kInvalidArgument.
base::Result<std::optional<RecordRange>> read_record_range(const Options& options, std::int64_t now_ms);

}  // namespace penstock::cli
