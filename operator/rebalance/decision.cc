#include "operator/rebalance/decision.h"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>

namespace penstock::reconcile {
namespace {

constexpr std::int64_t kCoordinatorWindowMs = 2'000;
constexpr std::int64_t kElectionRetryMs = 10'000;
constexpr double kEstimateSecondsMax = 1e9;

// A clock that was set back ends the period too.
bool has_elapsed(std::int64_t since_ms, std::int64_t period_ms, std::int64_t now_ms) {
  return now_ms < since_ms || now_ms - since_ms >= period_ms;
}

bool is_required_goal(planner::Goal goal) {
  return goal == planner::Goal::kDrain || goal == planner::Goal::kReplicationFactor;
}

bool has_any_of(const std::vector<std::int32_t>& ids, const std::set<std::int32_t>& wanted) {
  return std::ranges::any_of(ids, [&wanted](std::int32_t id) { return wanted.contains(id); });
}

// Kafka's controller keeps the adding replicas of a running move if the move that replaces it adds none. If
// one of them is not in the new target, the reassignment can then never finish.
bool must_cancel_first(const PartitionState& partition, const std::vector<std::int32_t>& target) {
  return without_ids(target, partition.replicas).empty() && !without_ids(partition.adding, target).empty();
}

// Sums an amount, such as copies or bytes, for each broker and direction.
class BrokerTraffic {
 public:
  void add(std::int32_t source, std::int32_t destination, std::int64_t amount) {
    sent_[source] += amount;
    received_[destination] += amount;
  }
  void add_bytes(const planner::Plan& plan) {
    for (const planner::Move& move : plan.moves) {
      for (const std::int32_t id : move.adding)
        add(move.before.front(), id, move.bytes / std::ssize(move.adding));
    }
  }
  bool is_below(std::int64_t limit, std::int32_t source, const std::vector<std::int32_t>& destinations) {
    return std::ranges::all_of(
        destinations, [&](std::int32_t id) { return sent_[source] < limit && received_[id] < limit; });
  }
  std::int64_t seconds_at(std::int64_t bytes_per_second) const {
    std::int64_t most = 0;
    for (const auto* amounts : {&sent_, &received_}) {
      for (const auto& [broker, amount] : *amounts) most = std::max(most, amount);
    }
    return most == 0 ? 0 : (most - 1) / std::max<std::int64_t>(bytes_per_second, 1) + 1;
  }

 private:
  std::map<std::int32_t, std::int64_t> sent_;
  std::map<std::int32_t, std::int64_t> received_;
};

// Returns the first reason that the layout gives for starting no balancing move.
std::optional<BalanceHold> find_layout_hold(const ClusterLayout& layout, const BalanceRequest& request) {
  const auto unfenced = broker_ids_of(layout);
  const auto missing = without_ids({request.brokers.begin(), request.brokers.end()}, unfenced);
  std::int32_t fenced = missing.empty() ? -1 : missing.front();
  std::string lagging;
  std::string changing;
  for_each_partition(layout, [&](const std::string& topic, std::int32_t index, const PartitionState& one) {
    if (changing.empty() && is_changing_factor(one)) changing = topic;
    for (const std::int32_t id : one.replicas) {
      if (request.leaving.contains(id) || has_id(one.removing, id)) continue;
      if (fenced < 0 && !has_id(unfenced, id)) fenced = id;
      if (lagging.empty() && !has_id(one.isr, id) && !has_id(one.adding, id))
        lagging = fmt::format("{}-{}", topic, index);
    }
  });
  if (fenced >= 0)
    return BalanceHold{"BrokerFenced", fmt::format("Waiting for broker {} to be unfenced", fenced)};
  if (!lagging.empty())
    return BalanceHold{"UnderReplicated",
                       "Waiting for under-replicated partition " + lagging + " to catch up"};
  if (changing.empty()) return std::nullopt;
  return BalanceHold{kFactorChangeReason,
                     "Waiting for the replication factor change of topic " + changing + " to finish"};
}

// Makes one decision.
class Decider {
 public:
  Decider(const RebalanceObservation& seen, const BalanceRequest& request, RebalanceMemory& memory)
      : seen_(seen),
        request_(request),
        memory_(memory),
        supervision_(seen, request, memory.watch, decision_) {}

