#include "broker/remote/remote_log.h"

#include <algorithm>
#include <span>
#include <tuple>

#include <fmt/format.h>

namespace penstock::remote {

namespace {

struct EpochRun {
  LeaderEpoch epoch;
  Offset end;
};

// Returns the epoch of `offset` and where it ends. REQUIRES: the first epoch starts at or before `offset`.
EpochRun run_at(std::span<const EpochStart> epochs, Offset offset) {
  const auto next = std::ranges::upper_bound(epochs, offset, {}, &EpochStart::start);
  return {std::prev(next)->epoch, next == epochs.end() ? Offset{INT64_MAX} : next->start};
}

}  // namespace

std::optional<SegmentRange> RemoteLog::agreed_range(const SegmentMetadata& segment) const {
  const std::vector<EpochStart>& ours = lineage_.epochs.entries();
  if (ours.empty() || segment.epochs.empty()) return std::nullopt;
  const Offset from =
      std::max({segment.start, segment.epochs.front().start, ours.front().start, lineage_.log_start});
  const Offset limit = std::min(segment.end, lineage_.log_end);
  Offset end = from;
  while (end < limit) {
    const EpochRun in_segment = run_at(segment.epochs, end);
    const EpochRun in_log = run_at(ours, end);
    if (in_segment.epoch != in_log.epoch) break;
    end = std::min({in_segment.end, in_log.end, limit});
  }
  if (end == from) return std::nullopt;
  return SegmentRange{&segment, from, end};
}

// The first candidate normally matches. The search goes further only among overlapping or missing segments.
std::optional<SegmentRange> RemoteLog::range_at(Offset offset) const {
  if (offset < lineage_.log_start || offset >= lineage_.log_end) return std::nullopt;
  const PartitionSegments::Finished& finished = segments_.finished();
  for (auto at = finished.lower_bound({offset + 1, {}}); at != finished.end(); ++at) {
    if (at->second->start > offset) continue;
    const auto range = agreed_range(*at->second);
    if (range && range->from <= offset && offset < range->end)
      return SegmentRange{range->segment, offset, range->end};
  }
  return std::nullopt;
}

base::Result<SegmentRange> RemoteLog::find(Offset offset) const {
  if (const auto range = range_at(offset)) return *range;
  return base::fail(base::Errc::kNotFound,
                    fmt::format("no remote segment holds offset {} with leader epoch {}", offset,
                                lineage_.epochs.epoch_at(offset).value_or(kafka::kNoLeaderEpoch)));
}

base::Result<std::optional<SegmentRange>> RemoteLog::find_by_time(std::int64_t timestamp_ms,
                                                                  Offset from) const {
  for (Offset at = std::max(from, lineage_.log_start); at < lineage_.local_start;) {
    TRY_ASSIGN(const SegmentRange range, find(at));
    if (range.segment->max_timestamp_ms >= timestamp_ms) return range;
    at = range.end;
  }
  return std::nullopt;
}

std::vector<SegmentRange> RemoteLog::remote_only() const {
  std::vector<SegmentRange> agreed;
  for (const auto& [key, segment] : segments_.finished()) {
    const auto range = agreed_range(*segment);
    if (range && range->from < lineage_.local_start) agreed.push_back(*range);
  }
  // Among ranges with the same start, the longest comes first. The id makes the order total.
  std::ranges::sort(agreed, {}, [](const SegmentRange& range) {
    return std::tuple(range.from, -range.end.value(), range.segment->id);
  });
  std::vector<SegmentRange> ranges;
  Offset covered = lineage_.log_start;
  for (const SegmentRange& range : agreed) {
    const Offset end = std::min(range.end, lineage_.local_start);
    if (end <= covered) continue;
    ranges.push_back({range.segment, std::max(range.from, covered), end});
    covered = end;
  }
  return ranges;
}

Offset RemoteLog::tiered_end() const {
  Offset end = lineage_.local_start;
  while (const auto range = range_at(end)) end = range->end;
  return end;
}

}  // namespace penstock::remote
