#include "broker/replication/isr_state.h"

#include <algorithm>
#include <utility>

#include "base/metrics.h"

namespace penstock::replication {

using kafka::NodeId;
using kafka::Offset;

namespace {
// librdkafka waits up to this long before it connects again to a broker that has refused it, and some
// of its releases do so even when they are redirected to that broker.
constexpr base::Duration kReconnectBackoffMax = base::seconds(10);

bool contains(const std::vector<NodeId>& ids, NodeId id) { return std::ranges::find(ids, id) != ids.end(); }
bool contains(const std::vector<IsrMember>& members, NodeId id) {
  return std::ranges::find(members, id, &IsrMember::id) != members.end();
}

base::Counter shrinks("kafka_server_replicamanager_isrshrinks_total",
                      "ISR shrinks of partitions led by this broker.");
base::Counter expands("kafka_server_replicamanager_isrexpands_total",
                      "ISR expansions of partitions led by this broker.");

base::Counter first_fetches(
    "penstock_followers_served_total",
    "Followers that began to fetch a partition led by this broker, counted once per leader epoch.");

// A broker on probation may have stopped fetching, and must then not hold the high watermark back for long.
base::Duration joining_lag_max(NodeId id, base::Duration lag_max, const Peers* peers) {
  constexpr base::Duration kProbationLagMax = base::seconds(1);
  const Peer* peer = peers == nullptr ? nullptr : peers->find(id);
  return peer != nullptr && peer->is_on_probation ? std::min(lag_max, kProbationLagMax) : lag_max;
}

void count_change(const std::vector<NodeId>& before, const std::vector<NodeId>& after) {
  if (after.size() < before.size()) shrinks.add();
  if (after.size() > before.size()) expands.add();
}
}  // namespace

std::uint64_t followers_served() { return first_fetches.value(); }

std::optional<base::MonoTime> IsrState::Follower::last_fetch() const {
  if (idle == nullptr) return fetched_at;
  return std::max(fetched_at, std::optional(idle->fetched_at()));
}

void IsrState::Follower::end_idle() {
  caught_up_at = fetched_at = last_fetch();
  idle = nullptr;
}

void IsrState::Follower::interrupt_idle() {
  IdleFollower* interrupted = idle;
  if (interrupted == nullptr) return;
  end_idle();
  interrupted->interrupt();
}

IsrState::IsrState(NodeId self, const LocalReplica& replica, base::MonoTime now) : isr_(replica.isr) {
  for (const NodeId id : replica.replicas) {
    if (id == self) continue;
    Follower& follower = followers_.emplace_back(Follower{.id = id});
    follower.is_returning = !contains(isr_, id);
    if (!follower.is_returning) follower.caught_up_at = now;
  }
  mark_members();
}

void IsrState::update(NodeId self, const LocalReplica& replica) {
  count_change(isr_, replica.isr);
  for (Follower& follower : followers_) {
    if (!contains(replica.replicas, follower.id)) follower.interrupt_idle();
  }
  std::vector<Follower> next;
  for (const NodeId id : replica.replicas) {
    if (id == self) continue;
    const auto known = std::ranges::find(followers_, id, &Follower::id);
    next.push_back(known == followers_.end() ? Follower{.id = id} : *known);
  }
  followers_ = std::move(next);
  isr_ = replica.isr;
  proposed_.reset();
  mark_members();
}

void IsrState::mark_members() {
  for (Follower& follower : followers_) {
    const bool was_in_sync = std::exchange(follower.is_in_sync, contains(isr_, follower.id));
    if (was_in_sync && !follower.is_in_sync) follower.is_returning = follower.has_just_left = true;
    if (follower.is_in_sync && std::exchange(follower.is_returning, false))
      follower.readable_from = follower.last_fetch().value_or(base::MonoTime::min()) + kReconnectBackoffMax;
    follower.is_joining = proposed_ && contains(*proposed_, follower.id);
  }
  interrupt_candidates();
}

void IsrState::interrupt_candidates() {
  for (Follower& follower : followers_) {
    IdleFollower* idle = follower.idle;
    if (idle == nullptr || follower.is_in_sync || follower.is_joining) continue;
    follower.end_idle();
    idle->interrupt_later();
  }
}

bool IsrState::may_follower_have(kafka::Offset offset) const {
  return std::ranges::any_of(followers_, [offset](const Follower& follower) {
    return follower.end_offset == kafka::kNoOffset || follower.end_offset > offset;
  });
}

bool IsrState::has_follower(NodeId id) const {
  return std::ranges::find(followers_, id, &Follower::id) != followers_.end();
}

bool IsrState::on_follower_fetch(const FollowerFetch& fetch, Offset leader_end_offset, base::MonoTime now,
                                 bool is_throttled) {
  const auto known = std::ranges::find(followers_, fetch.node, &Follower::id);
  if (known == followers_.end()) return false;
  Follower& follower = *known;
  // This may be a late fetch of an abandoned session. The current session then has to repeat its position.
  follower.interrupt_idle();
  if (fetch.epoch < follower.epoch) return false;
  if (fetch.offset >= leader_end_offset) {
    follower.caught_up_at = now;
  } else if (!follower.is_in_sync && fetch.epoch != follower.epoch) {
    // The previous process may have been caught up, but this one has everything since then to fetch.
    follower.caught_up_at.reset();
  } else if (follower.fetched_at && fetch.offset >= follower.leader_end_at_fetch) {
    follower.caught_up_at =
        std::max(follower.caught_up_at.value_or(*follower.fetched_at), *follower.fetched_at);
  }
  if (!follower.fetched_at) first_fetches.add();
  follower.has_just_left = false;
  follower.is_throttled = is_throttled;
  follower.epoch = fetch.epoch;
  follower.end_offset = fetch.offset;
  follower.log_start_offset = fetch.log_start_offset;
  follower.disk_shortage = fetch.disk_shortage;
  follower.fetched_at = now;
  follower.leader_end_at_fetch = leader_end_offset;
  return true;
}

bool IsrState::begin_idle(const FollowerFetch& fetch, IdleFollower& idle, std::int32_t min_insync_replicas,
                          const Peers* peers) {
  const auto known = std::ranges::find(followers_, fetch.node, &Follower::id);
  if (known == followers_.end() || known->epoch != fetch.epoch || known->end_offset != fetch.offset ||
      known->log_start_offset != fetch.log_start_offset)
    return false;
  if (!known->is_in_sync && !proposed_ && is_eligible(*known, min_insync_replicas, peers)) return false;
  known->interrupt_idle();
  known->idle = &idle;
  return true;
}

void IsrState::end_idle(const IdleFollower& idle) {
  for (Follower& follower : followers_) {
    if (follower.idle == &idle) follower.end_idle();
  }
}

std::int32_t IsrState::effective_min_isr(std::int32_t min_insync_replicas) const {
  const auto replicas = static_cast<std::int32_t>(followers_.size()) + 1;
  return std::min(min_insync_replicas, replicas);
}

bool IsrState::may_have_enough(std::int32_t min_insync_replicas) const {
  const std::size_t size = proposed_ ? std::max(proposed_->size(), isr_.size()) : isr_.size();
  return static_cast<std::int32_t>(size) >= effective_min_isr(min_insync_replicas);
}

std::optional<IsrState::ShortFollower> IsrState::follower_without_space(
    std::int32_t min_insync_replicas) const {
  std::int32_t with_space = isr_size();
  for (const Follower& follower : followers_) {
    if (!follower.is_in_sync || follower.disk_shortage == DiskShortage::kNone) continue;
    if (follower.disk_shortage == DiskShortage::kTopicFilling ||
        --with_space < effective_min_isr(min_insync_replicas))
      return ShortFollower{follower.id, follower.disk_shortage};
  }
  return std::nullopt;
}

void IsrState::expire_disk_shortages(base::MonoTime now, base::Duration lag_max) {
  for (Follower& follower : followers_) {
    if (follower.disk_shortage == DiskShortage::kNone || follower.last_fetch() >= now - lag_max) continue;
    follower.disk_shortage = DiskShortage::kNone;
    // If the follower returns, its idle fetch session has to repeat the shortage.
    follower.interrupt_idle();
  }
}

bool IsrState::has_disk_shortage() const {
  return std::ranges::any_of(followers_,
                             [](const Follower& each) { return each.disk_shortage != DiskShortage::kNone; });
}

bool IsrState::is_eligible(const Follower& follower, std::int32_t min_insync_replicas,
                           const Peers* peers) const {
  const Peer* peer = peers == nullptr ? nullptr : peers->find(follower.id);
  if (peer == nullptr || !peer->is_active || peer->epoch != follower.epoch) return false;
  return !peer->demotion_isr_min || isr_size() < std::max(*peer->demotion_isr_min, min_insync_replicas);
}

bool IsrState::is_caught_up(const Follower& follower, Offset leader_end_offset, base::MonoTime now,
                            base::Duration lag_max) {
  if (follower.end_offset == leader_end_offset) return true;
  return follower.caught_up_at && now - *follower.caught_up_at <= lag_max;
}

// The high watermark also waits for a replica that is about to join, which could otherwise never reach it.
bool IsrState::is_awaited(const Follower& follower, std::int32_t min_insync_replicas, base::MonoTime now,
                          base::Duration lag_max, const Peers* peers) const {
  if (follower.is_in_sync || follower.is_joining) return true;
  // A crashed broker leaves a large cluster's ISRs long before it is fenced.
  if (follower.has_just_left) return false;
  if (follower.is_throttled) lag_max = std::min(lag_max, kJoinTime);
  return follower.caught_up_at &&
         now - *follower.caught_up_at <= joining_lag_max(follower.id, lag_max, peers) &&
         is_eligible(follower, min_insync_replicas, peers);
}

bool IsrState::is_awaited(NodeId id, std::int32_t min_insync_replicas, base::MonoTime now,
                          base::Duration lag_max, const Peers* peers) const {
  const auto known = std::ranges::find(followers_, id, &Follower::id);
  return known != followers_.end() && is_awaited(*known, min_insync_replicas, now, lag_max, peers);
}

std::optional<Offset> IsrState::committed(Offset leader_end_offset, std::int32_t min_insync_replicas,
                                          base::MonoTime now, base::Duration lag_max,
                                          const Peers* peers) const {
  if (!has_enough(min_insync_replicas)) return std::nullopt;
  Offset committed = leader_end_offset;
  for (const Follower& follower : followers_) {
    if (follower.end_offset >= committed) continue;
    if (is_awaited(follower, min_insync_replicas, now, lag_max, peers)) committed = follower.end_offset;
  }
  return committed;
}

std::optional<std::vector<IsrMember>> IsrState::grow(NodeId id, JoinAt at, const Peers* peers) {
  if (proposed_) return std::nullopt;
  const auto known = std::ranges::find(followers_, id, &Follower::id);
  if (known == followers_.end() || known->is_in_sync || !is_eligible(*known, at.min_insync_replicas, peers))
    return std::nullopt;
  if (known->end_offset < at.high_watermark || known->end_offset < at.epoch_start) return std::nullopt;
  // Below min.insync.replicas the high watermark stands still, while writes with acks=1 extend the log.
  if (!has_enough(at.min_insync_replicas) &&
      !(known->caught_up_at && at.now - *known->caught_up_at <= kJoinTime))
    return std::nullopt;
  std::vector<NodeId> isr = isr_;
  isr.push_back(id);
  return propose(isr, peers);
}

std::optional<std::vector<IsrMember>> IsrState::shrink(NodeId self, Offset leader_end_offset,
                                                       base::MonoTime now, base::Duration lag_max,
                                                       const Peers* peers) {
  if (proposed_ || isr_.size() <= 1) return std::nullopt;
  std::vector<NodeId> isr;
  for (const NodeId id : isr_) {
    const auto known = std::ranges::find(followers_, id, &Follower::id);
    const bool stays =
        id == self || (known != followers_.end() && is_caught_up(*known, leader_end_offset, now, lag_max));
    if (stays) isr.push_back(id);
  }
  if (isr.size() == isr_.size()) return std::nullopt;
  return propose(isr, peers);
}

bool IsrState::may_shrink_later(Offset leader_end_offset) const {
  return std::ranges::any_of(followers_, [&](const Follower& follower) {
    return follower.is_in_sync && follower.end_offset != leader_end_offset;
  });
}

std::vector<IsrMember> IsrState::propose(const std::vector<NodeId>& isr, const Peers* peers) {
  std::vector<IsrMember> members;
  members.reserve(isr.size());
  for (const NodeId id : isr) {
    IsrMember& member = members.emplace_back(IsrMember{.id = id});
    const auto known = std::ranges::find(followers_, id, &Follower::id);
    if (known == followers_.end()) continue;  // This broker: who sends the proposal knows its epoch.
    const Peer* peer = peers == nullptr ? nullptr : peers->find(id);
    member.epoch = known->epoch;
    if (member.epoch == kafka::kNoBrokerEpoch && peer != nullptr) member.epoch = peer->epoch;
  }
  proposed_ = members;
  mark_members();
  return members;
}

void IsrState::settle(const std::vector<NodeId>& isr) {
  count_change(isr_, isr);
  isr_ = isr;
  proposed_.reset();
  mark_members();
}

void IsrState::withdraw() {
  proposed_.reset();
  mark_members();
}

bool IsrState::is_in_sync(NodeId id) const { return contains(isr_, id); }

Offset IsrState::low_watermark(Offset own_start, const Peers* peers) const {
  Offset low = own_start;
  for (const Follower& follower : followers_) {
    const Peer* peer = peers == nullptr ? nullptr : peers->find(follower.id);
    if (peer != nullptr && peer->is_active) low = std::min(low, follower.log_start_offset);
  }
  return low;
}

Offset IsrState::lowest_fetch_offset(base::MonoTime now, base::Duration window) const {
  Offset lowest{INT64_MAX};
  for (const Follower& follower : followers_) {
    const std::optional<base::MonoTime> fetched_at = follower.last_fetch();
    if (fetched_at && now - *fetched_at <= window) lowest = std::min(lowest, follower.end_offset);
  }
  return lowest;
}

Offset IsrState::acknowledgeable_offset(const LeaderLease& lease, bool is_mark_known,
                                        base::MonoTime now) const {
  Offset lowest{INT64_MAX};
  for (const Follower& follower : followers_) {
    const bool may_succeed = follower.is_in_sync || follower.is_joining || now < follower.successor_until;
    if (may_succeed && !(is_mark_known && lease.is_valid(now, follower.successor_until)))
      lowest = std::min(lowest, follower.end_offset);
  }
  return lowest;
}

void IsrState::set_successor(NodeId id, base::MonoTime until) {
  const auto known = std::ranges::find(followers_, id, &Follower::id);
  if (known != followers_.end()) known->successor_until = until;
}

bool IsrState::has_successor(base::MonoTime now) const {
  return std::ranges::any_of(followers_, [now](const Follower& each) { return now < each.successor_until; });
}

void IsrState::keep_successors(const IsrState& previous) {
  for (const Follower& follower : previous.followers_) set_successor(follower.id, follower.successor_until);
}

Offset IsrState::end_offset_of(NodeId id) const {
  const auto known = std::ranges::find(followers_, id, &Follower::id);
  return known == followers_.end() ? kafka::kNoOffset : known->end_offset;
}

std::optional<base::MonoTime> IsrState::last_fetch_time() const {
  std::optional<base::MonoTime> last;
  for (const Follower& follower : followers_) {
    // Before its first fetch, a follower counts as caught up at the start of the leader epoch.
    if (follower.is_in_sync) last = std::max({last, follower.last_fetch(), follower.caught_up_at});
  }
  return last;
}

std::vector<IsrState::Reader> IsrState::readers_at(Offset offset) const {
  std::vector<Reader> readers;
  for (const Follower& follower : followers_) {
    if (follower.is_in_sync && follower.last_fetch() >= follower.readable_from &&
        follower.log_start_offset <= offset && offset <= follower.end_offset) {
      readers.push_back({follower.id, follower.end_offset});
    }
  }
  return readers;
}

}  // namespace penstock::replication