  RebalanceDecision run() && {
    advance_memory();
    find_hold();
    for (const auto& [key, move] : memory_.watch.moves()) review_running(key, move);
    // The plan counts the cancelled moves as finished, so it is of no use any more.
    if (decision_.progress.cancelled.empty() && !hold_) {
      choose_starts();
      if (!is_draining_ && request_.elects_leaders) choose_elections();
    }
    describe_progress();
    return std::move(decision_);
  }

 private:
  const PartitionState& partition_of(const PartitionKey& key) const {
    return *find_partition(seen_.layout, key.first, key.second);
  }

  void advance_memory() {
    const std::int64_t now_ms = seen_.now_ms;
    memory_.factor_changes.expire(now_ms);
    std::erase_if(memory_.elections, [now_ms](const auto& entry) {
      return has_elapsed(entry.second.at_ms, kElectionRetryMs, now_ms);
    });
    if (has_elapsed(memory_.coordinator_window_start_ms, kCoordinatorWindowMs, now_ms)) {
      memory_.coordinator_window_start_ms = now_ms;
      memory_.coordinator_changes = 0;
    }
  }

  void find_hold() {
    is_draining_ = !seen_.plan.moves.empty() && is_required_goal(seen_.plan.moves.front().goal);
    for_each_partition(seen_.layout, [this](const std::string&, std::int32_t, const PartitionState& one) {
      is_draining_ = is_draining_ || has_any_of(one.replicas, request_.leaving);
    });
    if (is_draining_) return;
    const planner::Options& goals = request_.goals;
    hold_ = request_.hold;
    if (!hold_ && (goals.balance_counts || goals.repair_racks || goals.relieve_disks || goals.balance_bytes))
      hold_ = find_layout_hold(seen_.layout, request_);
  }

  void review_running(const PartitionKey& key, const WatchedMove& move) {
    if (!supervision_.review(key)) return;
    const PartitionState& partition = partition_of(key);
    has_factor_moves_ = has_factor_moves_ || is_changing_factor(partition);
    for (const std::int32_t id : without_ids(partition.adding, partition.isr))
      bytes_.add(partition.leader, id, memory_.watch.lag_of(seen_.sizes, key, id));
    // Stalled moves that a drain does not depend on must not keep it from starting.
    if (is_draining_ && move.is_stalled && !has_any_of(partition.removing, request_.leaving)) return;
    ++slots_used_;
    for (const std::int32_t id : partition.adding) copies_.add(partition.leader, id, 1);
    coordinators_moving_ += is_internal_topic(key.first) && has_id(partition.removing, partition.leader);
  }

  void choose_starts() {
    const auto& moves = seen_.plan.moves;
    // Replicas are reordered last, because later plans may choose other leaders for the copies. Traffic
    // balancing waits with them, because it depends on the final placement.
    const bool has_copies = std::ranges::any_of(moves, [](const planner::Move& move) {
      return !move.adding.empty() && move.wait != planner::Wait::kDiskSpace &&
             move.goal != planner::Goal::kTrafficBalance;
    });
    std::size_t reorders = 0;
    for (const planner::Move& move : moves) {
      if (move.wait != planner::Wait::kNone || is_required_goal(move.goal) != is_draining_) continue;
      if (has_copies && move.goal == planner::Goal::kTrafficBalance) continue;
      PartitionKey key(move.topic, move.partition);
      if (must_cancel_first(partition_of(key), move.replicas) && can_cancel_move(partition_of(key))) {
        decision_.own.erase(key);
        decision_.progress.cancelled.push_back({key, "its destination is no longer needed"});
        continue;
      }
      const bool is_reorder = move.adding.empty() && move.removing.empty();
      if (is_reorder ? has_copies || ++reorders > kLeaderChangesMax : !take_slot(key, move)) continue;
      decision_.starts.push_back(
          {move.topic, move.partition, move.replicas, move.before.size() == move.replicas.size()});
      started_.insert(key);
      if (move.adding.empty()) continue;
      if (memory_.moved_at_ms.size() < kCooldownsMax) memory_.moved_at_ms[key] = seen_.now_ms;
      if (!partition_of(key).is_moving()) ++copies_started_;
      memory_.watch.note_start(std::move(key), move.adding, move.bytes);
    }
  }

