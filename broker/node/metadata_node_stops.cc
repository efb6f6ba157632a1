// Stops and deaths of brokers, as the admin port asks and as time brings them.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "broker/metadata/logger.h"
#include "broker/node/metadata_node.h"

namespace penstock::metadata {

std::unique_ptr<BrokerWatch> MetadataNode::make_watch() {
  if (options_.transport == nullptr || !options_.config->fast_failover()) return nullptr;
  BrokerWatch::Options watch;
  watch.reactor = options_.reactor;
  watch.transport = options_.watch_transport != nullptr ? options_.watch_transport : options_.transport;
  watch.self = options_.node;
  watch.listener_name = options_.inter_broker_listener;
  watch.tell = [this](kafka::NodeId broker, kafka::BrokerEpoch epoch, BrokerWatch::Sign sign) {
    on_sign(broker, epoch, sign);
  };
  return std::make_unique<BrokerWatch>(std::move(watch));
}

std::unique_ptr<HealthService> MetadataNode::make_health_service() {
  if (options_.transport == nullptr || options_.configs == nullptr || !options_.config->fast_failover())
    return nullptr;
  return std::make_unique<HealthService>(HealthService::Parts{
      .reactor = *options_.reactor,
      .images = images_,
      .configs = *options_.configs,
      .raft = *raft_,
      .channel = *channel_,
      .controller = controller_,
      .incarnation_id = options_.is_broker ? options_.broker_incarnation_id : incarnation_id_,
      .do_due_work = [this] { aio::spawn(gate_, "controller upkeep", do_due_work()); }});
}

void MetadataNode::on_sign(kafka::NodeId broker, kafka::BrokerEpoch epoch, BrokerWatch::Sign sign) {
  FastFence& fence = controller_.fast_fence();
  const base::MonoTime now = options_.reactor->now();
  switch (sign) {
    case BrokerWatch::Sign::kLost:
      fence.lost(broker, epoch, now);
      return;
    case BrokerWatch::Sign::kBack:
      fence.back(broker);
      break;
    case BrokerWatch::Sign::kDead:
      log.warn("Broker {} (epoch {}) appears to be down: its listener refuses connections", broker, epoch);
      fence.proved(broker, epoch, now);
      break;
    case BrokerWatch::Sign::kAbsent:
      fence.absent(broker, epoch);
      return;
  }
  if (can_decide()) aio::spawn(gate_, "controller upkeep", do_due_work());
}

void MetadataNode::publish(ImageUpdate update) {
  const std::int64_t replaced_before = images_.current()->replaced_credentials();
  images_.publish(std::move(update));
  // Loading a snapshot resets the count.
  const std::int64_t replaced = images_.current()->replaced_credentials();
  if (replaced > 0 && replaced != replaced_before) is_purge_due_ = true;
  if (watch_) watch_->on_image(*images_.current());
}

QuorumStanding MetadataNode::quorum_standing() const {
  QuorumStanding standing;
  // A voter that follows asks several times in that time, also when there is nothing new.
  const base::MonoTime recent =
      options_.reactor->now() - base::milliseconds(options_.config->quorum_fetch_timeout_ms());
  for (const raft::ReplicaProgress& replica : raft_->progress()) {
    // A leader that is removing itself no longer counts towards the majority.
    const auto has_its_id = [&](const raft::Voter& voter) { return voter.key.id == replica.key.id; };
    if (!replica.is_voter || std::ranges::none_of(raft_->voters(), has_its_id)) continue;
    const bool is_caught_up = replica.last_caught_up && *replica.last_caught_up >= recent;
    standing.voters.push_back({replica.key.id, is_caught_up});
  }
  standing.kraft_version = raft_->kraft_version();
  if (standing.kraft_version == 0) {
    if (const auto voters = raft_->voters_for_upgrade(); !voters)
      standing.upgrade_blocker = voters.error().what();
  }
  return standing;
}

bool MetadataNode::is_quorum_gone() const {
  const auto& voters = raft_->voters();
  const auto gone = std::ranges::count_if(voters, [this](const raft::Voter& voter) {
    return channel_->is_refusing(voter.key.id) || (watch_ && watch_->is_dead(voter.key.id));
  });
  return static_cast<std::size_t>(gone) > (voters.size() - 1) / 2;
}

std::string MetadataNode::why_no_controller() const {
  const raft::VoterSet& voters = raft_->voters();
  if (voters.empty() && raft_->end_offset() > kafka::Offset(0))
    return "this node's metadata log belongs to a static quorum (kraft.version 0), and no bootstrap server "
           "reports a leader. Set controller.quorum.voters on every controller until kraft.version is "
           "upgraded to 1";
  if (voters.empty())
    return "this node's metadata log is empty, and no bootstrap server reports a quorum leader. Check "
           "controller.quorum.bootstrap.servers. If every voter has lost its __cluster_metadata-0 directory, "
           "restore that directory from a backup";
  const kafka::NodeId heard = raft_->heard_leader();
  if (heard == kafka::kNoNode)
    return "the metadata quorum has no known leader. A majority of these voters must be running and "
           "reachable: " +
           raft::to_text(voters);
  return fmt::format("node {} is the quorum leader, but is not responding as the active controller yet",
                     heard);
}

std::optional<StopReservation::Answer> MetadataNode::reserve_stop(kafka::NodeId broker, std::string holder) {
  if (!can_decide()) return std::nullopt;
  return controller_.reserve_stop(broker, std::move(holder), options_.reactor->now());
}

std::optional<bool> MetadataNode::release_stop(kafka::NodeId broker) {
  if (!can_decide()) return std::nullopt;
  return controller_.release_stop(broker);
}

std::optional<std::string> MetadataNode::rest_leaders(kafka::NodeId broker) {
  if (!can_decide()) return std::nullopt;
  std::string refusal = controller_.rest_leaders(broker, options_.reactor->now()).value_or("");
  if (refusal.empty()) aio::spawn(gate_, "controller upkeep", do_due_work());
  return refusal;
}

std::optional<bool> MetadataNode::wake_leaders(kafka::NodeId broker) {
  if (!can_decide()) return std::nullopt;
  const bool has_rested = controller_.wake_leaders(broker, options_.reactor->now());
  if (has_rested) aio::spawn(gate_, "controller upkeep", do_due_work());
  return has_rested;
}

aio::Task<std::optional<DeadBroker>> MetadataNode::fence_dead(kafka::NodeId broker,
                                                              kafka::BrokerEpoch epoch) {
  if (!gate_.enter()) co_return std::nullopt;
  std::optional<DeadBroker> dead;
  bool has_more = true;
  while (has_more && can_decide()) {
    dead = controller_.fence_dead(broker, epoch, options_.reactor->now());
    has_more = !dead->is_fenced && !dead->work.records.empty();
    const bool is_done = dead->work.records.empty() || co_await carry_out(std::exchange(dead->work, {}));
    if (!is_done || has_more) dead.reset();
    if (!is_done) break;
  }
  gate_.leave();
  arm_timer();
  co_return dead;
}

aio::Task<bool> MetadataNode::carry_out(DueWork work) {
  if (work.is_routine) {
    log.info("{}", work.reason);
  } else {
    log.warn("{}", work.reason);
  }
  const auto failover = work.failover;
  if (!co_await commit(std::move(work.records))) co_return false;
  if (failover) {
    const auto took =
        std::chrono::duration_cast<base::milliseconds>(options_.reactor->now() - failover->since);
    last_failover_ = LastFailover{failover->broker, took.count(), options_.reactor->wall_ms()};
    log.info("Leader failover from broker {} completed after {} ms", failover->broker, took.count());
  }
  co_return true;
}

}  // namespace penstock::metadata
