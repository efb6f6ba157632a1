#include "broker/tiering/segment_deleter.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include "base/saturating.h"
#include "broker/remote/log_inspection.h"
#include "broker/remote/object_names.h"
#include "broker/tiering/clone_detector.h"
#include "broker/tiering/counters.h"
#include "broker/tiering/logger.h"
#include "broker/tiering/store_owner.h"

namespace penstock::remote {

namespace {

// The order is that of SegmentDeletion::Reason.
constexpr std::array<std::string_view, 7> kDeletionReasons = {
    "an earlier deletion did not finish",
    "its upload failed",
    "its upload was abandoned",
    "it is below the log start offset",
    "it belongs to an earlier history of the log, and is older than retention.ms",
    "its topic was deleted or no longer uses tiered storage",
    "a larger remote segment holds the same records"};

bool is_older_than_retention(const SegmentMetadata& segment, std::int64_t retention_ms, std::int64_t now_ms) {
  const std::int64_t newest_ms = std::max(segment.max_timestamp_ms, segment.event_timestamp_ms);
  return retention_ms >= 0 && base::saturating_sub(now_ms, newest_ms) > retention_ms;
}

}  // namespace

base::Result<std::vector<SegmentDeletion>> SegmentDeleter::plan(Partition& partition,
                                                                Offset durable_log_start) const {
  const TieringConfig& config = partition.config().tiering;
  const bool is_tiered = partition.log().config().is_tiered;
  if (partition.role() != replication::Role::kLeader || (!is_tiered && !config.is_removal_requested))
    return {};
  TRY_ASSIGN(const PartitionSegments* segments, context_.catalog.segments_to_change(name_of(partition)));
  const DeletionEvidence evidence{.now_ms = context_.reactor().wall_ms(),
                                  .durable_log_start = durable_log_start};
  if (!is_tiered) return plan_partition_removal(*segments, evidence);
  TRY_ASSIGN(auto deletions, plan_deletions(*segments, lineage_of(partition.log()), evidence));
  // A leader that has lost its disk starts a new history too. The objects may then be the only copy of the
  // old one.
  std::erase_if(deletions, [&](const SegmentDeletion& deletion) {
    return deletion.reason == SegmentDeletion::Reason::kUnreferencedEpochs &&
           !is_older_than_retention(*segments->find(deletion.id), config.retention_ms, evidence.now_ms);
  });
  return deletions;
}

aio::Task<base::Result<>> SegmentDeleter::delete_expired(PartitionKey key) {
  Partition* partition = context_.set.find(key);
  if (partition == nullptr) co_return base::Result<>{};
  const replication::LogStamp stamp = partition->stamp();
  const Offset log_start = partition->log_start_offset();
  // The first plan only shows whether a checkpoint is worth writing.
  CO_TRY_ASSIGN(auto deletions, plan(*partition, log_start));
  if (deletions.empty()) co_return base::Result<>{};
  if (!co_await context_.set.save_offsets())
    co_return base::fail(base::Errc::kIo, "the log start offset could not be checkpointed");
  CO_TRY_ASSIGN(partition, find_unchanged(context_.set, key, stamp));
  const replication::Leader* leader = partition->as_leader();
  if (leader == nullptr)
    co_return base::fail(base::Errc::kConflict, "this broker no longer leads the partition");
  CO_TRY_ASSIGN(deletions, plan(*partition, std::min(log_start, leader->low_watermark())));
  if (!partition->log().config().is_tiered)
    co_return co_await delete_after_disabling(key, std::move(deletions));
  Permit is_leader = [this, key, stamp]() -> base::Result<> {
    TRY(find_unchanged(context_.set, key, stamp));
    return {};
  };
  co_return co_await delete_each(name_of(*partition), std::move(deletions), std::move(is_leader));
}

// A broker whose cluster metadata lags may not know that tiering was enabled again, and may see the new
// uploads. The config is therefore confirmed with the controller after the segments were chosen.
aio::Task<base::Result<>> SegmentDeleter::delete_after_disabling(PartitionKey key,
                                                                 std::vector<SegmentDeletion> deletions) {
  if (deletions.empty()) co_return base::Result<>{};
  const TopicIdPartition name = name_of(*context_.set.find(key));
  const replication::LogStamp stamp = context_.set.find(key)->stamp();
  CO_TRY(co_await context_.sync_cluster_metadata(context_.reactor()));
  Permit is_requested = [this, key, stamp]() -> base::Result<> {
    TRY_ASSIGN(const Partition* partition, find_unchanged(context_.set, key, stamp));
    if (partition->config().tiering.is_removal_requested) return {};
    return base::fail(base::Errc::kConflict, "the topic's config has changed");
  };
  context_.removals.insert(key);
  const base::Result<> deleted = co_await delete_each(name, std::move(deletions), std::move(is_requested));
  context_.removals.erase(key);
  co_return deleted;
}

aio::Task<base::Result<>> SegmentDeleter::delete_all(TopicIdPartition partition) {
  CO_TRY_ASSIGN(const PartitionSegments* segments, context_.catalog.segments_to_change(partition));
  auto deletions = plan_partition_removal(*segments, {.now_ms = context_.reactor().wall_ms()});
  co_return co_await delete_each(std::move(partition), std::move(deletions), [] { return base::Result<>{}; });
}

aio::Task<base::Result<>> SegmentDeleter::delete_each(TopicIdPartition partition,
                                                      std::vector<SegmentDeletion> deletions, Permit permit) {
  for (const SegmentDeletion& deletion : deletions) {
    CO_TRY(co_await context_.limits.deletions.enter(context_.reactor(), base::MonoTime::max(),
                                                    context_.stopping));
    base::Result<> deleted =
        co_await claim_store(context_.store, context_.cluster_id, context_.stopping, context_.find_uploads);
    if (deleted) deleted = co_await check_not_clone(context_);
    if (deleted) deleted = permit();
    if (deleted) deleted = co_await delete_segment(partition, deletion);
    context_.limits.deletions.leave();
    CO_TRY(std::move(deleted));
  }
  co_return base::Result<>{};
}

aio::Task<base::Result<>> SegmentDeleter::delete_segment(TopicIdPartition partition,
                                                         SegmentDeletion deletion) {
  aio::Reactor& reactor = context_.reactor();
  CO_TRY_ASSIGN(const PartitionSegments* segments, context_.catalog.segments_to_change(partition));
  const SegmentMetadata* known = segments->find(deletion.id);
  if (known == nullptr) co_return base::Result<>{};
  const SegmentMetadata segment = *known;
  if (segment.state != SegmentState::kDeleteStarted) {
    logger.info("Partition {}-{}: deleting remote segment {} with offsets [{}, {}), because {}",
                partition.topic, partition.partition, segment.id.to_string(), segment.start, segment.end,
                kDeletionReasons.at(std::to_underlying(deletion.reason)));
    CO_TRY(co_await context_.topic.write(
        reactor, update_of(segment, SegmentState::kDeleteStarted, context_.self, reactor.wall_ms())));
  }
  CO_TRY(co_await delete_objects(segment));
  CO_TRY(co_await context_.topic.write(
      reactor, update_of(segment, SegmentState::kDeleteFinished, context_.self, reactor.wall_ms())));
  deleted_segments.add();
  co_return base::Result<>{};
}

aio::Task<base::Result<>> SegmentDeleter::delete_objects(SegmentMetadata segment) {
  std::vector<std::string> keys;
  for (const ObjectKind kind : kObjectKinds) keys.push_back(object_name(segment, kind));
  const auto failed = co_await context_.store.remove_batch(std::move(keys), context_.stopping);
  if (failed.empty()) co_return base::Result<>{};
  count_store_error(failed.front().error);
  co_return base::fail(failed.front().error.code(), failed.front().error.what());
}

void SegmentDeleter::note_failed_upload(SegmentMetadata segment, base::MonoTime delete_at) {
  TopicIdPartition partition = segment.partition;
  failed_uploads_.emplace(std::move(partition), FailedUpload{std::move(segment), delete_at});
}

std::size_t SegmentDeleter::failed_upload_count(const TopicIdPartition& partition) const {
  return failed_uploads_.count(partition);
}

// Only this function erases entries, and one call runs at a time, so the iterator stays valid.
aio::Task<base::Result<>> SegmentDeleter::delete_failed_uploads() {
  base::Result<> outcome;
  for (auto at = failed_uploads_.begin(); at != failed_uploads_.end() && !context_.stopping.is_cancelled();) {
    if (at->second.delete_at > context_.reactor().now()) {
      ++at;
    } else if (auto deleted = co_await delete_failed_upload(at->second.segment); deleted) {
      at = failed_uploads_.erase(at);
    } else {
      outcome = std::move(deleted);
      at = failed_uploads_.upper_bound(at->first);
    }
  }
  co_return outcome;
}

aio::Task<base::Result<>> SegmentDeleter::delete_failed_upload(SegmentMetadata segment) {
  CO_TRY(co_await context_.topic.catch_up(context_.reactor(), segment.partition));
  CO_TRY_ASSIGN(const PartitionSegments* segments, context_.catalog.segments_to_change(segment.partition));
  // Its first record was never appended, or another broker deleted it while objects were still being written.
  if (segments->find(segment.id) == nullptr) co_return co_await delete_objects(std::move(segment));
  co_return co_await delete_segment(segment.partition, {segment.id, SegmentDeletion::Reason::kFailedUpload});
}

}  // namespace penstock::remote