  // Returns whether the limits let the move start, and if so counts it against them.
  bool take_slot(const PartitionKey& key, const planner::Move& move) {
    const PartitionState& partition = partition_of(key);
    if (partition.is_moving()) return true;  // It replaces a move that has a slot.
    const auto broker_limit = static_cast<std::int64_t>(broker_moves_max(request_.moves_max));
    if (slots_used_ >= request_.moves_max || !copies_.is_below(broker_limit, partition.leader, move.adding))
      return false;
    if (is_internal_topic(move.topic) && has_id(move.removing, partition.leader)) {
      if (coordinators_moving_ >= kCoordinatorChangesMax) return false;
      if (!is_draining_ && !take_coordinator_change()) return false;
      ++coordinators_moving_;
    }
    ++slots_used_;
    for (const std::int32_t id : move.adding) copies_.add(partition.leader, id, 1);
    return true;
  }

  bool take_coordinator_change() {
    if (memory_.coordinator_changes >= kCoordinatorChangesMax) return false;
    ++memory_.coordinator_changes;
    return true;
  }

  void choose_elections() {
    for_each_partition(seen_.layout,
                       [this](const std::string& topic, std::int32_t index, const PartitionState& one) {
                         if (one.is_moving() || one.replicas.empty() || one.leader < 0) return;
                         const std::int32_t preferred = one.replicas.front();
                         if (one.leader == preferred || !has_id(one.isr, preferred)) return;
                         PartitionKey key(topic, index);
                         // An election that had no effect must not keep the rebalance from finishing.
                         const auto tried = memory_.elections.find(key);
                         if (tried != memory_.elections.end() && tried->second.broker == preferred) return;
                         if (started_.contains(key) || is_excluded_topic(request_.excluded_topics, topic))
                           return;
                         has_elections_ = true;
                         if (decision_.elections.size() >= kLeaderChangesMax) return;
                         if (is_internal_topic(topic) && !take_coordinator_change()) return;
                         memory_.elections[key] = {preferred, seen_.now_ms};
                         decision_.elections.push_back(std::move(key));
                       });
  }

  void describe_blocked_drain() {
    for (const planner::Note& note : seen_.plan.notes) {
      if (!is_required_goal(note.goal) || note.kind == planner::NoteKind::kFewerRacks ||
          note.kind == planner::NoteKind::kUnknownSizes)
        continue;
      return set_state(BalanceState::kStalled, std::string(planner::to_string(note.kind)), note.message);
    }
    set_state(
        BalanceState::kStalled, "NoDiskSpace",
        "No remaining broker has disk space for the replicas of the leaving brokers. Expand the volumes, "
        "or lower the retention of large topics.");
  }

  void set_state(BalanceState state, std::string reason = {}, std::string message = {}) {
    decision_.progress.state = state;
    decision_.progress.reason = std::move(reason);
    decision_.progress.message = std::move(message);
  }

  void choose_state() {
    const BalanceProgress& progress = decision_.progress;
    const bool is_acting = !decision_.starts.empty() || !progress.cancelled.empty() || has_elections_;
    if (!is_acting && supervision_.is_stalled()) return supervision_.report_stall();
    if (hold_) return set_state(BalanceState::kWaiting, hold_->reason, hold_->message);
    if (!is_acting && !is_draining_ && (has_factor_moves_ || backlog_.moves > 0))
      return set_state(BalanceState::kRebalancing, kFactorChangeReason);
    if (is_acting || progress.running_moves > 0) return set_state(BalanceState::kRebalancing);
    if (is_draining_) return describe_blocked_drain();
    if (const planner::Note* wait = seen_.plan.find_traffic_wait();
        wait != nullptr && seen_.plan.moves.empty())
      return set_state(BalanceState::kWaiting, std::string(planner::to_string(wait->kind)), wait->message);
    if (seen_.plan.moves.empty()) return set_state(BalanceState::kBalanced);
    if (std::ranges::any_of(seen_.plan.moves,
                            [](const auto& move) { return move.wait == planner::Wait::kNone; }))
      return set_state(BalanceState::kRebalancing);  // The next window has room for coordinator changes.
    set_state(BalanceState::kWaiting, "DiskSpace", "Waiting for disk space on the destination brokers");
  }

