// Decides whether a leader may have been replaced without knowing it, and so must not acknowledge records.
// docs/adr/0038-isolated-leaders.md has the rules.
//
// Threads: Any thread may call any function. It has no effect until renew() is called.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <set>

#include "base/clock.h"
#include "broker/replication/isr_state.h"

namespace penstock::replication {

class LeaderLease {
 public:
  // `fetch_wait` is how long the fetch of a healthy follower may wait at the leader.
  void configure(base::Duration duration, base::Duration fetch_wait);
  // Sets when the broker's metadata was last known to be current. MonoTime::max() disables the lease.
  void renew(base::MonoTime confirmed_at) { confirmed_at_ = confirmed_at; }
  // Sets the unfenced brokers that follow partitions of that reactor, but fetch none of them.
  void set_silent_followers(std::size_t reactor, std::set<kafka::NodeId> brokers);

  bool has_expired(base::MonoTime now) const { return confirmed_at_.load() < now - duration_.load(); }
  // Returns after how long without a fetch a follower counts as silent.
  base::Duration follower_timeout() const { return follower_timeout_; }
  bool may_append(const IsrState& isr, std::int32_t min_insync_replicas, std::int16_t acks,
                  base::MonoTime now) const;

 private:
  std::atomic<base::MonoTime> confirmed_at_ = base::MonoTime::max();
  std::atomic<base::Duration> duration_{};
  std::atomic<base::Duration> follower_timeout_{};
  std::atomic<bool> are_two_brokers_silent_ = false;
  std::mutex mutex_;  // It guards silent_followers_, which may_append() does not read.
  std::map<std::size_t, std::set<kafka::NodeId>> silent_followers_;
};

}  // namespace penstock::replication
