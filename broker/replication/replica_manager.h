// The replicas of this broker, spread over the reactors.
//
// A partition belongs to the reactor that stable_hash() names; the map is never written down. Who needs a
// partition of another reactor sends one message per reactor and request, with everything in it.
//
// Threads: owner() and set() from any thread; a PartitionSet is touched only on its reactor; start, apply and
// stop on the reactor given as `home`, one at a time.
// Lifetime: stop() before destruction. Reactors, disk and log directory outlive it.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/aio/cancel.h"
#include "base/aio/completion.h"
#include "base/aio/gate.h"
#include "base/aio/reactor.h"
#include "base/aio/task.h"
#include "base/aio/transport.h"
#include "broker/replication/config.h"
#include "broker/replication/disk_reads.h"
#include "broker/replication/isr_mailbox.h"
#include "broker/replication/leader_lease.h"
#include "broker/replication/marked_partitions.h"
#include "broker/replication/partition_set.h"
#include "broker/replication/types.h"
#include "broker/storage/log_config.h"
#include "broker/storage/log_directory.h"

namespace penstock::storage {
class ActiveFiles;
class ProducerBudget;
class SegmentCache;
class TailCacheBudget;
}  // namespace penstock::storage

namespace penstock::replication {

// A topic's configuration, as the image resolves it.
struct TopicSettings {
  storage::LogConfig log;
  PartitionConfig partition;
};

// What records of the metadata log have taken from this broker: nobody misses it when it is deleted. That an
// image lacks a topic does not say so; the metadata may be lost, or from a backup.
struct GivenUp {
  std::set<base::Uuid> topics;      // Deleted.
  std::set<PartitionKey> replicas;  // Other brokers have them now.
  bool contains(const PartitionKey& key) const {
    return topics.contains(key.topic_id) || replicas.contains(key);
  }
  bool is_empty() const { return topics.empty() && replicas.empty(); }
};

// What a new image changes for this broker.
struct LocalChanges {
  enum class Scope : std::uint8_t {
    kPast,  // The image may be one of long ago. Logs that fit are opened; none is made, moved or removed.
    kChange,
    kAll,  // `hosted` is all that this broker has to have. What else is on its disk goes, or is a stray.
  };
  Scope scope = Scope::kChange;
  PeersPtr peers;  // Null: as before.
  struct Hosted {
    LocalReplica replica;
    TopicSettings settings;
  };
  std::vector<Hosted> hosted;         // New here, or with another leader, epoch, ISR or replica list.
  std::vector<PartitionKey> removed;  // No longer assigned here. The log goes too if it is given up.
  struct Succession {
    PartitionKey key;
    kafka::NodeId leader;
    kafka::LeaderEpoch leader_epoch;
  };
  // These are the new leader epochs of partitions that are not hosted here. A removed replica's writes may
  // still be waiting for one of them.
  std::vector<Succession> successions;
  GivenUp given_up;
  struct Configured {
    base::Uuid topic_id;
    TopicSettings settings;
  };
  std::vector<Configured> configured;
};

// What replication needs of the world outside. Everything outlives the ReplicaManager.
struct ReplicaLinks {
  std::vector<aio::Transport*> transports;  // One per reactor, in their order.
  ControllerLink controller;                // Called on `home`.
};

struct NewLeader;

class ReplicaManager {
 public:
  ReplicaManager(kafka::NodeId self, const ReplicationConfig& config, std::vector<aio::Reactor*> reactors,
                 storage::LogDirectory& logs);
  ~ReplicaManager();
  ReplicaManager(const ReplicaManager&) = delete;
  ReplicaManager& operator=(const ReplicaManager&) = delete;

  kafka::NodeId self() const { return self_; }
  const ReplicationConfig& config() const { return config_; }
  const storage::LogDirectory& logs() const { return logs_; }
  // The budget has no limit until one is set. Any thread may use it.
  storage::ProducerBudget& producer_budget() { return *producer_budget_; }
  storage::TailCacheBudget& tail_cache_budget() { return *tail_cache_budget_; }
  storage::SegmentCache& segment_cache() { return *segment_cache_; }
  std::size_t reactor_count() const { return shards_.size(); }
  std::size_t owner(const PartitionKey& key) const { return stable_hash(key) % shards_.size(); }
  // Touched only on its reactor.
  PartitionSet& set(std::size_t owner);
  PartitionSet& set_of(const PartitionKey& key) { return set(owner(key)); }

