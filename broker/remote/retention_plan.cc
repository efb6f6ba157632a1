#include "broker/remote/retention_plan.h"

#include <algorithm>
#include <ranges>
#include <span>

#include <fmt/format.h>

#include "base/saturating.h"

namespace penstock::remote {

namespace {

bool has_expired(std::int64_t newest_ms, std::int64_t retention_ms, std::int64_t now_ms) {
  return retention_ms >= 0 && base::saturating_sub(now_ms, newest_ms) > retention_ms;
}

Offset start_by_time(std::span<const SegmentRange> ranges, const LocalLog& log, std::int64_t retention_ms,
                     std::int64_t now_ms) {
  Offset start = log.lineage.log_start;
  for (const SegmentRange& range : ranges) {
    const SegmentMetadata& segment = *range.segment;
    const std::int64_t newest_ms =
        segment.max_timestamp_ms >= 0 ? segment.max_timestamp_ms : segment.event_timestamp_ms;
    if (!has_expired(newest_ms, retention_ms, now_ms)) break;
    start = range.end;
  }
  return start;
}

// Counts back from the high watermark until retention.bytes is reached. The metadata does not say how many
// bytes a part of a segment has, so only whole segments that overlap nothing already counted add to the sum.
// The sum is therefore never too large, and at least retention.bytes stay.
Offset start_by_size(const RemoteLog& remote, const LocalLog& log, std::int64_t retention_bytes) {
  if (retention_bytes < 0) return log.lineage.log_start;
  std::int64_t kept_bytes = log.committed_bytes;
  Offset start = log.lineage.local_start;
  for (const SegmentMetadata* segment :
       std::views::reverse(std::views::values(remote.segments().finished()))) {
    if (kept_bytes >= retention_bytes) break;
    if (segment->end > start) continue;
    const auto range = remote.agreed_range(*segment);
    if (!range || range->from != segment->start || range->end != segment->end) continue;
    kept_bytes += segment->size_bytes;
    start = segment->start;
  }
  return kept_bytes >= retention_bytes ? start : log.lineage.log_start;
}

// A future timestamp must not keep a segment on disk, where it is only a copy.
bool has_expired_locally(const LocalSegment& segment, std::int64_t retention_ms, std::int64_t now_ms) {
  const auto newest_ms = segment.newest_ms > now_ms ? segment.modified_ms : segment.newest_ms;
  return newest_ms && has_expired(*newest_ms, retention_ms, now_ms);
}

}  // namespace

base::Result<> check_lineage(const RemoteLog& remote) {
  const Lineage& lineage = remote.lineage();
  const Offset known_from =
      lineage.epochs.entries().empty() ? lineage.log_end : lineage.epochs.entries().front().start;
  if (known_from <= lineage.log_start) return {};
  for (const auto& [key, segment] : remote.segments().finished()) {
    if (segment->end <= lineage.log_start || segment->start >= known_from) continue;
    return base::fail(base::Errc::kCorrupt,
                      fmt::format("the log starts at offset {} and remote segment {} holds offsets from {}, "
                                  "but the leader epoch checkpoint only starts at offset {}",
                                  lineage.log_start, segment->id.to_string(), segment->start, known_from));
  }
  return {};
}

base::Result<std::optional<LogStartAdvance>> plan_log_start(const PartitionSegments& segments,
                                                            const LocalLog& log, const TieringConfig& config,
                                                            std::int64_t now_ms) {
  using Reason = LogStartAdvance::Reason;
  const RemoteLog remote(segments, log.lineage);
  TRY(check_lineage(remote));
  const std::vector<SegmentRange> ranges = remote.remote_only();
  const LogStartAdvance advance = std::ranges::max(
      {LogStartAdvance{ranges.empty() ? log.lineage.local_start : ranges.front().from, Reason::kNotStored},
       LogStartAdvance{start_by_time(ranges, log, config.retention_ms, now_ms), Reason::kRetentionTime},
       LogStartAdvance{start_by_size(remote, log, config.retention_bytes), Reason::kRetentionSize}},
      {}, &LogStartAdvance::log_start);
  if (advance.log_start <= log.lineage.log_start) return std::nullopt;
  return advance;
}

LocalRetention plan_local_retention(const PartitionSegments& segments, const LocalLog& log,
                                    const TieringConfig& config, std::int64_t now_ms) {
  LocalRetention plan{.drop_until = log.lineage.local_start};
  const Offset tiered_end = RemoteLog(segments, log.lineage).tiered_end();
  std::int64_t local_bytes = 0;
  for (const LocalSegment& segment : log.segments) local_bytes += segment.size_bytes;
  for (const LocalSegment& segment : log.segments) {
    if (segment.end > log.high_watermark) break;
    local_bytes -= segment.size_bytes;
    const bool is_due = segment.end <= log.lineage.local_start ||
                        (config.local_retention_bytes >= 0 && local_bytes >= config.local_retention_bytes) ||
                        has_expired_locally(segment, config.local_retention_ms, now_ms);
    if (!is_due) break;
    if (&segment == &log.segments.back()) {
      plan.should_roll = segment.size_bytes > 0 && !config.is_copy_disabled;
    } else if (segment.end <= tiered_end) {
      plan.drop_until = std::max(plan.drop_until, segment.end);
    } else {
      break;
    }
  }
  return plan;
}

}  // namespace penstock::remote
