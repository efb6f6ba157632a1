#include "broker/remote/restatement_plan.h"

#include <algorithm>

namespace penstock::remote {

namespace {

constexpr std::int64_t kRecordsPerLiveSegment = 2;
constexpr std::int64_t kObsoleteRecordsMin = 100;

std::pair<Offset, base::Uuid> restatement_key(const SegmentMetadata* segment) {
  return {segment->end, segment->id};
}

std::vector<const SegmentMetadata*> next_to_restate(const PartitionSegments& segments,
                                                    const std::pair<Offset, base::Uuid>& after) {
  std::vector<const SegmentMetadata*> rest;
  for (const auto& [id, segment] : segments.all()) {
    if (restatement_key(&segment) > after) rest.push_back(&segment);
  }
  const std::size_t sorted = std::min(rest.size(), kRestatedSegmentsMax);
  std::ranges::partial_sort(rest, rest.begin() + static_cast<std::ptrdiff_t>(sorted), {}, restatement_key);
  std::size_t count = std::min(sorted, kRestatedSegments);
  while (count < sorted && rest[count]->start < rest[count - 1]->end) ++count;
  rest.resize(count);
  return rest;
}

// Returns whether `outer` has the leader epoch of `inner` both before and after it, and so all its records.
bool encloses(const SegmentMetadata& outer, const SegmentMetadata& inner) {
  if (inner.epochs.size() != 1) return false;
  const auto run = std::ranges::find(outer.epochs, inner.epochs.front().epoch, &EpochStart::epoch);
  if (run == outer.epochs.end()) return false;
  const Offset run_end = run + 1 == outer.epochs.end() ? outer.end : (run + 1)->start;
  return run->start < inner.epochs.front().start && inner.end < run_end;
}

std::vector<MetadataRecord> restate(const PartitionSegments& segments,
                                    const std::vector<const SegmentMetadata*>& batch) {
  std::vector<const SegmentMetadata*> overlapping;
  const PartitionSegments::Finished& finished = segments.finished();
  for (auto at = finished.lower_bound({batch.front()->end, {}}); at != finished.end(); ++at) {
    if (at->second->start < batch.back()->end) overlapping.push_back(at->second);
  }
  std::vector<MetadataRecord> records;
  for (const SegmentMetadata* segment : batch) {
    SegmentMetadata started = *segment;
    started.state = SegmentState::kCopyStarted;
    records.emplace_back(std::move(started));
    // Kafka looks up the finished segment with the closest start offset, and forgets an enclosed one only
    // when the newest segment replaces it. Finishing it again would hide the offsets behind it.
    const auto is_outer = [segment](const SegmentMetadata* outer) { return encloses(*outer, *segment); };
    if (segment->state == SegmentState::kCopyFinished && std::ranges::any_of(overlapping, is_outer)) continue;
    if (segment->state != SegmentState::kCopyStarted)
      records.emplace_back(update_of(*segment, segment->state, segment->broker, segment->event_timestamp_ms));
  }
  return records;
}

}  // namespace

base::Result<Restatement> plan_restatement(const MetadataCache& cache, const RestatementPosition& after,
                                           kafka::NodeId self, std::int64_t now_ms) {
  // A cache that is still loading has no partitions, which must not pass for the end.
  TRY(cache.segments_to_change(after.partition));
  for (const TopicIdPartition& partition : cache.partitions()) {
    if (partition < after.partition) continue;
    TRY_ASSIGN(const PartitionSegments* segments, cache.segments_to_change(partition));
    const auto batch = next_to_restate(
        *segments, partition == after.partition ? after.last_segment : RestatementPosition().last_segment);
    if (batch.empty()) continue;
    Restatement plan{.records = restate(*segments, batch),
                     .next = {partition, restatement_key(batch.back())}};
    if (cache.is_marked_for_deletion(partition))
      plan.records.emplace_back(PartitionDeletion{partition, self, now_ms, PartitionDeletionState::kMarked});
    return plan;
  }
  return Restatement{};
}

bool should_restate(std::int64_t records, std::int64_t live_segments) {
  return records >= 2 * kRecordsPerLiveSegment * live_segments + kObsoleteRecordsMin;
}

}  // namespace penstock::remote
