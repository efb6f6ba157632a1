// What time, size and the log start no longer need goes from the front of a Log.
//
// Source: UnifiedLog.deleteOldSegments and LogSegment.largestTimestamp of Kafka.
#include <fmt/format.h>

#include <algorithm>

#include "base/metrics.h"
#include "broker/storage/log_state.h"
#include "broker/storage/logger.h"

namespace penstock::storage {

namespace {

using base::Errc;

// A call is one turn of a reactor; what is left over goes at the next check.
constexpr std::size_t kSegmentsPerCallMax = 2000;

base::Counter segments_removed("penstock_log_segments_removed_total",
                               "Segments deleted by retention or because the log start offset advanced.");

// Looks at segments from the first one on, up to the first that is to stay. Losing it, or a file that cannot
// be read now, only puts their removal off.
BackgroundJob look_up_job(const std::string& directory, std::vector<SegmentPtr> segments,
                          std::int64_t kept_from) {
  auto look = [segments = std::move(segments), kept_from]() -> base::Result<> {
    for (const SegmentPtr& segment : segments) {
      const auto newest = segment->newest_ms();
      if (!newest && newest.error().code() == Errc::kIo) return base::fail(newest.error());
      if (!newest)
        logger.warn("Retention is keeping segment {} because its largest timestamp could not be read: {}",
                    segment->path(), newest.error().what());
      if (!newest || *newest >= kept_from) break;
    }
    return {};
  };
  return {fmt::format("failed to read the segment timestamps of {}", directory), std::move(look)};
}

// Up to the high watermark. What lies behind it may have to be dropped again, and with it counted this
// replica would then hold less than retention.bytes. Never too many, and of the segment in which it lies
// maybe too few.
std::int64_t committed_bytes(const LogState& s) {
  std::int64_t bytes = s.sealed.size_bytes();
  if (s.high_watermark == s.log_end) return bytes + s.active.size_bytes();
  if (s.high_watermark >= s.active.base()) return bytes + s.active.offsets().lookup(s.high_watermark);
  for (std::size_t i = s.sealed.size(); i > 0 && s.end_of(i - 1) > s.high_watermark; --i)
    bytes -= s.sealed[i - 1]->size_bytes();
  return bytes;
}

enum class Verdict : std::uint8_t { kKeep, kBelowLogStart, kTooLarge, kTooOld, kUnknown };

// As retention sees a segment; the active one has an end too.
struct Candidate {
  Offset end;
  std::int64_t size_bytes = 0;
  std::optional<std::int64_t> newest_ms;
};

// `excess_bytes`: above retention.bytes, once the segments before this one are gone.
Verdict judge(const LogState& s, const Candidate& segment, std::int64_t now_ms, std::int64_t excess_bytes) {
  if (segment.end > s.high_watermark) return Verdict::kKeep;
  if (segment.end <= s.log_start) return Verdict::kBelowLogStart;
  if (!s.config.is_deleted) return Verdict::kKeep;
  if (s.config.retention_bytes >= 0 && excess_bytes >= segment.size_bytes) return Verdict::kTooLarge;
  if (s.config.retention_ms < 0) return Verdict::kKeep;
  if (!segment.newest_ms) return Verdict::kUnknown;
  return now_ms - *segment.newest_ms > s.config.retention_ms ? Verdict::kTooOld : Verdict::kKeep;
}

}  // namespace

// The disk is never waited for: how old a segment of an earlier run is, a job finds out for the next call.
base::Result<std::size_t> Log::apply_retention(std::int64_t now_ms) {
  LogState& s = *state_;
  TRY(s.check_usable());
  if (s.truncation) return 0;  // At the next check.
  if (s.config.is_tiered && s.log_start < s.local_start) return 0;
  std::int64_t excess_bytes = committed_bytes(s) - s.config.retention_bytes;
  // With the active one, at the end.
  const std::size_t segments = s.sealed.size() + (s.active.size_bytes() > 0 ? 1 : 0);
  const auto segment = [&s](std::size_t i) {
    return i < s.sealed.size() ? s.sealed[i] : s.active.asked_for_age();
  };
  std::size_t count = 0;
  // Segments below the log start need no reason: their records have passed the gate already.
  std::optional<DeletionReason> reason;
  for (; count < std::min(segments, kSegmentsPerCallMax); ++count) {
    const SegmentPtr next = segment(count);
    // The newest records of an incomplete segment are lost here, but not on other replicas. It expires only
    // when the next complete segment has expired too.
    std::size_t dated_by = count;
    while (dated_by < segments && segment(dated_by)->is_incomplete()) ++dated_by;
    std::optional<std::int64_t> newest_ms =
        dated_by < segments ? segment(dated_by)->known_newest_ms() : now_ms;
    const bool has_own_date = dated_by != count && next->size_bytes() > 0;
    if (has_own_date && newest_ms) {
      const auto own_ms = next->known_newest_ms();
      newest_ms = own_ms ? std::max(own_ms, newest_ms) : std::nullopt;
    }
    const Candidate candidate{.end = count < s.sealed.size() ? s.end_of(count) : s.log_end,
                              .size_bytes = next->size_bytes() + next->missing_bytes(),
                              .newest_ms = newest_ms};
    const Verdict verdict = judge(s, candidate, now_ms, excess_bytes);
    if (verdict == Verdict::kUnknown) {
      std::vector<SegmentPtr> unknown;
      if (has_own_date && !next->known_newest_ms()) unknown.push_back(next);
      for (std::size_t i = dated_by; i < std::min(segments, count + kSegmentsPerCallMax); ++i)
        unknown.push_back(segment(i));
      s.jobs.push_back(look_up_job(s.options.directory, std::move(unknown), now_ms - s.config.retention_ms));
    }
    if (verdict == Verdict::kKeep || verdict == Verdict::kUnknown) break;
    if (verdict == Verdict::kTooLarge) reason = DeletionReason::kRetentionSize;
    if (verdict == Verdict::kTooOld) reason = DeletionReason::kRetentionTime;
    // Whatever the reason: a follower first drops what its leader has dropped, and no more for its size.
    excess_bytes -= next->size_bytes();
  }
  if (count == 0) return 0;
  if (count > s.sealed.size()) TRY(s.roll_to(s.log_end, now_ms));
  const Offset start = s.end_of(count - 1);
  if (reason) TRY(increment_log_start_offset(start, *reason));
  s.drop_front(count);
  segments_removed.add(count);
  return count;
}

bool Log::has_expired_tail(std::int64_t now_ms) {
  LogState& s = *state_;
  if (!s.check_usable() || s.truncation || s.high_watermark >= s.log_end || s.config.is_tiered ||
      !s.config.is_deleted || s.config.retention_ms < 0)
    return false;
  std::vector<SegmentPtr> tail;
  if (s.active.size_bytes() > 0) tail.push_back(s.active.asked_for_age());
  for (std::size_t i = s.sealed.size(); i > 0 && s.end_of(i - 1) > s.high_watermark; --i)
    tail.push_back(s.sealed[i - 1]);
  const std::int64_t kept_from = now_ms - s.config.retention_ms;
  for (const SegmentPtr& segment : tail) {
    const auto newest_ms = segment->known_newest_ms();
    if (!newest_ms) s.jobs.push_back(look_up_job(s.options.directory, tail, kept_from));
    if (!newest_ms || *newest_ms >= kept_from || segment->is_incomplete()) return false;
  }
  return true;
}

base::Result<std::size_t> Log::drop_tiered_segments(Offset until) {
  LogState& s = *state_;
  TRY(s.check_usable());
  if (s.truncation) return 0;
  // Above the recovery point, a restart needs the batches to restore the leader epochs and the producers.
  const Offset limit = std::min(until, s.flushed.recovery_point());
  std::size_t count = 0;
  while (count < std::min(s.sealed.size(), kSegmentsPerCallMax) && s.end_of(count) <= limit) ++count;
  if (count == 0) return 0;
  if (const Offset start = s.end_of(count - 1); start > s.local_start) {
    TRY(s.admit(DeletionReason::kLocalRetention, DeletionKind::kHead, s.local_start, start));
    s.local_start = start;
  }
  s.drop_front(count);
  segments_removed.add(count);
  return count;
}

}  // namespace penstock::storage
