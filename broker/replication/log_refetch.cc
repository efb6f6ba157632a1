#include "broker/replication/log_refetch.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "base/aio/cross_reactor.h"
#include "base/aio/sleep.h"
#include "base/metrics.h"
#include "base/open_files.h"
#include "broker/replication/logger.h"
#include "broker/replication/partition_set.h"
#include "broker/storage/log_copy.h"
#include "kafka/record_batch.h"

namespace penstock::replication {

namespace {

constexpr std::size_t kRefetchQueueBytesMax = 4 << 20;
// The cleaner or a repair may be rewriting the log, and neither announces its end.
constexpr base::Duration kRewritePollInterval = base::milliseconds(100);

base::Counter completed_refetches("penstock_replica_refetches_total",
                                  "Compacted logs that were replaced with a copy of the leader's, because "
                                  "they may have missed tombstones.");
base::Counter failed_refetches(
    "penstock_replica_refetch_failures_total",
    "Copies of a leader's compacted log that failed. The replica stays out of sync.");

std::size_t copy_segments_max() { return std::max<std::size_t>(base::open_files_max() / 64, 256); }

std::unexpected<base::Error> refetch_cancelled() {
  return base::fail(base::Errc::kCancelled, "the leader or the log has changed");
}

}  // namespace

LogRefetch::LogRefetch(PartitionSet& set, Partition& partition, kafka::Offset leader_start)
    : set_(set),
      key_(partition.key()),
      stamp_(partition.stamp()),
      old_end_(partition.log_end_offset()),
      fetch_offset_(std::max(partition.log_start_offset(), leader_start)) {
  if (stamp_.leader_epoch == kafka::LeaderEpoch{0}) epoch_start_ = kafka::Offset{0};
}

FollowerPosition LogRefetch::position(const Partition& partition) const {
  FollowerPosition position = partition.as_follower()->position();
  position.fetch_offset = is_probing() ? kafka::Offset{INT64_MAX} : fetch_offset_;
  // The copy needs no check for divergence, because a leader does not truncate within its epoch.
  position.last_epoch =
      is_probing() ? kafka::LeaderEpoch(stamp_.leader_epoch.value() - 1) : kafka::kNoLeaderEpoch;
  return position;
}

bool LogRefetch::wants_records() const {
  return is_writer_ready_ && !has_all_records_ && queued_.size() < kRefetchQueueBytesMax;
}

bool LogRefetch::take(const LeaderData& data) {
  // A new leader's high watermark can be behind what was committed and compacted before its election.
  // Stopping at this offset also keeps a batch with a corrupt, huge offset from completing the copy.
  const kafka::Offset end = std::max(data.high_watermark, epoch_start_.value_or(kafka::Offset{INT64_MAX}));
  kafka::BatchCursor cursor(data.records);
  std::size_t bytes = 0;
  for (auto next = cursor.next(); next && *next; next = cursor.next()) {
    const kafka::RecordBatchView& batch = **next;
    if (batch.base_offset() >= end) break;
    fetch_offset_ = batch.next_offset();
    bytes = cursor.position();
  }
  if (bytes == 0) return false;
  const base::ByteSpan committed = data.records.first(bytes);
  queued_.insert(queued_.end(), committed.begin(), committed.end());
  is_empty_ = false;
  leader_offsets_ = {
      .records = {}, .high_watermark = data.high_watermark, .log_start_offset = data.log_start_offset};
  has_all_records_ = fetch_offset_ >= end && fetch_offset_ > old_end_;
  wake_writer();
  return true;
}

void LogRefetch::cancel() {
  is_cancelled_ = true;
  wake_writer();
}

void LogRefetch::wake_writer() {
  if (writer_wait_) set_.reactor().post([wait = *writer_wait_] { wait.set(true); });
  writer_wait_.reset();
}

// Returns null unless the partition still follows the same leader with the same log.
Partition* LogRefetch::find_unchanged() const {
  Partition* partition = is_cancelled_ ? nullptr : set_.find(key_);
  const bool is_unchanged =
      partition != nullptr && partition->role() == Role::kFollower && partition->stamp() == stamp_;
  return is_unchanged ? partition : nullptr;
}

aio::Task<> LogRefetch::run(std::shared_ptr<LogRefetch> self, Hooks hooks) {
  base::Result<> outcome = co_await self->copy_and_replace(hooks);
  if (outcome) {
    completed_refetches.add();
  } else if (outcome.error().code() != base::Errc::kCancelled) {
    failed_refetches.add();
  }
  self->outcome_ = std::move(outcome);
  hooks.on_change();
}

aio::Task<base::Result<>> LogRefetch::copy_and_replace(const Hooks& hooks) {
  std::shared_ptr<const void> rewriting;
  std::unique_ptr<storage::LogCopy> copy;
  while (!copy) {
    Partition* partition = find_unchanged();
    if (partition == nullptr) co_return refetch_cancelled();
    storage::SegmentPtr first = partition->log().view().segment(0);
    rewriting = storage::begin_rewriting(first->log_files());
    if (rewriting) {
      copy = std::make_unique<storage::LogCopy>(std::move(first), partition->log().config(),
                                                stamp_.leader_epoch, copy_segments_max());
    } else {
      std::ignore = co_await aio::sleep_for(set_.reactor(), kRewritePollInterval);
    }
  }
  is_writer_ready_ = true;
  base::Result<> outcome = co_await write_all(*copy, hooks);
  is_writer_ready_ = false;
  if (outcome) outcome = co_await replace_log(*copy);
  co_await aio::run_blocking(set_.reactor(), [&copy] {
    copy.reset();
    return true;
  });
  co_return outcome;
}

aio::Task<base::Result<>> LogRefetch::write_all(storage::LogCopy& copy, const Hooks& hooks) {
  while (!has_all_records_ || !queued_.empty()) {
    if (find_unchanged() == nullptr) co_return refetch_cancelled();
    const base::Bytes batches = std::exchange(queued_, {});
    hooks.on_change();
    if (batches.empty()) {
      const aio::Completion<bool> wait = writer_wait_.emplace();
      co_await wait.wait();
      continue;
    }
    auto write = [&]() -> base::Result<> {
      // A broker whose disk fills up exits, so the copy gives up first.
      if (hooks.has_disk_space()) return copy.append(batches);
      return base::fail(base::Errc::kNoSpace, "not enough free disk space for a second copy of the log");
    };
    CO_TRY(co_await aio::run_blocking(set_.reactor(), write));
  }
  co_return co_await aio::run_blocking(set_.reactor(), [&copy] { return copy.finish(); });
}

aio::Task<base::Result<>> LogRefetch::replace_log(const storage::LogCopy& copy) {
  Partition* partition = find_unchanged();
  if (partition == nullptr) co_return refetch_cancelled();
  // The leader may have compacted less than this replica. If the old cleaner checkpoint survived a crash, the
  // cleaner would take the copy for clean, and drop tombstones without the records that they delete.
  partition->log().set_cleaned_until(std::nullopt);
  if (!co_await set_.save_offsets()) co_return refetch_cancelled();
  partition = find_unchanged();
  if (partition == nullptr) co_return refetch_cancelled();
  CO_TRY(partition->run_as_follower(&Follower::replace_log, copy));
  logger.info("Refetched {} from broker {} up to offset {}", partition->name(), partition->leader(),
              copy.end());
  set_.start_background_work(*partition);
  if (!co_await set_.finish_truncation(key_)) co_return refetch_cancelled();
  partition = set_.find(key_);
  if (partition == nullptr || partition->role() != Role::kFollower ||
      partition->leader_epoch() != stamp_.leader_epoch)
    co_return refetch_cancelled();
  // The fetch session has reported these offsets already, and repeats them only when they change.
  co_return partition->run_as_follower(&Follower::append_from_leader, leader_offsets_,
                                       set_.reactor().wall_ms());
}

}  // namespace penstock::replication