  // From now on followers fetch and leaders change their ISR. Before start(); without it every replica stays
  // as it is.
  void connect(aio::Reactor& home, ReplicaLinks links);
  // Whether the disk has room for another log beside so many; asked where blocking is allowed. A replica that
  // finds none, or too many files open, goes offline, and is tried again: when other replicas of this broker
  // have changed, and each time later, at most a minute. Before start().
  using HasRoom = std::function<bool(std::size_t logs)>;
  void set_room_check(HasRoom has_room) { has_room_ = std::move(has_room); }
  // Without this call, the volume counts as unlimited. Call it before start().
  void set_disk_admission(const std::shared_ptr<DiskAdmission>& admission);
  DiskAdmission& disk_admission() { return set(0).disk_admission(); }
  // See PartitionSet::on_damage(). Called on any reactor.
  void on_damage(const Partition::DamageListener& call);
  // Asks the coordinators of transactions. Without it no transactional batch is taken from a producer. Before
  // apply(); outlives the requests.
  void set_transaction_verifier(TransactionVerifier* verifier) { verification_terms_.verifier = verifier; }
  // How many files logs may have open to append to, at least one; else half of what the process may. More
  // logs than that are served: idle ones have none open. Before apply().
  void set_active_files_max(std::size_t files_max);
  // Looks at what is on disk and starts the periodic work. ERRORS: those of LogDirectory::partitions().
  aio::Task<base::Result<>> start(aio::Reactor& home);
  // Makes the replicas what the image says. A replica whose log cannot be opened goes offline and is named in
  // the log; the others go on. When it resumes, every partition led here takes requests.
  aio::Task<> apply(aio::Reactor& home, LocalChanges changes);
  // Whether the disk has failed a replica, or the directory itself. It is the only one, so the broker is to
  // end, as Kafka's does with its last one: others can lead what it leads, and nothing that it still says of
  // its logs can be trusted. Any thread.
  bool has_failed() const { return has_failed_; }
  // Returns how many of this broker's replicas are offline because their logs could not be opened. Any
  // thread.
  std::size_t unopened_count() const { return unopened_count_; }
  // Removes the files whose deletion is delayed, and applies retention.
  aio::Task<> free_disk_space(aio::Reactor& home);
  // Deletes what retention lets go of, without waiting for the next check. Nothing while all that was applied
  // is of the past: what a topic is to keep may have changed since.
  aio::Task<> apply_retention(aio::Reactor& home);
  // Stops periodic work, answers who waits, flushes and closes every log and writes the checkpoints. Also the
  // clean-shutdown file, unless the disk failed, a log could not be opened or `broker_epoch` is none: then
  // the broker never got so far as to open its logs.
  aio::Task<base::Result<>> stop(aio::Reactor& home, kafka::BrokerEpoch broker_epoch);

  // --- From any reactor, which is `home` -----------------------------------------------------------------
  // An outcome per item, in their order. With acks=all it resumes when all are replicated, failed or timed
  // out.
  aio::Task<std::vector<AppendOutcome>> produce(aio::Reactor& home, ProduceBatch batch);
  // Appends a coordinator's batch and waits until it is committed.
  aio::Task<AppendOutcome> append_and_commit(aio::Reactor& home, PartitionKey key, base::Bytes batch,
                                             base::Duration timeout);
  // Ends transactions in partitions that are led here; an error per marker, in their order. Resumes when all
  // are replicated, failed or timed out.
  aio::Task<std::vector<kafka::ErrorCode>> write_markers(aio::Reactor& home,
                                                         std::vector<TransactionMarker> markers,
                                                         base::Duration timeout);
  // Moves the beginnings; an outcome per deletion, in their order.
  aio::Task<std::vector<DeleteOutcome>> delete_records(aio::Reactor& home,
                                                       std::vector<PartitionSet::Deletion> deletions,
                                                       base::Duration timeout);
  // Fetches: see fetch.h.

