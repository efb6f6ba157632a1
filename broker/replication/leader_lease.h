// Decides whether a leader may acknowledge a record that only it has, or might be replaced without that
// record. docs/adr/0038-isolated-leaders.md has the rules.
//
// Threads: One thread calls renew(), and any thread the others. It cannot expire until renew() is called.
#pragma once

#include <algorithm>
#include <atomic>

#include "base/clock.h"

namespace penstock::replication {

class LeaderLease {
 public:
  // `fetch_wait` is how long the fetch of a healthy follower may wait at the leader.
  void configure(base::Duration duration, base::Duration fetch_wait) {
    duration_ = duration;
    peer_timeout_ = std::max<base::Duration>(duration, fetch_wait + base::seconds(1));
  }
  // Sets when the broker's metadata was last known to be current. MonoTime::max() disables the lease.
  void renew(base::MonoTime confirmed_at, base::MonoTime now, bool is_in_doubt) {
    // The controller may just have decided to replace this leader, which only a later round trip reveals.
    if (is_in_doubt || has_expired(now)) doubted_until_ = now + base::seconds(1);
    confirmed_at_ = confirmed_at;
  }
  void begin_shutdown() { is_shutting_down_ = true; }

  bool is_shutting_down() const { return is_shutting_down_; }
  bool has_expired(base::MonoTime now) const { return confirmed_at_.load() < now - duration(); }
  // `handover_until` is the time until which the controller may rely on a handover to the follower.
  bool is_valid(base::MonoTime now, base::MonoTime handover_until) const {
    const base::MonoTime confirmed_at = confirmed_at_;  // renew() writes it last, so it is read first.
    return !is_shutting_down_ && now >= handover_until &&
           confirmed_at >= std::max({now - duration(), doubted_until_.load(), handover_until});
  }
  base::Duration duration() const { return duration_; }
  // Returns after how long a follower or a leader of this broker counts as silent.
  base::Duration peer_timeout() const { return peer_timeout_; }

 private:
  std::atomic<base::MonoTime> confirmed_at_ = base::MonoTime::max();
  std::atomic<base::MonoTime> doubted_until_ = base::MonoTime::min();
  std::atomic<base::Duration> duration_{};
  std::atomic<base::Duration> peer_timeout_{};
  std::atomic<bool> is_shutting_down_ = false;
};

}  // namespace penstock::replication
