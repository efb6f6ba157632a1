#include "broker/replication/leader_lease.h"

#include <algorithm>

namespace penstock::replication {

void LeaderLease::configure(base::Duration duration, base::Duration fetch_wait) {
  constexpr base::Duration kFetchDelayMax = base::seconds(1);
  duration_ = duration;
  follower_timeout_ = std::max(duration, fetch_wait + kFetchDelayMax);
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
  // The controller demotes a leader that two followers cannot reach.
  const IsrState::FollowerCounts followers = isr.count_followers(now - follower_timeout());
  if (followers.total < 2 || followers.silent < followers.total) return true;
  // If it has not done so by now, the followers are at fault. They leave the ISR only once the log grows.
  constexpr int kDemotionWaitFactor = 6;
  return isr.count_followers(now - kDemotionWaitFactor * follower_timeout()).silent == followers.total;
}

}  // namespace penstock::replication
