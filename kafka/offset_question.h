// How a leader of ours is asked for the time at an offset: by ListOffsets, with a timestamp far below Kafka's
// special ones (docs/adr/0016-lag.md).
//
// Threads: pure functions.
#pragma once

#include <cstdint>
#include <optional>

#include "kafka/ids.h"

namespace penstock::kafka {

inline constexpr std::int64_t kAskedOffsetsEnd = std::int64_t{1} << 62;
// The replica id of who asks and is no broker: Kafka's for debugging.
inline constexpr std::int32_t kAskingTool = -2;
// In one request; each may read from the disk.
inline constexpr std::size_t kOffsetQuestionsMax = 1'000;

// REQUIRES: 0 <= offset < kAskedOffsetsEnd.
constexpr std::int64_t question_of(Offset offset) { return INT64_MIN + offset.value(); }
constexpr std::optional<Offset> offset_in_question(std::int64_t timestamp) {
  if (timestamp >= INT64_MIN + kAskedOffsetsEnd) return std::nullopt;
  return Offset(timestamp - INT64_MIN);
}

}  // namespace penstock::kafka
