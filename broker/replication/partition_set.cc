#include "broker/replication/partition_set.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/aio/sleep.h"
#include "broker/replication/appender.h"
#include "broker/replication/commit_wait.h"
#include "broker/replication/disk_reads.h"
#include "broker/replication/logger.h"
#include "broker/replication/offset_search.h"
#include "broker/replication/restored_append.h"
#include "broker/storage/truncation.h"
#include "kafka/decompression_memory.h"

namespace penstock::replication {

using kafka::ErrorCode;

namespace {
constexpr std::int64_t kDelayMaxMs = 10L * 365 * 86'400'000;
// A request that follows the previous one this closely suggests that more are ready to be read.
constexpr base::Duration kBusyGapMax = base::microseconds(50);
// Above this size, copying the records costs more than a share of a write saves.
constexpr std::size_t kGatheredRequestBytesMax = 4 << 10;
constexpr std::size_t kGatheredMax = 64;
constexpr base::Duration kNoSpaceRetryInterval = base::seconds(1);
// Kafka ignores the timeout of a request with acks=1, so its producer may have set any value.
constexpr base::Duration kAcksOneTimeoutMin = base::seconds(30);
}  // namespace

PartitionSet::~PartitionSet() = default;

Partition* PartitionSet::find(const PartitionKey& key) {
  const auto found = partitions_.find(key);
  return found == partitions_.end() ? nullptr : found->second.get();
}

Leader* PartitionSet::find_leader(const PartitionKey& key) {
  Partition* partition = find(key);
  return partition == nullptr ? nullptr : partition->as_leader();
}

void PartitionSet::add(std::unique_ptr<Partition> partition) {
  const PartitionKey key = partition->key();
  partition->set_peers(peers_, reactor_.now());
  partition->set_leader_context(leader_context_);
  partition->disk_account() =
      admission_->open_account(key.topic_id, partition->topic(), partition->log().size_bytes());
  partition->exchange_sweep_row(&sweeps_.add(key));
  partition->set_failure_listener(disk_failure_);
  partition->set_damage_listener(damage_found_);
  if (partition->log().recovery().needs_repair && damage_found_) damage_found_(key);
  const bool is_new = partitions_.emplace(key, std::move(partition)).second;
  BASE_ASSERT(is_new, "a partition is added twice");
}

std::unique_ptr<storage::Log> PartitionSet::remove(const PartitionKey& key) {
  const auto found = partitions_.find(key);
  if (found == partitions_.end()) return nullptr;
  const std::unique_ptr<Partition> partition = std::move(found->second);
  partitions_.erase(found);
  sweeps_.remove(*partition->exchange_sweep_row(nullptr));
  awaiting_lease_.erase(key);
  partition->disk_account().settle(0);
  return partition->release_log();
}

std::vector<PartitionKey> PartitionSet::keys(Sweep sweep) const { return sweeps_.pending(sweep); }

void PartitionSet::begin_stop() {
  is_stopping_ = true;
  hurry_.cancel();
}

aio::Task<> PartitionSet::stop() {
  begin_stop();
  co_await gate_.close();
}

void PartitionSet::end_deletion_delays() {
  if (!is_stopping_) std::exchange(hurry_, {}).cancel();
}

namespace {
AppendRequest request_of(const ProduceBatch& batch, const ProduceItem& item) {
  return {.records = item.records,
          .acks = batch.acks,
          .produce_version = batch.produce_version,
          .transaction = item.transaction,
          .owner = item.owner};
}

// The records of a restore or a mirror name the offset that they follow, so a request cannot overtake
// another.
bool is_bulk_copy(const ProduceBatch& batch) {
  return !batch.transaction && !batch.items.empty() &&
         is_restored_append(batch.items.front().owner, batch.items.front().records);
}
}  // namespace

struct PartitionSet::Produce {
  Produce(ProduceBatch of, aio::Reactor& reactor)
      : batch(std::move(of)), outcomes(batch.items.size()), waits(reactor) {}

  // A compressed batch of a few bytes can have a thousand invalid records. Beyond the limit, a batch reports
  // only its own error, which then applies to all of its records.
  void limit_record_errors(AppendOutcome& outcome) {
    constexpr std::size_t kRecordErrorsPerRequestMax = 2000;
    if (record_errors >= kRecordErrorsPerRequestMax)
      outcome.record_errors = std::vector<kafka::RecordError>();
    record_errors += outcome.record_errors.size();
  }