  // The rates of throttled replicas, in bytes per second. From any thread.
  void set_throttled_rates(std::int64_t leader, std::int64_t follower) {
    quotas_.leader.set_rate(leader);
    quotas_.follower.set_rate(follower);
  }
  // Before a coordinator on this broker appends to its partition in a transaction.
  aio::Task<std::expected<storage::TransactionAppend, kafka::ErrorCode>> verify_transaction(
      aio::Reactor& home, PartitionKey key, Verification what);
  // transaction.partition.verification.enable. From any thread.
  void set_partitions_verified(bool is_required) { verification_terms_.is_required = is_required; }
  // This is follower.fetch.last.tiered.offset.enable. Any thread may set it.
  void set_skips_uploaded_records(bool is_enabled);
  // For how long readers of committed records have been held back by a transaction here, at most a few
  // seconds ago. From any thread.
  base::Duration oldest_transaction_age(std::int64_t wall_ms) const;
  // Returns a reactor's contact with each of its leaders, and notes those that it has lost. Call it
  // regularly on that reactor.
  std::vector<LeaderContact> check_leaders(std::size_t owner);
  // Replaces the connections on which that leader's responses are overdue. After a network outage, TCP can
  // take as long again to retransmit. Any thread may call it.
  void reconnect_overdue_fetchers(kafka::NodeId leader);
  LeaderLease& lease() { return lease_; }
  MarkedPartitions& marks() { return marks_; }
  // Call it after the lease has ended for a shutdown, and before the controller hears of that shutdown.
  aio::Task<> keep_marks(aio::Reactor& home);
  // Resumes when no Produce request waits for replication, or after `timeout`. A broker that has handed over
  // calls it before it closes its listeners, so that producers learn what became of their records.
  aio::Task<> drain_writes(aio::Reactor& home, base::Duration timeout);
  // How many of them may wait for the disk at once.
  DiskReads& disk_reads() { return disk_reads_; }

 private:
  struct Shard;
  using Offsets = std::map<storage::TopicPartition, storage::PartitionOffsets>;
  using OffsetList = std::vector<std::pair<storage::TopicPartition, storage::PartitionOffsets>>;

  Shard& shard_of(const PartitionKey& key) { return *shards_[owner(key)]; }
  // A broker that is starting serves no requests, so it can use most of the default blocking pool.
  static constexpr std::size_t kStartupOpenersMax = 8;
  struct Assignment;
  aio::Task<> host_all(aio::Reactor& home, std::vector<LocalChanges::Hosted> hosted, bool may_create);
  aio::Task<> create_logs(aio::Reactor& home, const std::vector<LocalChanges::Hosted>& hosted);
  aio::Task<> host(aio::Reactor& home, std::span<const LocalChanges::Hosted> batch, bool is_present,
                   std::vector<NewLeader>& new_leaders);
  aio::Task<> open_logs(aio::Reactor& home, std::vector<Assignment>& batch, bool is_present);
  // Ensures that the replica has its own directory, and returns the options to open it with.
  aio::Task<base::Result<storage::LogOptions>> prepare_log(aio::Reactor& home,
                                                           const LocalChanges::Hosted& hosted,
                                                           bool is_present);
  void note_unopened(const LocalChanges::Hosted& hosted, const base::Error& error);
  // Runs on the partition's reactor. Returns false if a truncation must be saved first.
  bool install(Assignment& assignment, bool is_present);
  aio::Task<> add_those_without_room(aio::Reactor& home, LocalChanges& changes);
  aio::Task<> try_again(aio::Reactor& home);
  // What lies on disk (replica_leftovers.cc). A log that is not wanted gives up its name; `successor` is the
  // topic that has it now. After an error it has its name still, and must not be taken for the successor's.
  struct OnDisk {
    std::optional<base::Uuid> topic_id;
    bool is_given_up = false;
    PartitionKey key_of(const storage::TopicPartition& name) const {
      return {topic_id.value_or(base::Uuid{}), name.partition};
    }
  };
  aio::Task<base::Result<>> scan(aio::Reactor& home);
  void note_given_up(const LocalChanges& changes);
  aio::Task<> let_go_unwanted(aio::Reactor& home, const LocalChanges& changes);
  aio::Task<base::Result<>> let_go(aio::Reactor& home, storage::TopicPartition name,
                                   std::optional<base::Uuid> successor);
  aio::Task<> remove_files(aio::Reactor& home, storage::BackgroundJob removal);
  aio::Task<> configure(aio::Reactor& home, std::vector<LocalChanges::Configured> configured,
                        bool is_present);
  aio::Task<> follow_successions(aio::Reactor& home,
                                 const std::vector<LocalChanges::Succession>& successions);
  aio::Task<> set_peers(aio::Reactor& home, PeersPtr peers);

