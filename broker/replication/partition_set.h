// The partitions of one reactor, and what handlers and coordinators do with several of them at once.
//
// Threads: its reactor only; reached from others through ReplicaManager.
// Lifetime: owned by ReplicaManager. stop() answers everybody who waits with NOT_LEADER_OR_FOLLOWER.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <unordered_map>
#include <vector>

#include "base/aio/bulk_share.h"
#include "base/aio/cancel.h"
#include "base/aio/gate.h"
#include "base/aio/reactor.h"
#include "base/aio/task.h"
#include "base/error.h"
#include "broker/replication/first_batches.h"
#include "broker/replication/late_appends.h"
#include "broker/replication/log_waker.h"
#include "broker/replication/partition.h"
#include "broker/replication/types.h"
#include "broker/replication/verifications.h"
#include "kafka/compression.h"

namespace penstock::replication {

// One partition's share of a Produce request.
struct ProduceItem {
  PartitionKey key;
  std::span<std::uint8_t> records;                          // Patched in place.
  std::optional<storage::TransactionAppend> transaction{};  // Set once it is verified.
  std::string_view owner{};                                 // See AppendRequest.
};

// What the transactional batches of a request belong to; all are of one producer.
struct ProducingTransaction {
  std::string transactional_id;
  kafka::ProducerId producer_id;
  kafka::ProducerEpoch producer_epoch;
};

struct ProduceBatch {
  std::vector<ProduceItem> items;
  std::int16_t acks = -1;
  std::int16_t produce_version = INT16_MAX;
  base::Duration timeout{};
  std::shared_ptr<const void> owner;  // Of the records' bytes; let go of before the wait for followers.
  std::uint64_t client = 0;           // What one sends to a partition is appended in order.
  std::shared_ptr<const ProducingTransaction> transaction{};  // Null: no batch is transactional.
  bool may_gather = true;  // It may wait for other requests, to share their writes.
  // If this is set, a batch gets a retriable error where its producer's later batches cannot overtake it.
  bool is_retry_wanted = false;
};

class CommitWaits;
class RemoteTier;
struct DiskReads;

class PartitionSet {
 public:
  explicit PartitionSet(aio::Reactor& reactor)
      : reactor_(reactor), late_appends_(reactor, gate_), waker_(*this, gate_), verifications_(*this) {}
  ~PartitionSet();
  PartitionSet(const PartitionSet&) = delete;
  PartitionSet& operator=(const PartitionSet&) = delete;

  aio::Reactor& reactor() { return reactor_; }
  // Resumes when bulk work may append one slice to the partition.
  aio::Task<> next_bulk_slice(PartitionKey key);

  // Null when there is none. Not kept across a suspension.
  Partition* find(const PartitionKey& key);
  // Returns null unless this broker leads the partition.
  Leader* find_leader(const PartitionKey& key);
  void add(std::unique_ptr<Partition> partition);
  // Everybody who waits is answered. The log is given back, to be closed or deleted; null when there is none.
  std::unique_ptr<storage::Log> remove(const PartitionKey& key);
  // No background work starts any more; resumes when what runs has ended. What was to be done later is left
  // to the next start.
  aio::Task<> stop();
  // Ends the delays of background work and its waits for disk space. stop() does that too.
  void begin_stop();
  template <typename Visit>
  void for_each(Visit visit) {
    for (auto& [key, partition] : partitions_) visit(*partition);
  }
  std::size_t size() const { return partitions_.size(); }
  // Returns the partitions that are pending for `sweep`, so that a loop can visit them in several turns.
  std::vector<PartitionKey> keys(Sweep sweep = Sweep::kAll) const;

  // What of DeleteRecords is for this reactor: resumes when every replica in service has followed, or after
  // `timeout` with REQUEST_TIMED_OUT.
  struct Deletion {
    PartitionKey key;
    kafka::Offset before;  // -1: the high watermark.
  };
  aio::Task<std::vector<DeleteOutcome>> delete_records(std::vector<Deletion> deletions,
                                                       base::Duration timeout);

  // Appends in the order of the items; with acks=all resumes when all are replicated, failed or timed out.
  aio::Task<std::vector<AppendOutcome>> produce(ProduceBatch batch);

  // Ends transactions. Resumes when all markers are replicated, failed or timed out.
  aio::Task<std::vector<kafka::ErrorCode>> write_markers(std::vector<TransactionMarker> markers,
                                                         base::Duration timeout);

