#include "broker/server/subsystems/isolation_watch.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "base/aio/sleep.h"
#include "broker/health/report.h"
#include "broker/replication/replica_manager.h"
#include "broker/server/env/logger.h"

namespace penstock::server {

namespace {

// After a pause of the whole process, the peers get this long to be heard again.
constexpr base::Duration kIsolationConfirmTime = base::milliseconds(400);

// Each value overrides those before it, so leaders count only on a broker that has no in-sync follower.
enum class PeerContact : std::uint8_t {
  kNoPeers,
  kLeadersSilent,
  kLeaderHeard,
  kFollowersSilent,
  kFollowerHeard
};

PeerContact peer_contact(replication::ReplicaManager& replicas, std::size_t lane) {
  PeerContact contact = PeerContact::kNoPeers;
  for (const auto& [leader, overdue] : replicas.overdue_fetches(lane))
    contact = std::max(contact, overdue >= health::kReportedWaitMin ? PeerContact::kLeadersSilent
                                                                    : PeerContact::kLeaderHeard);
  replication::PartitionSet& set = replicas.set(lane);
  const base::MonoTime since = set.reactor().now() - replicas.lease().follower_timeout();
  set.for_each([&](const replication::Partition& partition) {
    if (contact == PeerContact::kFollowerHeard || partition.role() != replication::Role::kLeader) return;
    const auto followers =
        partition.isr_state().count_followers(since, partition.config().min_insync_replicas);
    if (followers.total > 0)
      contact =
          followers.silent == followers.total ? PeerContact::kFollowersSilent : PeerContact::kFollowerHeard;
  });
  return contact;
}

}  // namespace

void IsolationWatch::check_soon(bool may_be_replaced) {
  may_be_replaced_ = may_be_replaced;
  if ((!may_be_replaced && !is_suspect_) || is_checking_.exchange(true)) return;
  node_.control().post([this] { aio::spawn(gate_, "isolation check", check()); });
}

aio::Task<bool> IsolationWatch::are_peers_silent() {
  replication::ReplicaManager& replicas = *node_.services.replicas;
  PeerContact contact = PeerContact::kNoPeers;
  for (std::size_t lane = 0; lane < replicas.reactor_count() && contact != PeerContact::kFollowerHeard;
       ++lane) {
    const PeerContact of_lane = co_await aio::run_on(node_.control(), replicas.set(lane).reactor(),
                                                     [&] { return peer_contact(replicas, lane); });
    contact = std::max(contact, of_lane);
  }
  co_return contact == PeerContact::kLeadersSilent || contact == PeerContact::kFollowersSilent;
}

aio::Task<> IsolationWatch::check() {
  const bool is_cut_off = may_be_replaced_ && co_await are_peers_silent();
  const base::MonoTime now = node_.control().now();
  if (!is_suspect_.exchange(is_cut_off)) suspect_since_ = now;
  is_checking_ = false;
  const bool is_isolated = is_cut_off && now - suspect_since_ >= kIsolationConfirmTime;
  if (node_.is_isolated.exchange(is_isolated) == is_isolated) co_return;
  if (!is_isolated) {
    log.info("Broker {} is no longer isolated, and accepts clients again", node_.id().value());
    co_return;
  }
  disconnect_clients_();
  log.warn(
      "Broker {} is isolated: it reaches neither the metadata quorum nor the other replicas. It closes "
      "client connections until it does. Check the other nodes and the network between them",
      node_.id().value());
}

}  // namespace penstock::server
