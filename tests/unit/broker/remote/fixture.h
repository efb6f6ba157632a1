// Builds the inputs of the tiering decisions. Unless a test says otherwise, every record has one byte.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "broker/remote/local_log.h"
#include "broker/remote/partition_segments.h"

namespace penstock::remote::fixture {

inline const TopicIdPartition kOrders{"orders", {7, 11}, kafka::PartitionId(3)};
inline constexpr kafka::NodeId kBroker{1};
inline constexpr std::int64_t kNowMs = 1'700'000'000'000;

// Each pair is a leader epoch and its start offset.
using Epochs = std::initializer_list<std::pair<int, std::int64_t>>;

inline base::Uuid id_of(std::uint64_t number) { return {1, number}; }

inline SegmentMetadata segment_of(std::uint64_t id, std::int64_t start, std::int64_t end,
                                  Epochs epochs = {}) {
  SegmentMetadata segment{.partition = kOrders,
                          .id = id_of(id),
                          .start = Offset(start),
                          .end = Offset(end),
                          .broker = kBroker,
                          .max_timestamp_ms = kNowMs,
                          .event_timestamp_ms = kNowMs,
                          .size_bytes = static_cast<std::int32_t>(end - start)};
  for (const auto& [epoch, offset] : epochs) segment.epochs.push_back({LeaderEpoch(epoch), Offset(offset)});
  if (segment.epochs.empty()) segment.epochs = {{LeaderEpoch(0), Offset(start)}};
  return segment;
}

inline bool move_to(PartitionSegments& segments, const SegmentMetadata& segment, SegmentState state) {
  return segments.update(update_of(segment, state, kBroker, kNowMs));
}

inline void add_finished(PartitionSegments& segments, const SegmentMetadata& segment) {
  EXPECT_TRUE(segments.add(segment));
  EXPECT_TRUE(move_to(segments, segment, SegmentState::kCopyFinished));
}

// `bounds` are the starts of the local segments, followed by the log end. The first epoch starts the log.
inline LocalLog log_of(const std::vector<std::int64_t>& bounds, Epochs epochs = {{0, 0}}) {
  const Offset end(bounds.back());
  LocalLog log{.lineage = {.log_start = Offset(epochs.begin()->second),
                           .local_start = Offset(std::max(bounds.front(), epochs.begin()->second)),
                           .log_end = end},
               .high_watermark = end,
               .last_stable = end,
               .committed_bytes = bounds.back() - bounds.front()};
  for (const auto& [epoch, offset] : epochs) log.lineage.epochs.assign(LeaderEpoch(epoch), Offset(offset));
  for (std::size_t i = 0; i + 1 < bounds.size(); ++i)
    log.segments.push_back({Offset(bounds[i]), Offset(bounds[i + 1]), bounds[i + 1] - bounds[i], kNowMs});
  return log;
}

inline void raise_log_start(Lineage& lineage, Offset start) {
  lineage.log_start = start;
  lineage.epochs.truncate_from_start(start);
}

}  // namespace penstock::remote::fixture