  void fail(const base::Error& error);

  // Periodic work.
  using Upkeep = void (*)(Partition&, PartitionSet&);
  aio::Task<> run_upkeep(Shard& shard, base::Duration interval, Sweep sweep, Upkeep upkeep);
  aio::Task<> start_retention(aio::Reactor& home);
  static aio::Task<> watch_transactions(Shard& shard);
  static aio::Task<> look_after_idle(Shard& shard);
  static aio::Task<> look_after_idle_once(Shard& shard, Sweep sweep);
  static aio::Task<bool> look_after_all(Shard& shard, Sweep sweep, Upkeep upkeep);
  aio::Task<> end_deletion_delays(aio::Reactor& home);
  aio::Task<> run_checkpoints(aio::Reactor& home);
  aio::Task<> write_checkpoints(aio::Reactor& home);
  // On `home`: resumes when the checkpoint files say what the logs did now, or later; false when they cannot.
  aio::Task<bool> save_offsets();
  static aio::Task<OffsetList> collect_offsets(Shard& shard, Sweep sweep);
  aio::Task<base::Result<Offsets>> close_logs(Shard& shard);

  const kafka::NodeId self_;
  const ReplicationConfig& config_;
  storage::LogDirectory& logs_;
  std::shared_ptr<storage::ProducerBudget> producer_budget_;
  std::shared_ptr<storage::TailCacheBudget> tail_cache_budget_;
  std::shared_ptr<storage::SegmentCache> segment_cache_;  // Of old segments that are read.
  ReplicationQuotas quotas_;
  LeaderLease lease_;
  MarkedPartitions marks_;
  DiskReads disk_reads_;
  VerificationTerms verification_terms_;
  std::vector<std::unique_ptr<Shard>> shards_;
  std::shared_ptr<IsrMailbox> isr_mailbox_;            // Null unless connected.
  std::map<storage::TopicPartition, OnDisk> on_disk_;  // On `home`, as is `hosted_`.
  std::map<PartitionKey, storage::TopicPartition> hosted_;
  std::map<PartitionKey, LocalChanges::Hosted> without_room_;  // On `home`; no more than are assigned here.
  std::set<PartitionKey> unopened_;                            // On `home`; no more than are assigned here.
  std::atomic<std::size_t> unopened_count_ = 0;
  bool is_trying_again_ = false;
  // Closing this many logs takes 1 GiB, which a fast disk can fill between two checks.
  static constexpr std::size_t kLogsOfRoom = 65'536;
  aio::CancelSource removal_alarm_;  // It ends the delay before the files of deleted logs are removed.
  HasRoom has_room_ = [](std::size_t) { return true; };
  bool is_present_known_ = false;  // On `home`: an image was applied that is not of the past.
  std::atomic<bool> has_failed_ = false;
  std::atomic<bool> is_any_damaged_ = false;       // A log could not be closed for what lies in it.
  std::optional<aio::Completion<bool>> applying_;  // Set while apply() runs: a second one waits.
  aio::CancelSource checkpoint_alarm_;             // Cancelled: do not wait for the interval to pass.
  std::vector<aio::Completion<bool>> checkpoint_waiters_;
  // This is logs_made() at the start of the last checkpoint. It is reset when a log is removed.
  std::optional<std::uint64_t> logs_made_at_checkpoint_;
  aio::CancelSource stopping_;
  aio::Gate gate_;
};

}  // namespace penstock::replication
