#include "broker/tiering/segment_uploader.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/aio/sleep.h"
#include "base/aio/time_slice.h"
#include "broker/remote/log_inspection.h"
#include "broker/remote/object_names.h"
#include "broker/remote/remote_log.h"
#include "broker/remote/segment_verifier.h"
#include "broker/remote/upload_plan.h"
#include "broker/tiering/counters.h"
#include "broker/tiering/logger.h"
#include "broker/tiering/store_owner.h"

namespace penstock::remote {

namespace {

// An upload ends long before another broker may take it for abandoned.
constexpr base::Duration kUploadMax = base::milliseconds(kUploadAbandonedAfterMs / 6);
// A shutdown waits for one step of the verification.
constexpr std::int64_t kVerifyStepBytes = 16 << 20;
// Nothing announces a higher quota, so a wait for the quota checks it this often.
constexpr base::Duration kCopyQuotaRecheck = base::seconds(1);

bool is_uploading_leader(Partition& partition) {
  return partition.role() == replication::Role::kLeader && partition.log().config().is_tiered &&
         !partition.config().tiering.is_copy_disabled;
}

}  // namespace

std::int64_t SegmentUploader::lag_bytes(Partition& partition) const {
  if (!is_uploading_leader(partition)) return 0;
  const Lineage lineage = lineage_of(partition.log());
  const auto segments = context_.catalog.segments_to_read(name_of(partition));
  const Offset tiered_end = segments ? RemoteLog(**segments, lineage).tiered_end() : lineage.local_start;
  const storage::LogView view = partition.log().view();
  std::int64_t bytes = 0;
  for (std::size_t i = view.index_of(tiered_end); i + 1 < view.size(); ++i)
    bytes += view.segment(i)->size_bytes();
  return bytes;
}

aio::Task<base::Result<>> SegmentUploader::upload_due(PartitionKey key) {
  aio::Reactor& reactor = context_.reactor();
  while (true) {
    Partition* partition = context_.set.find(key);
    if (partition == nullptr || lag_bytes(*partition) == 0) break;
    CO_TRY(co_await context_.limits.uploads.enter(reactor, base::MonoTime::max(), context_.stopping));
    const base::Result<bool> was_due = co_await upload_next(key);
    context_.limits.uploads.leave();
    if (!was_due) co_return base::fail(was_due.error());
    if (!*was_due) break;
  }
  co_return base::Result<>{};
}

aio::Task<base::Result<bool>> SegmentUploader::upload_next(PartitionKey key) {
  aio::Reactor& reactor = context_.reactor();
  replication::ReplicationQuota& quota = context_.limits.copy_quota;
  while (quota.is_spent(reactor.now()))
    CO_TRY(co_await aio::sleep_until(reactor, std::min(quota.ready_at(), reactor.now() + kCopyQuotaRecheck),
                                     context_.stopping));
  Partition* partition = context_.set.find(key);
  if (partition == nullptr || !is_uploading_leader(*partition)) co_return false;
  const TopicIdPartition name = name_of(*partition);
  if (deleter_.failed_upload_count(name) >= kPendingCleanupsMax) {
    co_return base::fail(base::Errc::kLimitExceeded,
                         "uploads are paused until the objects of earlier failed uploads are deleted");
  }
  const replication::LogStamp stamp = partition->stamp();
  const TieringConfig config = partition->config().tiering;
  HeldView held(reactor, partition->log().view());
  CO_TRY_ASSIGN(const LocalLog log, co_await inspect_partition(context_.set, *partition, held.view));
  // A former leader's last uploads would otherwise be repeated.
  CO_TRY(co_await context_.topic.catch_up(reactor, name));
  CO_TRY_ASSIGN(const PartitionSegments* segments, context_.catalog.segments_to_change(name));
  const auto index = plan_upload(*segments, log, config, reactor.wall_ms());
  if (!index) co_return base::fail(index.error());
  if (!*index) co_return false;
  CO_TRY(co_await claim_store(context_.store, context_.cluster_id, context_.stopping, context_.find_uploads));
  quota.spend(log.segments[**index].size_bytes, reactor.now());
  auto prepared = co_await prepare(held, log.lineage, **index);
  CO_TRY(find_unchanged(context_.set, key, stamp));
  if (!prepared && prepared.error().code() == base::Errc::kCorrupt) context_.set.report_damage(key);
  if (!prepared) co_return base::fail(prepared.error());
  const UploadAttempt attempt{name, context_.self, reactor.wall_ms(),
                              prepared->indexes.layout.transactions.has_value()};
  CO_TRY(co_await upload(start_upload(log, **index, attempt, context_.random), std::move(*prepared)));
  co_return true;
}

// The local copy is deleted after the upload, so corruption must be found while another replica can repair
// it.
aio::Task<base::Result<SegmentUploader::Prepared>> SegmentUploader::prepare(HeldView& held,
                                                                            const Lineage& lineage,
                                                                            std::size_t index) {
  aio::Reactor& reactor = context_.reactor();
  const storage::Segment& segment = *held.view.segment(index);
  CO_TRY_ASSIGN(held.open, co_await aio::run_blocking(reactor, [&segment] { return segment.open(); }));
  SegmentVerifier verifier(held.view, index, *held.open->file, lineage.epochs);
  for (bool is_done = false; !is_done;) {
    if (context_.stopping.is_cancelled())
      co_return base::fail(base::Errc::kShuttingDown, "the broker is shutting down");
    CO_TRY_ASSIGN(is_done, co_await aio::run_blocking(reactor, [&verifier] {
                    const aio::LongTimeSlice slice;
                    return verifier.advance(kVerifyStepBytes);
                  }));
  }
  const auto read_indexes = [&]() -> base::Result<IndexesObject> {
    TRY_ASSIGN(const IndexFiles files, read_index_files(held.view, lineage, index));
    return pack_indexes(files);
  };
  CO_TRY_ASSIGN(IndexesObject indexes, co_await aio::run_blocking(reactor, read_indexes));
  co_return Prepared{{held.open->file, 0, segment.size_bytes(), verifier.crc32c()}, std::move(indexes)};
}

aio::Task<base::Result<>> SegmentUploader::upload(SegmentMetadata segment, Prepared prepared) {
  aio::Reactor& reactor = context_.reactor();
  base::Result<> stored = co_await context_.topic.write(reactor, segment);
  if (stored) {
    aio::CancelSource cancel;
    const aio::TimerId timer = reactor.call_after(kUploadMax, [cancel]() mutable { cancel.cancel(); });
    const auto registration = context_.stopping.on_cancel([cancel]() mutable { cancel.cancel(); });
    const auto put = counted(co_await put_objects(segment, std::move(prepared), cancel.token()));
    reactor.cancel(timer);
    if (!put) stored = base::fail(put.error().code(), put.error().what());
  }
  if (!stored) {
    deleter_.note_failed_upload(std::move(segment), reactor.now() + context_.store_settle_time);
    co_return stored;
  }
  // If this write fails, it may still take effect. The upload then must not count as failed.
  CO_TRY(co_await context_.topic.write(
      reactor, update_of(segment, SegmentState::kCopyFinished, context_.self, reactor.wall_ms())));
  CO_TRY_ASSIGN(const PartitionSegments* segments, context_.catalog.segments_to_change(segment.partition));
  const SegmentMetadata* known = segments->find(segment.id);
  if (known == nullptr || known->state != SegmentState::kCopyFinished)
    co_return base::fail(base::Errc::kConflict, "the segment was deleted during its upload");
  uploaded_bytes.add(static_cast<std::uint64_t>(segment.size_bytes));
  logger.info("Partition {}-{}: uploaded offsets [{}, {}) as remote segment {} ({} bytes)",
              segment.partition.topic, segment.partition.partition, segment.start, segment.end,
              segment.id.to_string(), segment.size_bytes);
  co_return base::Result<>{};
}

aio::Task<objects::StoreResult<>> SegmentUploader::put_objects(SegmentMetadata segment, Prepared prepared,
                                                               aio::CancelToken cancel) {
  objects::ObjectStore& store = context_.store;
  const std::string manifest = encode_manifest(segment, prepared.indexes.layout);
  auto put = co_await store.put_file(object_name(segment, ObjectKind::kLog), std::move(prepared.log), cancel);
  if (put)
    put = co_await store.put(object_name(segment, ObjectKind::kIndexes), prepared.indexes.bytes, cancel);
  if (put)
    put = co_await store.put(object_name(segment, ObjectKind::kManifest), base::as_bytes(manifest), cancel);
  if (!put) co_return std::unexpected(put.error());
  co_return objects::StoreResult<>{};
}

}  // namespace penstock::remote
