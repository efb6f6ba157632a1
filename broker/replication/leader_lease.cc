#include "broker/replication/leader_lease.h"

#include <algorithm>
#include <utility>

namespace penstock::replication {

void LeaderLease::configure(base::Duration duration, base::Duration fetch_wait) {
  constexpr base::Duration kFetchDelayMax = base::seconds(1);
  duration_ = duration;
  follower_timeout_ = std::max(duration, fetch_wait + kFetchDelayMax);
}

void LeaderLease::set_silent_followers(std::size_t reactor, std::set<kafka::NodeId> brokers) {
  const std::lock_guard lock(mutex_);
  silent_followers_[reactor] = std::move(brokers);
  std::set<kafka::NodeId> all;
  for (const auto& [index, silent] : silent_followers_) all.insert(silent.begin(), silent.end());
  are_two_brokers_silent_ = all.size() >= 2;
}

bool LeaderLease::may_append(const IsrState& isr, std::int32_t min_insync_replicas, std::int16_t acks,
                             base::MonoTime now) const {
  // A producer with acks=0 would not retry.
  if (acks == 0 || confirmed_at_.load() == base::MonoTime::max()) return true;
  if (acks != 1) {
    // These records are safe. Rejecting them only makes the producer look for the new leader, so it can wait.
    const base::MonoTime earlier = now - duration_.load();
    return !has_expired(earlier) || isr.count_followers(earlier - follower_timeout()).silent == 0;
  }
  if (has_expired(now)) return isr.count_followers(now - follower_timeout(), min_insync_replicas).silent == 0;
  // The controller demotes a leader that two brokers cannot reach, whichever partitions they follow.
  const IsrState::FollowerCounts followers = isr.count_followers(now - follower_timeout());
  if (followers.silent < (are_two_brokers_silent_ ? 1 : 2)) return true;
  // If it has not done so by now, the followers are at fault. They leave the ISR only once the log grows.
  constexpr int kDemotionWaitFactor = 6;
  return isr.count_followers(now - kDemotionWaitFactor * follower_timeout()).silent == followers.silent;
}

}  // namespace penstock::replication