  std::size_t record_errors = 0;
  ProduceBatch batch;
  std::vector<AppendOutcome> outcomes;
  CommitWaits waits;
  bool is_gathered = false;                 // It is in `gathered_`.
  std::vector<aio::Completion<bool>> late;  // Set when what was put off has its outcome. Grows meanwhile.
};

aio::Task<std::vector<AppendOutcome>> PartitionSet::produce(ProduceBatch batch) {
  Produce produce(std::move(batch), reactor_);
  if (is_bulk_copy(produce.batch) && gate_.enter()) {
    for (std::size_t i = 0; i < produce.batch.items.size(); ++i) {
      co_await next_bulk_slice(produce.batch.items[i].key);
      append_when_open(produce, i);
    }
    gate_.leave();
  } else if (should_gather(produce.batch) && gate_.enter()) {
    produce.is_gathered = true;
    gathered_.push_back(&produce);
    if (gathered_.size() < kGatheredMax) co_await aio::yield(reactor_);
    if (produce.is_gathered) append_gathered();
    gate_.leave();
  } else {
    append_gathered();  // These came first.
    if (produce.batch.transaction) co_await verifications_.begin(produce.batch, produce.outcomes);
    append_items(produce);
    if (produce.batch.transaction) verifications_.end(produce.batch);
  }
  for (std::size_t i = 0; i < produce.late.size(); ++i) {
    const aio::Completion<bool> done = produce.late[i];
    co_await done.wait();
  }
  produce.batch.owner.reset();
  const base::Duration timeout = produce.batch.timeout;
  ++waiting_writes_;
  co_await produce.waits.wait(produce.batch.acks == 1 ? std::max(timeout, kAcksOneTimeoutMin) : timeout);
  --waiting_writes_;
  co_return std::move(produce.outcomes);
}

// An append during a writeback can block the reactor, so bulk work waits here instead.
aio::Task<> PartitionSet::next_bulk_slice(PartitionKey key) {
  // The call can take more than a second on a saturated disk. A mirror's append times out after 5 s.
  constexpr base::Duration kWaitMax = base::seconds(3);
  const base::MonoTime deadline = reactor_.now() + kWaitMax;
  while (writebacks_.contains(key) && reactor_.now() < deadline)
    std::ignore = co_await aio::sleep_until(reactor_, deadline, writebacks_.find(key)->second.token());
  co_await bulk_share_.next_slice();
}

bool PartitionSet::should_gather(const ProduceBatch& batch) {
  std::size_t bytes = 0;
  for (const ProduceItem& item : batch.items) bytes += item.records.size();
  if (!batch.may_gather || batch.transaction || bytes > kGatheredRequestBytesMax) return false;
  if (!gathered_.empty()) return true;
  const base::MonoTime now = reactor_.now();
  return now <= std::exchange(busy_until_, now + kBusyGapMax);
}

// No other code may run between the first append and the last write, so nothing here resumes a request.
void PartitionSet::append_gathered() {
  if (gathered_.empty()) return;
  // A shared write cannot be undone if it fails with ENOSPC.
  is_sharing_writes_ = gathered_.size() > 1 && !admission_->is_low();
  for (Produce* produce : gathered_) {
    produce->is_gathered = false;
    append_items(*produce);
  }
  gathered_.clear();
  if (!std::exchange(is_sharing_writes_, false)) return;
  const base::MonoTime now = reactor_.now();
  for (const Unwritten& append : unwritten_) append.partition->end_shared_write(now);
  for (const auto& [partition, produce, item] : unwritten_) {
    AppendOutcome& outcome = produce->outcomes[item];
    if (outcome.is_ok() && partition->role() != Role::kLeader) {
      outcome = {};
      outcome.error = ErrorCode::kKafkaStorageError;
      note_outcome(produce->batch.items[item], outcome);
    }
    follow_up(*partition, produce->batch.acks, outcome, produce->waits);
  }
  unwritten_.clear();
  // Responding to these takes a while, and the reactor is still busy afterwards.
  busy_until_ = base::MonoTime::max();
}

void PartitionSet::append_items(Produce& produce) {
  for (std::size_t i = 0; i < produce.batch.items.size(); ++i) append_when_open(produce, i);
}

void PartitionSet::append_when_open(Produce& produce, std::size_t i) {
  if (!produce.outcomes[i].is_ok()) return note_outcome(produce.batch.items[i], produce.outcomes[i]);
  const PartitionKey& key = produce.batch.items[i].key;
  Partition* partition = find(key);
  if (partition == nullptr || !waker_.is_needed(*partition) || !may_append(*partition, produce, i))
    return append_item(produce, i);
  const aio::Completion<bool> done;
  produce.late.push_back(done);
  waker_.wake(key, [this, &produce, i, done] {
    append_item(produce, i);
    done.set(true);
  });
}

// Who may not hears it at once.
bool PartitionSet::may_append(const Partition& partition, const Produce& produce, std::size_t i) const {
  return !partition.is_truncation_unsaved() &&
         !partition.refuse_append(request_of(produce.batch, produce.batch.items[i]));
}

void PartitionSet::append_item(Produce& produce, std::size_t i) {
  const ProduceItem& item = produce.batch.items[i];
  const std::uint64_t client = produce.batch.client;
  AppendOutcome& outcome = produce.outcomes[i];
  Partition* partition = find_to_append(item, outcome);
  if (partition == nullptr) return note_outcome(item, outcome);
  const base::MonoTime now = reactor_.now();
  if (produce.batch.is_retry_wanted && partition->role() == Role::kLeader &&
      knows_producer(*partition, item.records)) {
    outcome.error = ErrorCode::kNotLeaderOrFollower;
    return note_outcome(item, outcome);
  }
  AppendRequest request = request_of(produce.batch, item);
  request.quick_bytes_max = late_appends_.quick_bytes();
  outcome.takes_long = late_appends_.is_before(client, item.key);
  if (!outcome.takes_long) {
    request.may_be_first = first_batches_.may_be_first(item.key, item.records, now);
    if (is_sharing_writes_) {
      partition->begin_shared_write();
      unwritten_.push_back({.partition = partition, .produce = &produce, .item = i});
    }
    outcome = partition->append(request, decompressor_, now, reactor_.wall_ms());
    produce.limit_record_errors(outcome);
    if (!outcome.takes_long) first_batches_.note(item.key, item.records, outcome, now);
    late_appends_.unpacked(outcome.unpacked_bytes);
  }
  if (!outcome.takes_long) {
    if (!is_sharing_writes_) follow_up(*partition, produce.batch.acks, outcome, produce.waits);
    return;
  }
  outcome = {};
  outcome.error = ErrorCode::kNotLeaderOrFollower;  // Until it has had its turn.
  const aio::Completion<bool> done;
  auto run = [this, &produce, i] { return append_late(produce, i); };
  if (late_appends_.add(client, {.key = item.key, .run = std::move(run), .done = done}))
    produce.late.push_back(done);
}

void PartitionSet::note_outcome(const ProduceItem& item, AppendOutcome& outcome) {
  first_batches_.note(item.key, item.records, outcome, reactor_.now());
}

Partition* PartitionSet::find_to_append(const ProduceItem& item, AppendOutcome& outcome) {
  Partition* partition = find(item.key);
  if (partition == nullptr) outcome.error = ErrorCode::kNotLeaderOrFollower;
  return partition;
}

void PartitionSet::follow_up(Partition& partition, std::int16_t acks, AppendOutcome& outcome,
                             CommitWaits& waits) {
  // A refused batch can be waiting for a job that reads or evicts producers.
  if (!outcome.is_ok()) return start_background_work(partition);
  if (waits.add_write(*partition.as_leader(), acks, outcome) && acks == 1)
    awaiting_lease_.insert(partition.key());
  start_background_work(partition);
}

aio::Task<> PartitionSet::append_late(Produce& produce, std::size_t i) {
  const ProduceItem& item = produce.batch.items[i];
  AppendOutcome& outcome = produce.outcomes[i];
  AppendRequest request = request_of(produce.batch, item);
  const auto find_open = [&]() -> Partition* {
    Partition* found = find_to_append(item, outcome);
    auto refusal = found == nullptr ? std::nullopt : found->refuse_append(request);
    if (found != nullptr && !refusal) return found;
    if (refusal) outcome = std::move(*refusal);
    note_outcome(item, outcome);
    return nullptr;
  };
  Partition* partition = gate_.is_closed() ? nullptr : find_open();
  if (partition == nullptr) co_return;
  auto check = [records = item.records, rules = rules_for(request, partition->config()),
                name = partition->name(),
                wall_ms = reactor_.wall_ms()]() -> base::Result<kafka::RecordVerdict> {
    kafka::Decompressor decompressor;
    const kafka::DecompressionScope scope(decompressor);
    return kafka::validate_produced(records, rules, wall_ms, name, decompressor);
  };
  auto verdict = co_await run_read(disk_reads(), &DiskReads::validations, reactor_, std::move(check));
  BASE_ASSERT(verdict.has_value(), "a validation has no deadline, and its queue is never closed");
  // Meanwhile the partition may have gone, or be led by another.
  partition = find_open();
  if (partition == nullptr) co_return;
  request.may_be_first = first_batches_.may_be_first(item.key, item.records, reactor_.now());
  outcome = partition->append_checked(request, std::move(*verdict), reactor_.now(), reactor_.wall_ms());
  produce.limit_record_errors(outcome);
  note_outcome(item, outcome);
  follow_up(*partition, request.acks, outcome, produce.waits);
}

aio::Task<std::vector<DeleteOutcome>> PartitionSet::delete_records(std::vector<Deletion> deletions,
                                                                   base::Duration timeout) {
  std::vector<DeleteOutcome> outcomes(deletions.size());
  std::vector<AppendOutcome> waited(deletions.size());
  CommitWaits waits(reactor_);
  bool is_restore = false;
  for (std::size_t i = 0; i < deletions.size(); ++i) {
    outcomes[i].error = ErrorCode::kNotLeaderOrFollower;
    Partition* partition = find(deletions[i].key);
    if (partition == nullptr) continue;
    outcomes[i] = partition->delete_records(deletions[i].before);
    if (outcomes[i].error != ErrorCode::kNone) continue;
    is_restore |= !partition->config().read_only_owner.empty();
    waited[i].end_offset = partition->log_start_offset();
    waits.add_low_watermark(*partition->as_leader(), waited[i]);
    start_background_work(*partition);
  }
  co_await waits.wait(timeout);
  const bool is_lost_in_crash = is_restore && save_offsets_ && !co_await save_offsets_();
  for (std::size_t i = 0; i < deletions.size(); ++i) {
    if (outcomes[i].error != ErrorCode::kNone) continue;
    outcomes[i].error = is_lost_in_crash ? ErrorCode::kKafkaStorageError : waited[i].error;
    if (!waited[i].is_ok()) continue;
    const Leader* leader = find_leader(deletions[i].key);
    outcomes[i].low_watermark = leader != nullptr ? leader->low_watermark() : waited[i].end_offset;
  }
  co_return outcomes;
}

aio::Task<OffsetAnswer> PartitionSet::find_offset(PartitionKey key, std::int64_t timestamp,
                                                  Isolation isolation,
                                                  kafka::LeaderEpoch current_leader_epoch,
                                                  base::MonoTime remote_deadline) {
  const OffsetAnswer gone{.error = ErrorCode::kNotLeaderOrFollower};
  Partition* partition = find(key);
  if (partition == nullptr) co_return gone;
  if (const auto known = partition->known_offset(timestamp, isolation, current_leader_epoch))
    co_return *known;
  if (timestamp == kLatestTieredTimestamp || timestamp == kEarliestPendingUploadTimestamp)
    co_return tiered_offset(*this, *partition, timestamp);
  const FoundOffset found = co_await search_by_time(*this, key, timestamp, remote_deadline);
  partition = find(key);
  if (partition == nullptr) co_return gone;
  if (!found) co_return OffsetAnswer{.error = found.error()};
  co_return partition->found_offset(*found, isolation, current_leader_epoch);
}

void PartitionSet::start_background_work(Partition& partition) {
  for (storage::BackgroundJob& job : partition.log().take_jobs()) {
    aio::spawn(gate_, "log job", run_job(partition.key(), std::move(job)));
  }
  if (partition.is_flush_wanted()) aio::spawn(gate_, "flush", run_flushes(partition.key()));
  if (partition.is_truncation_unsaved() && truncating_.insert(partition.key()).second)
    aio::spawn(gate_, "truncation", end_truncation(partition.key()));
}

aio::Task<base::Result<>> PartitionSet::run_until_stored(PartitionKey key,
                                                         std::function<base::Result<>()> work) {
  for (bool is_first = true;; is_first = false) {
    const base::Result<> outcome = co_await aio::run_blocking(reactor_, [&work] { return work(); });
    if (outcome || outcome.error().code() != base::Errc::kNoSpace) co_return outcome;
    const Partition* partition = find(key);
    if (partition == nullptr || is_stopping_) co_return outcome;
    if (is_first)
      logger.warn("Partition {} is waiting for disk space: {}", partition->name(), outcome.error().what());
    std::ignore = co_await aio::sleep_for(reactor_, kNoSpaceRetryInterval, hurry_.token());
  }
}

aio::Task<> PartitionSet::run_job(PartitionKey key, storage::BackgroundJob job) {
  if (job.delay_ms > 0) {
    const base::Duration delay = base::milliseconds(std::min(job.delay_ms, kDelayMaxMs));
    if (!admission_->is_low()) std::ignore = co_await aio::sleep_for(reactor_, delay, hurry_.token());
    if (is_stopping_) co_return;
  }
  const auto writeback =
      job.may_block_appends ? std::optional(writebacks_.emplace(key, aio::CancelSource())) : std::nullopt;
  const base::Result<> outcome = co_await run_until_stored(key, [&job] { return job.run(); });
  if (writeback) writebacks_.extract(*writeback).mapped().cancel();
  if (outcome) co_return;
  if (Partition* partition = find(key)) partition->fail(outcome.error().context(job.what));
}

// Group commit: one flush at a time, which covers everything appended before it began.
aio::Task<> PartitionSet::run_flushes(PartitionKey key) {
  for (Partition* partition = find(key); partition != nullptr && partition->is_flush_wanted();
       partition = find(key)) {
    storage::FlushJob job = partition->begin_flush();
    const base::Result<> outcome = co_await run_until_stored(key, [&job] { return job.run(); });
    partition = find(key);
    if (partition == nullptr) co_return;
    partition->end_flush(job, outcome, reactor_.now(), reactor_.wall_ms());
    if (partition->role() == Role::kFollower && follower_flushed_) follower_flushed_();
  }
}

aio::Task<> PartitionSet::end_truncation(PartitionKey key) {
  std::ignore = co_await finish_truncation(key);
  truncating_.erase(key);
}

aio::Task<bool> PartitionSet::finish_truncation(PartitionKey key) {
  Partition* partition = find(key);
  if (partition == nullptr) co_return false;
  if (const auto truncation = partition->log().truncation()) {
    // What fails there, finish_truncation() finds.
    std::ignore = co_await run_read(disk_reads_, &DiskReads::truncations, reactor_,
                                    [&truncation] { return truncation->run(); });
    partition = find(key);
    if (partition == nullptr) co_return false;
    if (partition->log().truncation() == truncation && !partition->finish_truncation()) co_return false;
  }
  if (save_offsets_ && !co_await save_offsets_()) co_return false;
  partition = find(key);
  if (partition == nullptr) co_return false;
  partition->truncation_saved();
  if (partition->is_flush_wanted()) aio::spawn(gate_, "flush", run_flushes(key));
  if (follower_flushed_) follower_flushed_();
  co_return true;
}

void PartitionSet::set_peers(PeersPtr peers) {
  peers_ = std::move(peers);
  for (auto& [key, partition] : partitions_) partition->set_peers(peers_, reactor_.now());
}

void PartitionSet::check_lease() {
  std::erase_if(awaiting_lease_, [this](const PartitionKey& key) {
    Leader* leader = find_leader(key);
    return leader == nullptr || !leader->acknowledgements().answer_acks_one(reactor_.now());
  });
}

void PartitionSet::keep_marks() {
  for (const PartitionKey& key : keys(Sweep::kIsr)) {
    if (Leader* leader = find_leader(key)) leader->acknowledgements().keep_mark(reactor_.now());
  }
}

void PartitionSet::set_lost_leaders(std::set<kafka::NodeId> leaders) {
  if (leaders == lost_leaders_) return;
  lost_leaders_ = std::move(leaders);
  for (auto& [key, partition] : partitions_) {
    if (is_leader_lost(partition->leader())) partition->changes().announce_replica_change();
  }
}

void PartitionSet::send_proposal(Leader& leader) {
  if (!send_proposal_) return;
  if (auto proposal = leader.take_isr_proposal()) send_proposal_(std::move(*proposal));
}

void PartitionSet::on_follower_fetch(Partition& partition, const FollowerFetch& fetch) {
  Leader* leader = partition.as_leader();
  if (leader == nullptr) return;
  leader->on_follower_fetch(fetch, reactor_.now());
  send_proposal(*leader);
}

void PartitionSet::check_isr(Partition& partition) {
  Leader* leader = partition.as_leader();
  if (leader == nullptr) return;
  leader->check_isr(reactor_.now());
  send_proposal(*leader);
}

void PartitionSet::on_isr_answer(const PartitionKey& key, const IsrAnswer& answer) {
  Leader* leader = find_leader(key);
  if (leader == nullptr) return;
  leader->on_isr_answer(answer, reactor_.now());
  send_proposal(*leader);
}

}  // namespace penstock::replication