  void describe_progress() {
    for (const auto& [topic, change] : memory_.factor_changes.entries()) {
      if (has_factor_moves_ || !change.is_blocked)
        backlog_.add(seen_.layout, seen_.sizes, topic, change.factor);
    }
    choose_state();
    supervision_.report_low_limit();
    BalanceProgress& progress = decision_.progress;
    progress.started_moves = std::ssize(decision_.starts);
    progress.remaining_moves = progress.running_moves + std::ssize(progress.cancelled) +
                               std::ssize(seen_.plan.moves) + backlog_.moves;
    progress.running_moves += copies_started_;
    progress.own_moves = std::ssize(decision_.own) + copies_started_;
    progress.remaining_bytes += seen_.plan.totals.bytes + backlog_.bytes;
    progress.notes = seen_.plan.notes;
    // The next rebalance counts its bytes from zero.
    if (progress.state == BalanceState::kBalanced) memory_.watch = {};
    if (progress.remaining_moves > 0 && !seen_.sizes.partitions.empty()) {
      progress.copied_bytes = memory_.watch.copied_bytes();
      if (progress.running_moves > 0) progress.bytes_per_second = memory_.watch.copy_rate();
    }
    const bool is_advancing =
        progress.state == BalanceState::kRebalancing || progress.reason == kFactorChangeReason;
    if (!is_advancing || progress.required_bytes_per_second) return memory_.watch.reset_measurement();
    bytes_.add_bytes(seen_.plan);
    std::int64_t seconds = bytes_.seconds_at(request_.bytes_per_second);
    // Writes to the moving partitions, and slow disks or networks, make the copying slower than the throttle.
    if (const auto rate = memory_.watch.measure(progress.remaining_bytes, seen_.now_ms)) {
      const double measured = std::ceil(static_cast<double>(progress.remaining_bytes) / *rate);
      seconds = std::max(seconds, static_cast<std::int64_t>(std::min(measured, kEstimateSecondsMax)));
    }
    progress.remaining_seconds = seconds;
  }

  const RebalanceObservation& seen_;
  const BalanceRequest& request_;
  RebalanceMemory& memory_;
  RebalanceDecision decision_;
  Supervision supervision_;
  FactorBacklog backlog_;
  bool has_factor_moves_ = false;
  bool is_draining_ = false;  // Required moves remain, so only they start.
  std::optional<BalanceHold> hold_;
  std::size_t slots_used_ = 0;
  std::size_t coordinators_moving_ = 0;
  BrokerTraffic copies_;
  BrokerTraffic bytes_;
  std::set<PartitionKey> started_;
  std::int64_t copies_started_ = 0;
  bool has_elections_ = false;
};

}  // namespace

std::string_view to_string(BalanceState state) {
  if (state == BalanceState::kBalanced) return "Balanced";
  if (state == BalanceState::kWaiting) return "Waiting";
  return state == BalanceState::kRebalancing ? "Rebalancing" : "Stalled";
}

std::size_t broker_moves_max(std::size_t moves_max) { return std::max<std::size_t>(5, (moves_max + 3) / 4); }

std::set<PartitionKey> RebalanceMemory::cooling_down(std::int64_t now_ms) {
  // The cooldown runs from the end of a move.
  for (auto& [key, at_ms] : moved_at_ms) {
    if (watch.moves().contains(key)) at_ms = now_ms;
  }
  std::erase_if(moved_at_ms,
                [now_ms](const auto& entry) { return has_elapsed(entry.second, kCooldownMs, now_ms); });
  std::set<PartitionKey> keys;
  for (const auto& [key, at_ms] : moved_at_ms) keys.insert(keys.end(), key);
  return keys;
}

RebalanceDecision decide_rebalance(const RebalanceObservation& seen, const BalanceRequest& request,
                                   RebalanceMemory& memory) {
  return Decider(seen, request, memory).run();
}

std::int64_t throttled_seconds(const planner::Plan& plan, std::int64_t bytes_per_second) {
  BrokerTraffic bytes;
  bytes.add_bytes(plan);
  return bytes.seconds_at(bytes_per_second);
}

}  // namespace penstock::reconcile
