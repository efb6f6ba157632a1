#include "operator/rebalance/factor_change.h"

#include <algorithm>

#include <fmt/format.h>

namespace penstock::reconcile {
namespace {

class FactorDecider {
 public:
  FactorDecider(const RebalanceObservation& seen, const BalanceRequest& limits, const FactorChange& change,
                const SlotGrant& grant, MoveWatch& watch)
      : seen_(seen),
        limits_(limits),
        change_(change),
        grant_(grant),
        watch_(watch),
        supervision_(seen, limits, watch, decision_) {
    backlog_.add(seen.layout, seen.sizes, change.topic, change.factor);
  }

  RebalanceDecision run() && {
    review_running();
    BalanceProgress& progress = decision_.progress;
    progress.remaining_moves = progress.running_moves + std::ssize(progress.cancelled) + backlog_.moves;
    progress.remaining_bytes += backlog_.bytes;
    // The plan and the figures count the cancelled moves as finished.
    if (progress.cancelled.empty()) {
      choose_starts();
      add_figures();
    }
    choose_state();
    return std::move(decision_);
  }

 private:
  const PartitionState* partition_at(std::int32_t index) const {
    return find_partition(seen_.layout, change_.topic, index);
  }

  void review_running() {
    for (const auto& [key, move] : watch_.moves()) {
      if (key.first != change_.topic) continue;
      const PartitionState& partition = *partition_at(key.second);
      if (!is_changing_factor(partition) || !supervision_.review(key)) continue;
      // The topic's copies are throttled even if another tool has started them.
      if (!partition.adding.empty()) decision_.own.insert(key);
      write_rate_ += move.write_rate * std::ssize(partition.adding);
    }
  }

  void choose_starts() {
    BalanceProgress& progress = decision_.progress;
    std::int64_t copies = 0;
    for (const planner::Move& move : seen_.plan.moves) {
      if (move.topic != change_.topic || move.before.size() == move.replicas.size()) continue;
      if (move.wait != planner::Wait::kNone || is_changing_factor(*partition_at(move.partition))) continue;
      // Removing replicas takes no time, so it does not wait for the copies of other topics.
      const bool needs_slot = move.replicas.size() > move.before.size();
      if (needs_slot ? copies >= grant_.slots
                     : std::cmp_greater_equal(progress.running_moves, limits_.moves_max))
        continue;
      copies += needs_slot ? 1 : 0;
      ++progress.running_moves;
      decision_.starts.push_back({move.topic, move.partition, move.replicas});
      if (!move.adding.empty()) watch_.note_start({move.topic, move.partition}, move.adding, move.bytes);
    }
    progress.started_moves = std::ssize(decision_.starts);
    if (copies > 0 && grant_.displaced)
      progress.cancelled.push_back({*grant_.displaced, "topic " + change_.topic + " needs its slot"});
  }

  // Kafka does not record the previous factor, but the unfinished partitions still have it.
  std::optional<std::int64_t> total_bytes() const {
    std::int64_t previous = INT32_MAX;
    for (std::int32_t index = 0; const PartitionState* one = partition_at(index); ++index)
      previous = std::min<std::int64_t>(previous, count_original_replicas(*one));
    std::int64_t total = 0;
    for (std::int32_t index = 0; const PartitionState* one = partition_at(index); ++index) {
      const auto size = seen_.sizes.size_of(change_.topic, index);
      if (!size) return std::nullopt;
      const std::int64_t factor = change_.factor ? *change_.factor : std::ssize(one->target());
      total += *size * std::max<std::int64_t>(factor - previous, 0);
    }
    return total;
  }

  void add_figures() {
    BalanceProgress& progress = decision_.progress;
    const auto total = total_bytes();
    if (!total) return;
    progress.copied_bytes = std::max<std::int64_t>(*total - progress.remaining_bytes, 0);
    if (progress.running_moves > 0) progress.bytes_per_second = watch_.copy_rate(change_.topic);
    const std::int64_t gain = progress.bytes_per_second.value_or(0) - write_rate_;
    if (gain > 0 && progress.remaining_bytes > 0 && !progress.required_bytes_per_second &&
        !supervision_.is_stalled())
      progress.remaining_seconds = (progress.remaining_bytes - 1) / gain + 1;
  }

  void choose_state() {
    BalanceProgress& progress = decision_.progress;
    if (progress.remaining_moves == 0) return;
    const bool is_acting = !decision_.starts.empty() || !progress.cancelled.empty();
    if (!is_acting && supervision_.is_stalled()) return supervision_.report_stall();
    progress.state =
        is_acting || progress.running_moves > 0 ? BalanceState::kRebalancing : BalanceState::kWaiting;
    for (const planner::Note& note : seen_.plan.notes) {
      if (is_acting || note.topic != change_.topic || note.kind == planner::NoteKind::kUnknownSizes) continue;
      progress.reason = planner::to_string(note.kind);
      progress.message = note.message;
    }
    supervision_.report_low_limit();
    if (progress.state != BalanceState::kWaiting || !progress.reason.empty() || change_.is_paused) return;
    if (backlog_.copies > 0 && grant_.slots == 0) {
      progress.reason = kWaitingForSlotReason;
      progress.message = fmt::format(
          "Waiting for a slot, because the replication factor changes of other topics use all {}. To run "
          "more moves at a time, raise spec.balancing.maxMoves of the KafkaCluster.",
          limits_.moves_max);
    } else if (std::ranges::count(seen_.plan.moves, planner::Wait::kDiskSpace, &planner::Move::wait) > 0) {
      progress.reason = "DiskSpace";
      progress.message = "Waiting for disk space on the destination brokers";
    }
  }

  const RebalanceObservation& seen_;
  const BalanceRequest& limits_;
  const FactorChange& change_;
  const SlotGrant& grant_;
  MoveWatch& watch_;
  RebalanceDecision decision_;
  Supervision supervision_;
  FactorBacklog backlog_;
  std::int64_t write_rate_ = 0;  // The new replicas must receive this much just to keep their lag.
};

}  // namespace

std::size_t count_staying(const ClusterLayout& layout, const BalanceRequest& limits) {
  return static_cast<std::size_t>(std::ranges::count_if(
      layout.brokers, [&limits](const BrokerState& broker) { return !limits.leaving.contains(broker.id); }));
}

std::vector<std::int32_t> find_outdated_moves(const ClusterLayout& layout, const FactorChange& change) {
  std::vector<std::int32_t> outdated;
  if (!change.factor || change.is_paused) return outdated;
  for (std::int32_t index = 0; const PartitionState* one = find_partition(layout, change.topic, index);
       ++index) {
    if (is_changing_factor(*one) && !has_factor(*one, *change.factor) && can_cancel_move(*one))
      outdated.push_back(index);
  }
  return outdated;
}

RebalanceDecision decide_factor_change(const RebalanceObservation& seen, const BalanceRequest& limits,
                                       const FactorChange& change, const SlotGrant& grant, MoveWatch& watch) {
  return FactorDecider(seen, limits, change, grant, watch).run();
}

}  // namespace penstock::reconcile
