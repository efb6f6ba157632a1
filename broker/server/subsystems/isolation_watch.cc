#include "broker/server/subsystems/isolation_watch.h"

#include <algorithm>
#include <cstddef>
#include <optional>

#include "base/aio/sleep.h"
#include "broker/replication/replica_manager.h"
#include "broker/server/env/logger.h"

namespace penstock::server {

namespace {

// After a pause of the whole process, the peers get this long to be heard again.
constexpr base::Duration kIsolationConfirmTime = base::milliseconds(400);
// If this node was the active controller, its successor starts the session about this long after the
// suspicion.
constexpr base::Duration kSessionStartDelay = base::seconds(2);

// Returns when the lane last heard from a leader or an in-sync follower, or nullopt if it expects neither.
std::optional<base::MonoTime> last_peer_contact(replication::ReplicaManager& replicas, std::size_t lane) {
  std::optional<base::MonoTime> last;
  for (const replication::LeaderContact& contact : replicas.check_leaders(lane))
    last = std::max(last, std::optional(contact.heard_at));
  replicas.set(lane).for_each([&last](const replication::Partition& partition) {
    if (partition.role() == replication::Role::kLeader)
      last = std::max(last, partition.as_leader()->isr().last_fetch_time());
  });
  return last;
}

// Counts the nodes that are not known to have stopped. If only one is silent, that node may be at fault.
std::ptrdiff_t count_other_nodes(NodeContext& node) {
  const metadata::ImagePtr image = node.metadata->images().current();
  const auto is_other_broker = [&](const auto& entry) {
    return entry.first != node.id() && entry.second->is_active();
  };
  const auto is_only_voter = [&](const auto& voter) { return image->broker(voter.key.id) == nullptr; };
  return std::ranges::count_if(image->brokers(), is_other_broker) +
         std::ranges::count_if(node.metadata->raft().voters(), is_only_voter);
}

}  // namespace

void IsolationWatch::check_soon(bool may_be_replaced) {
  may_be_replaced_ = may_be_replaced;
  if ((!may_be_replaced && !is_suspect_) || is_checking_.exchange(true)) return;
  node_.control().post([this] { aio::spawn(gate_, "isolation check", check()); });
}

aio::Task<bool> IsolationWatch::are_peers_silent() {
  replication::ReplicaManager& replicas = *node_.services.replicas;
  const base::MonoTime since = node_.control().now() - replicas.lease().peer_timeout();
  std::optional<base::MonoTime> last;
  for (std::size_t lane = 0; lane < replicas.reactor_count() && last < since; ++lane) {
    const auto of_lane = co_await aio::run_on(node_.control(), replicas.set(lane).reactor(),
                                              [&] { return last_peer_contact(replicas, lane); });
    last = std::max(last, of_lane);
  }
  co_return last.has_value() && last < since;
}

aio::Task<> IsolationWatch::check() {
  const bool is_cut_off = may_be_replaced_ && count_other_nodes(node_) >= 2 && co_await are_peers_silent();
  const base::MonoTime now = node_.control().now();
  if (!is_suspect_.exchange(is_cut_off)) suspect_since_ = now;
  is_checking_ = false;
  const bool is_isolated = is_cut_off && now - suspect_since_ >= kIsolationConfirmTime;
  const bool has_lost_session =
      is_isolated && now - suspect_since_ >= session_timeout_.load() + kSessionStartDelay;
  if (!node_.has_lost_session.exchange(has_lost_session) && has_lost_session) disconnect_clients_(false);
  if (node_.is_isolated.exchange(is_isolated) == is_isolated) co_return;
  if (!is_isolated) {
    log.info("Broker {} is no longer isolated, and accepts clients again", node_.id().value());
    co_return;
  }
  disconnect_clients_(true);
  log.warn(
      "Broker {} is isolated: it reaches neither the metadata quorum nor the other replicas. It closes "
      "client connections until it does. Check the other nodes and the network between them",
      node_.id().value());
}

}  // namespace penstock::server