  // A coordinator's batch: appended at once. NOT_LEADER_OR_FOLLOWER, NOT_ENOUGH_REPLICAS, MESSAGE_TOO_LARGE,
  // KAFKA_STORAGE_ERROR.
  // A batch of a transaction is verified before; the marker that ends one needs none.
  AppendOutcome append_internal(const PartitionKey& key, std::span<std::uint8_t> batch,
                                std::optional<storage::TransactionAppend> transaction = std::nullopt);
  AppendOutcome append_internal(const TransactionMarker& marker);
  // Asks the coordinator of a transaction in which a coordinator here is about to append.
  aio::Task<std::expected<storage::TransactionAppend, kafka::ErrorCode>> verify_internal(PartitionKey key,
                                                                                         Verification what) {
    return verifications_.verify_internal(key, std::move(what));
  }
  // kNone once the high watermark is at end_offset; REQUEST_TIMED_OUT, NOT_LEADER_OR_FOLLOWER.
  aio::Task<kafka::ErrorCode> wait_committed(PartitionKey key, kafka::Offset end_offset,
                                             base::Duration timeout);

  // Whoever leads: resumes when the high watermark is above `offset`, when something else has changed, or
  // when `given_up` is cancelled.
  aio::Task<> wait_past(PartitionKey key, kafka::Offset offset, aio::CancelToken given_up);

  // ListOffsets: looks through the log beside the reactor where it has to. A search in remote storage ends
  // at `remote_deadline`.
  aio::Task<OffsetAnswer> find_offset(PartitionKey key, std::int64_t timestamp, Isolation isolation,
                                      kafka::LeaderEpoch current_leader_epoch,
                                      base::MonoTime remote_deadline = base::MonoTime::max());

  // Opens the file of a log that rests, beside the reactor.
  void wake(const Partition& partition) { waker_.wake(partition.key()); }

  // Starts the disk work that the partition's log has come up with. After appends, retention, truncation.
  void start_background_work(Partition& partition);

  // Resumes when the partition wants no flush any more; see Partition::is_flush_wanted().
  aio::Task<> run_flushes(PartitionKey key);

  // Ends a truncation: its log's files are cut beside the reactor, then the checkpoint files say so. False
  // when that failed.
  aio::Task<bool> finish_truncation(PartitionKey key);

  // Null until the first image. Changes of the ISR that follow from new ones are sent.
  void set_peers(PeersPtr peers);
  const PeersPtr& peers() const { return peers_; }
  // Where proposals of led partitions go; without it the ISR stays as the image has it.
  using SendProposal = std::function<void(IsrProposal)>;
  void set_proposal_sender(SendProposal send) { send_proposal_ = std::move(send); }
  void on_follower_fetch(Partition& partition, const FollowerFetch& fetch);
  // Set it before the first partition is added.
  void set_disk_admission(std::shared_ptr<DiskAdmission> admission) { admission_ = std::move(admission); }
  DiskAdmission& disk_admission() const { return *admission_; }
  // Removes the files that file.delete.delay.ms is keeping.
  void end_deletion_delays();
  // Null: nothing is throttled. Outlives this.
  void set_quotas(ReplicationQuotas* quotas) { quotas_ = quotas; }
  ReplicationQuotas* quotas() { return quotas_; }
  // Its parts outlive the partitions. Set them before the first partition is added.
  LeaderContext& leader_context() { return leader_context_; }
  // Returns whether any Produce request waits for its records to be replicated or flushed.
  bool has_waiting_writes() const { return waiting_writes_ > 0; }
  // Answers the acks=1 requests that no longer have to wait, because the lease or a mark was confirmed.
  void check_lease();
  // Marks the partitions that have acknowledged records above the high watermark.
  void keep_marks();
  // These leaders do not respond, and may have removed this broker from their ISRs without its knowledge.
  void set_lost_leaders(std::set<kafka::NodeId> leaders);
  bool is_leader_lost(kafka::NodeId leader) const { return lost_leaders_.contains(leader); }
  // This is follower.fetch.last.tiered.offset.enable. Any thread may set it.
  void set_skips_uploaded_records(bool is_enabled) { skips_uploaded_records_ = is_enabled; }
  bool skips_uploaded_records() const { return skips_uploaded_records_; }
  // Null: no transaction begins here. Outlives this.
  void set_verification_terms(const VerificationTerms* terms) { verifications_.set_terms(terms); }
  // Null: any number of reads may wait for the disk at once. Outlives this.
  void set_disk_reads(DiskReads* reads) { disk_reads_ = reads; }
  DiskReads* disk_reads() { return disk_reads_; }
  // It is null if this broker has no tiered storage. It outlives stop().
  void set_remote_tier(RemoteTier* tier) { remote_tier_ = tier; }
  RemoteTier* remote_tier() { return remote_tier_; }
  void check_isr(Partition& partition);
  void on_isr_answer(const PartitionKey& key, const IsrAnswer& answer);
  // Called with the error of each partition that the disk has failed. Before the first one is added.
  void on_disk_failure(std::function<void(const base::Error&)> call) { disk_failure_ = std::move(call); }
  // Called with a log in which somebody has found damage. To be set before there are partitions.
  void on_damage(Partition::DamageListener call) { damage_found_ = std::move(call); }
  void report_damage(const PartitionKey& key) const {
    if (damage_found_) damage_found_(key);
  }
  // Writes the checkpoint files with what the logs say now; false when that failed. Without it nobody does.
  void set_offsets_saver(std::function<aio::Task<bool>()> save) { save_offsets_ = std::move(save); }
  aio::Task<bool> save_offsets() { co_return !save_offsets_ || co_await save_offsets_(); }
  // Called with each follower's replica whose flush has ended, or whose truncation is saved.
  void on_follower_flushed(std::function<void()> call) { follower_flushed_ = std::move(call); }

