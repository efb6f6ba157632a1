#include "cli/records/last_records.h"

#include <algorithm>

namespace penstock::cli {

LastRecords::LastRecords(const std::vector<OffsetRange>& ranges, std::int64_t count)
    : count_(static_cast<std::size_t>(count)) {
  // Each round costs a fetch, so the first windows have room for some markers and uneven partitions.
  const std::int64_t window_size = count / std::max<std::int64_t>(std::ssize(ranges), 1) + 16;
  for (const OffsetRange& range : ranges) lanes_[range.partition] = {range, range.end, window_size};
}

void LastRecords::add(std::int32_t partition, std::int64_t offset, std::int64_t timestamp) {
  std::deque<Position>& window = lanes_.at(partition).window;
  window.push_back({timestamp, offset, partition});
  if (window.size() > count_ + 1) window.pop_front();
}

void LastRecords::rank_window(Lane& lane) {
  for (; !lane.window.empty(); lane.window.pop_back()) {
    Position position = lane.window.back();
    // A record never outranks a later one of its partition.
    position.timestamp = lane.oldest_timestamp = std::min(lane.oldest_timestamp, position.timestamp);
    newest_.push(position);
    if (newest_.size() <= count_) continue;
    lanes_.at(newest_.top().partition).is_outranked = true;
    newest_.pop();
  }
}

std::vector<OffsetRange> LastRecords::next_windows() {
  for (auto& [partition, lane] : lanes_) rank_window(lane);
  std::vector<OffsetRange> windows;
  for (auto& [partition, lane] : lanes_) {
    if (lane.is_outranked || lane.unread_end <= lane.range.start) continue;
    const std::int64_t size = std::min(lane.window_size, lane.unread_end - lane.range.start);
    windows.push_back({partition, lane.unread_end - size, lane.unread_end});
    lane.unread_end -= size;
    lane.window_size = std::min(size, INT64_MAX / 4) * 4;
  }
  return windows;
}

std::vector<OffsetRange> LastRecords::take_result() {
  for (auto& [partition, lane] : lanes_) lane.range.start = lane.range.end;
  for (; !newest_.empty(); newest_.pop()) {
    std::int64_t& start = lanes_.at(newest_.top().partition).range.start;
    start = std::min(start, newest_.top().offset);
  }
  std::vector<OffsetRange> ranges;
  ranges.reserve(lanes_.size());
  for (const auto& [partition, lane] : lanes_) ranges.push_back(lane.range);
  return ranges;
}

}  // namespace penstock::cli
