#include "cli/records/range_lookup.h"

#include <algorithm>
#include <chrono>

#include <fmt/format.h>

#include "cli/framework/interrupt.h"
#include "cli/records/last_records.h"
#include "cli/records/offset_lookup.h"

namespace penstock::cli {
namespace {

using OffsetRanges = std::vector<OffsetRange>;

base::Result<OffsetRanges> selected_partitions(rd_kafka_t* consumer, const ConsumeRequest& request) {
  constexpr int kAttemptsMax = 5;
  auto online = find_online_partitions(consumer, request.topic);
  for (int attempt = 1; !online && attempt < kAttemptsMax && !is_interrupted(); ++attempt)
    online = find_online_partitions(consumer, request.topic);
  TRY(online);
  OffsetRanges ranges;
  for (std::int32_t partition = 0; partition < std::ssize(*online); ++partition) {
    if (request.partition.value_or(partition) != partition) continue;
    if (!(*online)[static_cast<std::size_t>(partition)]) {
      return base::fail(base::Errc::kUnavailable,
                        fmt::format("Partition {}-{} has no leader", request.topic, partition));
    }
    ranges.push_back({partition});
  }
  if (!ranges.empty()) return ranges;
  return base::fail(base::Errc::kUnavailable, fmt::format("Partition {}-{} does not exist", request.topic,
                                                          request.partition.value_or(0)));
}

// Sets one bound of each range to the offset at the timestamp, but not beyond the range's end.
base::Result<> set_bounds(rd_kafka_t* consumer, const std::string& topic, std::int64_t timestamp,
                          std::int64_t OffsetRange::* bound, OffsetRanges& ranges) {
  const KafkaPartitions found(rd_kafka_topic_partition_list_new(static_cast<int>(ranges.size())));
  for (const OffsetRange& range : ranges)
    rd_kafka_topic_partition_list_add(found.get(), topic.c_str(), range.partition);
  TRY(find_offsets_at(consumer, timestamp, *found, kOffsetLookupTimeoutMs));
  for (OffsetRange& range : ranges) {
    const std::int64_t offset =
        rd_kafka_topic_partition_list_find(found.get(), topic.c_str(), range.partition)->offset;
    // Only a lookup by time may find no offset.
    if (offset < 0 && timestamp < 0) {
      return base::fail(base::Errc::kUnavailable,
                        fmt::format("Failed to list the offsets of {}-{}", topic, range.partition));
    }
    range.*bound = offset < 0 ? range.end : std::min(offset, range.end);
  }
  return {};
}

base::Result<> count_windows(TopicConsumer& consumer, const ConsumeRequest& request, LastRecords& last) {
  constexpr int kWaitMs = 200;
  auto progress = std::chrono::steady_clock::now();
  while (!consumer.is_at_end()) {
    if (is_interrupted()) return base::fail(base::Errc::kCancelled, "Interrupted");
    TRY_ASSIGN(const KafkaMessage message, consumer.poll(kWaitMs));
    const auto now = std::chrono::steady_clock::now();
    if (message) {
      last.add(message->partition, message->offset, rd_kafka_message_timestamp(message.get(), nullptr));
      progress = now;
    } else if (request.timeout_ms && now - progress >= std::chrono::milliseconds(*request.timeout_ms) &&
               !consumer.is_at_end()) {
      return base::fail(base::Errc::kTimedOut, "Timed out looking for the last records");
    }
  }
  return {};
}

}  // namespace

base::Result<> start_at_range(TopicConsumer& consumer, const ConsumeRequest& request) {
  const RecordRange& range = *request.range;
  rd_kafka_t* handle = consumer.handle();
  TRY_ASSIGN(OffsetRanges ranges, selected_partitions(handle, request));
  // The ends are read first, so that a record that arrives between two lookups is not skipped.
  TRY(set_bounds(handle, request.topic, RD_KAFKA_OFFSET_END, &OffsetRange::end, ranges));
  if (range.until_ms) TRY(set_bounds(handle, request.topic, *range.until_ms, &OffsetRange::end, ranges));
  TRY(set_bounds(handle, request.topic, range.since_ms.value_or(RD_KAFKA_OFFSET_BEGINNING),
                 &OffsetRange::start, ranges));
  for (OffsetRange& one : ranges) {
    one.start =
        request.start_offset == RD_KAFKA_OFFSET_END ? one.end : std::max(one.start, request.start_offset);
  }
  if (range.last_count) {
    LastRecords last(ranges, *range.last_count);
    for (auto windows = last.next_windows(); !windows.empty(); windows = last.next_windows()) {
      TRY(consumer.assign(windows));
      TRY(count_windows(consumer, request, last));
    }
    ranges = last.take_result();
  }
  if (!range.exits_at_end) {
    for (OffsetRange& one : ranges) one.end = OffsetRange::kNoEnd;
  }
  return consumer.assign(ranges);
}

}  // namespace penstock::cli
