#include "broker/remote/upload_plan.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/saturating.h"
#include "broker/remote/remote_log.h"

namespace penstock::remote {

namespace {

// A segment with future timestamps is due at once, because it might otherwise never be.
bool has_copy_lag_passed(const LocalLog& log, std::size_t index, const TieringConfig& config,
                         std::int64_t age_ms) {
  if (config.copy_lag_ms == 0 || config.copy_lag_bytes == 0) return true;
  if (config.copy_lag_ms > 0 && (age_ms < 0 || age_ms >= config.copy_lag_ms)) return true;
  std::int64_t later_bytes = 0;
  for (std::size_t i = index + 1; i < log.segments.size(); ++i) later_bytes += log.segments[i].size_bytes;
  return config.copy_lag_bytes > 0 && later_bytes >= config.copy_lag_bytes;
}

}  // namespace

base::Result<std::optional<std::size_t>> plan_upload(const PartitionSegments& segments, const LocalLog& log,
                                                     const TieringConfig& config, std::int64_t now_ms) {
  if (config.is_copy_disabled) return std::nullopt;
  const Offset from = RemoteLog(segments, log.lineage).tiered_end();
  const auto segment = std::ranges::upper_bound(log.segments, from, {}, &LocalSegment::end);
  const auto index = static_cast<std::size_t>(segment - log.segments.begin());
  if (index + 1 >= log.segments.size() || segment->end > log.last_stable) return std::nullopt;
  // Without an epoch, the uploaded segment would not count as part of the log and be uploaded endlessly.
  const bool has_epoch = log.lineage.epochs.epoch_at(from).has_value();
  if (segment->needs_repair || !segment->newest_ms || !has_epoch || segment->size_bytes > INT32_MAX) {
    const auto& epochs = log.lineage.epochs.entries();
    const std::string unknown = fmt::format("no leader epoch is known below offset {}",
                                            epochs.empty() ? log.lineage.log_end : epochs.front().start);
    return base::fail(base::Errc::kCorrupt,
                      fmt::format("the segment at offset {} cannot be uploaded, because {}", segment->start,
                                  has_epoch ? "it is corrupt or unreadable" : unknown));
  }
  if (!has_copy_lag_passed(log, index, config, base::saturating_sub(now_ms, *segment->newest_ms)))
    return std::nullopt;
  if (segments.pending_cleanups() >= kPendingCleanupsMax) {
    return base::fail(base::Errc::kLimitExceeded,
                      fmt::format("uploads are paused until the objects of {} failed uploads are deleted",
                                  segments.pending_cleanups()));
  }
  return index;
}

SegmentMetadata start_upload(const LocalLog& log, std::size_t index, const UploadAttempt& attempt,
                             base::Random& random) {
  const LocalSegment& segment = log.segments.at(index);
  storage::LeaderEpochCache epochs = log.lineage.epochs;
  epochs.truncate_from_end(segment.end);
  epochs.truncate_from_start(segment.start);
  return {.partition = attempt.partition,
          .id = base::Uuid::random(random),
          .start = segment.start,
          .end = segment.end,
          .broker = attempt.broker,
          .max_timestamp_ms = segment.newest_ms.value(),
          .event_timestamp_ms = attempt.now_ms,
          .epochs = epochs.entries(),
          .size_bytes = static_cast<std::int32_t>(segment.size_bytes),
          .is_transaction_index_empty = !attempt.has_aborted_transactions};
}

}  // namespace penstock::remote
