#include "broker/remote/deletion_plan.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <utility>

#include "base/saturating.h"
#include "broker/remote/remote_log.h"
#include "broker/remote/retention_plan.h"

namespace penstock::remote {

namespace {

using DeletionVerdict = std::optional<SegmentDeletion::Reason>;

// Applies the rules that hold for every plan. `judge` decides on finished and abandoned uploads.
template <typename Judge>
std::vector<SegmentDeletion> select_deletions(const PartitionSegments& segments,
                                              const DeletionEvidence& evidence, Judge judge) {
  std::vector<SegmentDeletion> deletions;
  for (const auto& [id, segment] : segments.all()) {
    const bool is_unfinished = segment.state == SegmentState::kCopyStarted;
    const std::int64_t age_ms = base::saturating_sub(evidence.now_ms, segment.event_timestamp_ms);
    DeletionVerdict reason;
    if (segment.state == SegmentState::kDeleteStarted) {
      reason = SegmentDeletion::Reason::kResumed;
    } else if (is_unfinished && evidence.failed_uploads.contains(id)) {
      reason = SegmentDeletion::Reason::kFailedUpload;
    } else if (!is_unfinished || age_ms >= kUploadAbandonedAfterMs) {
      reason = judge(segment);
    }
    if (reason) deletions.push_back({id, *reason});
  }
  // A leader that missed an advance of the log start can skip missing offsets only at the start of the log.
  std::ranges::sort(deletions, {}, [&](const SegmentDeletion& deletion) {
    return std::pair(segments.find(deletion.id)->end, deletion.id);
  });
  if (deletions.size() > kDeletionsMax) deletions.resize(kDeletionsMax);
  return deletions;
}

// A segment that merely disagrees with this log stays. This broker may have been deposed without knowing it,
// and the segment may be part of its successor's log. It is deleted once the log start has passed its epochs.
DeletionVerdict judge_by_log_start(const SegmentMetadata& segment, const Lineage& lineage,
                                   Offset durable_log_start) {
  if (lineage.epochs.entries().empty()) return std::nullopt;
  const LeaderEpoch first_epoch = lineage.epochs.entries().front().epoch;
  const LeaderEpoch last_epoch = segment.epochs.back().epoch;
  const Offset durable = std::min(durable_log_start, lineage.log_start);
  if (last_epoch <= first_epoch && segment.end <= durable) return SegmentDeletion::Reason::kBelowLogStart;
  // The epochs below the log start are already forgotten, even if that log start is not durable yet.
  if (last_epoch < first_epoch && durable == lineage.log_start)
    return SegmentDeletion::Reason::kUnreferencedEpochs;
  return std::nullopt;
}

// The metadata topic has no conditional write. COPY_SEGMENT_FINISHED could therefore arrive just before the
// deletion, and replicas would drop their local copies. That is harmless if other segments hold the records.
bool is_superseded(const SegmentMetadata& segment, const RemoteLog& remote) {
  const auto range = remote.agreed_range(segment);
  if (!range || range->end != segment.end) return false;
  for (Offset at = range->from; at < range->end;) {
    const auto other = remote.find(at);
    if (!other) return false;
    at = other->end;
  }
  return true;
}

// Both segments must agree with the log up to their ends, so the larger one outlives the smaller one in every
// history.
SegmentIds find_enclosed(const RemoteLog& remote) {
  SegmentIds enclosed;
  // Of the segments that end later, this one starts first.
  std::optional<SegmentRange> outer;
  for (const SegmentMetadata* segment :
       std::views::reverse(std::views::values(remote.segments().finished()))) {
    const auto range = remote.agreed_range(*segment);
    if (!range || range->end != segment->end) continue;
    if (!outer || range->from < outer->from) {
      outer = range;
    } else if (outer->segment->start < segment->start && segment->end < outer->end) {
      enclosed.insert(segment->id);
    }
  }
  return enclosed;
}

}  // namespace

base::Result<std::vector<SegmentDeletion>> plan_deletions(const PartitionSegments& segments,
                                                          const Lineage& lineage,
                                                          const DeletionEvidence& evidence) {
  const RemoteLog remote(segments, lineage);
  TRY(check_lineage(remote));
  const SegmentIds enclosed = find_enclosed(remote);
  return select_deletions(segments, evidence, [&](const SegmentMetadata& segment) -> DeletionVerdict {
    if (segment.state == SegmentState::kCopyStarted && is_superseded(segment, remote))
      return SegmentDeletion::Reason::kAbandonedUpload;
    if (enclosed.contains(segment.id)) return SegmentDeletion::Reason::kEnclosed;
    return judge_by_log_start(segment, lineage, evidence.durable_log_start);
  });
}

std::vector<SegmentDeletion> plan_partition_removal(const PartitionSegments& segments,
                                                    const DeletionEvidence& evidence) {
  return select_deletions(segments, evidence,
                          [](const SegmentMetadata&) { return SegmentDeletion::Reason::kPartitionRemoved; });
}

}  // namespace penstock::remote