 private:
  template <typename Append>
  AppendOutcome append_for_coordinator(const PartitionKey& key, Append append);
  // Where a client may append; null with the reason in `outcome`.
  Partition* find_to_append(const ProduceItem& item, AppendOutcome& outcome);
  // A request under way; appends that come late refer to it.
  struct Produce;
  // Under load, small requests wait until the reactor has read the other ready sockets. Then they are
  // appended in their order of arrival, with one write for each partition. See docs/adr/0029-request-path.md.
  bool should_gather(const ProduceBatch& batch);
  void append_gathered();
  void append_items(Produce& produce);
  void append_when_open(Produce& produce, std::size_t i);
  bool may_append(const Partition& partition, const Produce& produce, std::size_t i) const;
  void append_item(Produce& produce, std::size_t i);
  void note_outcome(const ProduceItem& item, AppendOutcome& outcome);
  // What an append of a client leaves to be waited for and to be done.
  void follow_up(Partition& partition, std::int16_t acks, AppendOutcome& outcome, CommitWaits& waits);
  // Checks beside the reactor, then appends.
  aio::Task<> append_late(Produce& produce, std::size_t i);
  void send_proposal(Leader& leader);
  // Runs `work` on the blocking pool, and repeats it while it fails for lack of disk space.
  aio::Task<base::Result<>> run_until_stored(PartitionKey key, std::function<base::Result<>()> work);
  aio::Task<> run_job(PartitionKey key, storage::BackgroundJob job);
  aio::Task<> end_truncation(PartitionKey key);

  aio::Reactor& reactor_;
  aio::BulkShare bulk_share_{reactor_};
  LeaderContext leader_context_;
  std::shared_ptr<DiskAdmission> admission_ = std::make_shared<DiskAdmission>();
  SweepTable sweeps_;  // It outlives the partitions, which point to their rows.
  std::unordered_map<PartitionKey, std::unique_ptr<Partition>> partitions_;
  kafka::Decompressor decompressor_;
  PeersPtr peers_;
  SendProposal send_proposal_;
  std::atomic<bool> skips_uploaded_records_ = false;
  ReplicationQuotas* quotas_ = nullptr;
  std::size_t waiting_writes_ = 0;
  std::set<kafka::NodeId> lost_leaders_;
  DiskReads* disk_reads_ = nullptr;
  RemoteTier* remote_tier_ = nullptr;
  std::set<PartitionKey> awaiting_lease_;  // These partitions may have acks=1 requests for check_lease().
  bool is_stopping_ = false;
  aio::CancelSource hurry_;  // It ends the delays of background jobs.
  std::function<void()> follower_flushed_;
  // Each running job that may block appends has an entry, which it cancels when it ends.
  std::multimap<PartitionKey, aio::CancelSource> writebacks_;
  std::set<PartitionKey> truncating_;  // What background work sees to already.
  std::function<aio::Task<bool>()> save_offsets_;
  std::function<void(const base::Error&)> disk_failure_;
  Partition::DamageListener damage_found_;
  FirstBatches first_batches_;
  // An append of append_gathered() whose write is still to come.
  struct Unwritten {
    Partition* partition;
    Produce* produce;
    std::size_t item;
  };
  std::vector<Produce*> gathered_;  // It has at most kGatheredMax requests.
  std::vector<Unwritten> unwritten_;
  bool is_sharing_writes_ = false;
  base::MonoTime busy_until_ = base::MonoTime::min();
  LateAppends late_appends_;
  LogWaker waker_;
  Verifications verifications_;
  aio::Gate gate_;
};

}  // namespace penstock::replication
