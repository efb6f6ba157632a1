// Wakes the fetches that wait on one partition, and counts the bytes that have become readable for each.
//
// Lifetime: Call close() before it is destroyed. Threads: It belongs to the partition's reactor.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <utility>

#include "broker/replication/types.h"
#include "broker/replication/wait_list.h"
#include "broker/storage/log.h"

namespace penstock::replication {

// Waits for anything that a parked fetch must see. It stays in the list until it leaves or the list closes.
class ChangeWaiter : public WaitNode {
 public:
  virtual ~ChangeWaiter() = default;
  // `bytes` became readable, at least those wanted. `must_answer` says that the response changed in another
  // way: leadership, epoch, log start, truncation or deletion. It must not call into the partition, but may
  // leave.
  virtual void on_change(std::int64_t bytes, bool must_answer) = 0;
  std::int64_t bytes_wanted = 1;  // Appends wake it only once they add up to this.
  std::int64_t bytes_seen = 0;    // These were appended since the last call.
  Isolation isolation = Isolation::kReadUncommitted;
  bool hears_of_commits = false;   // It reads to the log end, but must respond to a new high watermark.
  bool hears_of_replicas = false;  // See ChangeWaiters::announce_replica_change().
};

class ChangeWaiters {
 public:
  ChangeWaiters(const PartitionKey& key, kafka::Offset last_stable_offset)
      : key_(key), stable_offset_(last_stable_offset) {}

  void add(ChangeWaiter& waiter) { waiters_.push_back(waiter); }
  // Adds the partition's key to `changed` once, when its role, config or log start next changes, or when its
  // log is truncated or replaced. A later call replaces this one.
  void report_next_change(std::weak_ptr<std::set<PartitionKey>> changed) {
    fetcher_changes_ = std::move(changed);
  }

  // Counts bytes that consumers can read once they are committed.
  void count_appended(std::int64_t bytes) { bytes_not_announced_ += bytes; }
  // Wakes the followers.
  void announce_appended(std::int64_t bytes) { notify(Readers::kOfLogEnd, bytes, 0, false); }
  // Wakes the consumers after the high watermark has advanced.
  void announce_committed(const storage::Log& log);
  // Wakes all waiters. Whatever is appended at the removed offsets counts as new.
  void announce_truncation(kafka::Offset log_end_offset);
  // Makes parked consumer fetches read again, because a remote read has finished.
  void announce_remote_read();
  // Wakes the idle watches of rack-aware consumers, because another replica may have to serve them now.
  void announce_replica_change();
  void notify_all();
  void notify_fetcher();
  // Wakes and removes all waiters.
  void close();

 private:
  enum class Readers : std::uint8_t { kAll, kOfLogEnd, kOfCommitted };
  // `stable_bytes` count for read_committed consumers.
  void notify(Readers readers, std::int64_t bytes, std::int64_t stable_bytes, bool must_answer);

  const PartitionKey& key_;  // It belongs to the owner of this object.
  WaitList<ChangeWaiter> waiters_;
  std::weak_ptr<std::set<PartitionKey>> fetcher_changes_;
  std::int64_t bytes_not_announced_ = 0;  // These are appended, but not yet readable.
  std::int64_t bytes_not_stable_ = 0;     // These are below the high watermark, and may not be stable yet.
  kafka::Offset stable_offset_;           // This is the last stable offset that was announced.
};

}  // namespace penstock::replication
