#include "operator/rebalance/planner/planner.h"

#include <algorithm>
#include <optional>
#include <set>

#include "operator/rebalance/planner/count_balance.h"
#include "operator/rebalance/planner/disk_balance.h"
#include "operator/rebalance/planner/notes.h"
#include "operator/rebalance/planner/placement.h"
#include "operator/rebalance/planner/plan_builder.h"
#include "operator/rebalance/planner/replica_repair.h"
#include "operator/rebalance/planner/traffic_balance.h"

namespace penstock::planner {
namespace {

// A further round is needed only where disk space matters. What the last one leaves, the next plan finds.
constexpr int kRoundsMax = 8;
constexpr int kPassesMax = 5;

// Sets the goal of the partitions that count balancing has changed, and clears it where changes cancel out.
void update_goals(Placement& placement) {
  for (PlacedPartition& partition : placement.partitions) {
    const Partition& source = *partition.source;
    const auto is_original = [&](int broker) {
      const std::int32_t id = placement.brokers[broker].id;
      return holds(source.replicas, id) && !holds(source.removing, id);
    };
    const auto original_count =
        std::ranges::count_if(source.replicas, [&](std::int32_t id) { return !holds(source.removing, id); });
    if (original_count == std::ssize(partition.replicas) &&
        std::ranges::all_of(partition.replicas, is_original)) {
      partition.goal = Goal::kLeaderBalance;
    } else if (partition.goal == Goal::kLeaderBalance) {
      partition.goal = Goal::kReplicaBalance;
    }
  }
}

struct RoundResult {
  bool lacked_space = true;  // A disk limit ruled out a move that might have evened out the counts.
  bool needs_another = true;
};

bool has_running_move(const Placement& placement) {
  return std::ranges::any_of(placement.partitions, &PlacedPartition::is_running);
}

// Returns whether a broker is leaving or has no replica. Traffic balancing causes neither.
bool is_scaling(const Snapshot& snapshot) {
  std::set<std::int32_t> empty;
  for (const Broker& broker : snapshot.brokers) {
    if (broker.state == BrokerState::kLeaving) return true;
    if (broker.state == BrokerState::kActive) empty.insert(broker.id);
  }
  for (const Topic& topic : snapshot.topics) {
    for (const Partition& partition : topic.partitions) {
      if (empty.empty()) return false;
      for (const std::int32_t id : partition.replicas) empty.erase(id);
    }
  }
  return !empty.empty();
}

// Computes one plan. A pass pursues all goals once, with as many rounds as the disks need. Only traffic
// causes further passes: balancing it disturbs the counts, and each pass can make room for the next one.
class Planning {
 public:
  Planning(const Snapshot& snapshot, const Options& options)
      : snapshot_(snapshot),
        options_(options),
        placement_(snapshot, options_),
        initial_(placement_.brokers),
        notes_(placement_) {
    momentum_.is_scaling = options.momentum.is_scaling || is_scaling(snapshot);
    is_strict_ = !options.momentum.is_moving && !momentum_.is_scaling;
    if (snapshot.traffic == TrafficState::kUnknown && !momentum_.is_scaling) {
      pauses_counts_ = options.balance_counts;
      options_.balance_counts = options_.balance_bytes = false;
    }
    if (snapshot.traffic == TrafficState::kKnown) load_traffic();
    // With traffic, a plan has more searches, and each has a smaller budget.
    const std::int64_t steps_max =
        std::max<std::int64_t>(options.search_steps_max, 0) / (guards_traffic_ ? 2 : 1);
    replica_budget_.steps_left = steps_max;
    leader_budget_.steps_left = byte_steps_left_ = steps_max / 2;
  }

  Plan run(int rounds_max) && {
    const int passes_max = std::min(rounds_max, kPassesMax);
    for (int pass = 1;; ++pass) {
      const bool has_changed = balance_counts(pass == 1 ? rounds_max : 1);
      if (!guards_traffic_) break;
      // Traffic is balanced on settled counts, as long as that leaves passes for its effect on them.
      const bool is_unsettled = has_changed && obstacles_.is_kept_for_traffic;
      const bool waits = is_unsettled && pass <= passes_max / 2;
      const bool has_moved_traffic = !waits && options_.balance_traffic && even_out_traffic();
      if (pass == passes_max || !(is_unsettled || has_moved_traffic)) break;
      is_strict_ = false;
      start_round();
    }
    attribute_to_traffic();
    explain();
    return finish();
  }

 private:
  void load_traffic() {
    first_loads_ = traffic_.emplace(placement_).loads();
    guards_traffic_ = traffic_->client_bytes() >= kQuietClientBytesPerSecond &&
                      (options_.balance_counts || options_.balance_bytes || options_.balance_traffic);
    options_.balance_traffic =
        options_.balance_traffic && traffic_->client_bytes() >= kBusyClientBytesPerSecond;
  }

  void start_round() {
    placement_.start_round();
    notes_.start_round();
  }

  // Calls `search` with a new guard, or with null if traffic is ignored.
  template <typename Search>
  void guarded(Search search) {
    if (!guards_traffic_) return search(nullptr);
    TrafficGuard guard(placement_, *traffic_, is_strict_);
    search(&guard);
    obstacles_.is_kept_for_traffic |= guard.has_refused();
  }

  RoundResult run_round(const RoundResult& previous) {
    const std::int64_t changes_at_start = placement_.change_count;
    const bool will_free_space = std::ranges::any_of(placement_.brokers, [](const PlacedBroker& broker) {
      return broker.settled_bytes < broker.peak_bytes;
    });
    const bool repair_lacked_space = repair_replicas(placement_, notes_);
    if (options_.relieve_disks) relieve_disks(placement_, notes_);
    // Byte balancing keeps the counts as even as they are, so an optimal result stays optimal.
    const bool may_improve_counts = previous.lacked_space || placement_.change_count != changes_at_start;
    const bool is_spent = previous.lacked_space && replica_budget_.steps_left < 0;
    // Traffic alone can have spent the budget of an earlier pass.
    bool lacked_space = is_spent && obstacles_.lacked_space;
    obstacles_.is_kept_for_traffic |= is_spent && !lacked_space;
    if (!is_spent && may_improve_counts)
      guarded(
          [&](TrafficGuard* guard) { lacked_space = balance_replicas(placement_, replica_budget_, guard); });
    obstacles_.lacked_space = lacked_space;
    update_goals(placement_);
    if (options_.balance_bytes) {
      guarded([&](TrafficGuard* guard) { balance_bytes(placement_, guard, byte_steps_left_); });
      update_goals(placement_);
    }
    const bool depends_on_disks =
        repair_lacked_space || lacked_space || options_.relieve_disks || options_.balance_bytes;
    if (!depends_on_disks || (!will_free_space && placement_.change_count == changes_at_start))
      return {lacked_space, false};
    if (!lacked_space || replica_budget_.steps_left >= 0) return {lacked_space, true};
    // Once the budget is spent, only repairs get another round. Otherwise the plan could report a drain as
    // blocked that its own moves unblock.
    replica_budget_.is_cut_short = true;
    return {lacked_space, repair_lacked_space};
  }

  // Pursues all goals but traffic. If traffic is guarded, it returns whether anything has changed.
  bool balance_counts(int rounds_max) {
    const std::int64_t changes_at_start = placement_.change_count;
    obstacles_.is_kept_for_traffic = false;
    RoundResult result = run_round({});
    for (int round = 1; round < rounds_max && result.needs_another; ++round) {
      start_round();
      result = run_round(result);
    }
    bool has_new_leaders = false;
    guarded([&](TrafficGuard* guard) {
      if (leader_budget_.steps_left < 0 && guard != nullptr) {
        leaders_ = guard->first_leaders();
        obstacles_.is_kept_for_traffic = true;
        return;
      }
      leaders_ = balance_leaders(placement_, result.lacked_space, leader_budget_, guard);
      has_new_leaders = guard != nullptr && leaders_ != guard->first_leaders();
    });
    return has_new_leaders || placement_.change_count != changes_at_start;
  }

  // Returns whether anything has changed.
  bool even_out_traffic() {
    const TrafficRemedy started = std::max(options_.momentum.traffic, momentum_.traffic);
    const TrafficOutcome outcome = balance_traffic(placement_, *traffic_, started);
    remedy_ = std::max(remedy_, outcome.found);
    is_remedy_withheld_ = outcome.found > outcome.applied;
    if (outcome.applied == TrafficRemedy::kNone) return false;
    if (momentum_.traffic == TrafficRemedy::kNone) {
      leaders_before_traffic_ = leaders_;
      for (const PlacedPartition& partition : placement_.partitions)
        goals_before_traffic_.push_back(partition.goal);
    }
    momentum_.traffic = std::max(momentum_.traffic, outcome.applied);
    leaders_ = traffic_->leaders();
    update_goals(placement_);
    return true;
  }

  // The changes that only restore the counts belong to traffic balancing too, so that they do not start
  // first.
  void attribute_to_traffic() {
    for (std::size_t i = 0; i < goals_before_traffic_.size(); ++i) {
      Goal& goal = placement_.partitions[i].goal;
      if (goals_before_traffic_[i] != Goal::kLeaderBalance || goal <= Goal::kDiskRelief) continue;
      if (goal != Goal::kLeaderBalance || leaders_[i] != leaders_before_traffic_[i])
        goal = Goal::kTrafficBalance;
    }
  }

  void explain() {
    obstacles_.is_cut_short = replica_budget_.is_cut_short || leader_budget_.is_cut_short;
    if (options_.balance_counts) notes_.explain_imbalance(obstacles_, leaders_);
    if (traffic_ && options_.balance_traffic)
      hot_spots_ = notes_.explain_traffic(*traffic_, is_remedy_withheld_);
    if (snapshot_.traffic == TrafficState::kUnknown || snapshot_.traffic == TrafficState::kUnknownButQuiet)
      notes_.explain_unknown_traffic(snapshot_.traffic_gap, pauses_counts_, leaders_);
  }

  Plan finish() {
    Plan result = build_plan(snapshot_, placement_, initial_, leaders_, notes_);
    result.traffic_remedy = remedy_;
    result.hot_spots = std::move(hot_spots_);
    momentum_.is_moving = true;
    if (!result.moves.empty() || (options_.momentum.is_moving && has_running_move(placement_)))
      result.momentum = momentum_;
    if (!traffic_) return result;
    traffic_->refresh();
    for (int i = 0; i < std::ssize(leaders_); ++i) {
      if (leaders_[i] != kNoBroker) traffic_->move_leader(i, leaders_[i]);
    }
    for (int i = 0; i < std::ssize(result.brokers); ++i) {
      result.brokers[i].traffic_before = first_loads_[i];
      result.brokers[i].traffic_after = traffic_->load_of(i);
    }
    return result;
  }

  const Snapshot& snapshot_;
  Options options_;  // The goals that the state of the traffic rules out are disabled.
  Placement placement_;
  const std::vector<PlacedBroker> initial_;
  Notes notes_;
  SearchBudget replica_budget_;
  SearchBudget leader_budget_;
  std::int64_t byte_steps_left_ = 0;
  CountObstacles obstacles_;
  std::vector<int> leaders_;
  Momentum momentum_;

  std::optional<TrafficMap> traffic_;  // It is set if the traffic is known.
  std::vector<std::int64_t> first_loads_;
  bool guards_traffic_ = false;
  bool is_strict_ = false;
  bool pauses_counts_ = false;
  TrafficRemedy remedy_ = TrafficRemedy::kNone;
  bool is_remedy_withheld_ = false;
  HotSpots hot_spots_;
  std::vector<int> leaders_before_traffic_;
  std::vector<Goal> goals_before_traffic_;
};

bool is_deadlocked(const Snapshot& snapshot, const Plan& candidate) {
  for (const Topic& topic : snapshot.topics) {
    for (const Partition& partition : topic.partitions) {
      if (!partition.removing.empty()) return false;
    }
  }
  const auto waits_for_space = [](const Move& move) { return move.wait == Wait::kDiskSpace; };
  const auto frees_space = [&](const Move& move) { return !move.removing.empty() && !waits_for_space(move); };
  return std::ranges::any_of(candidate.moves, waits_for_space) &&
         std::ranges::none_of(candidate.moves, frees_space);
}

// Counts that no move can improve do not wait for the traffic.
bool has_count_moves(Snapshot snapshot, const Options& options) {
  snapshot.traffic = TrafficState::kUncounted;
  return !Planning(snapshot, options).run(1).moves.empty();
}

}  // namespace

Plan plan(const Snapshot& snapshot, const Options& options) {
  Plan result = Planning(snapshot, options).run(kRoundsMax);
  if (const Note* wait = result.find_traffic_wait(); wait != nullptr && !has_count_moves(snapshot, options))
    result.notes.erase(result.notes.begin() + (wait - result.notes.data()));
  if (!is_deadlocked(snapshot, result)) return result;
  // Merging the rounds into one move per partition can leave moves that wait for each other's disk space.
  // The moves of the first round never do.
  result = {};
  return Planning(snapshot, options).run(1);
}

const Note* Plan::find_traffic_wait() const {
  const auto found = std::ranges::find_if(notes, [](const Note& note) {
    return note.kind == NoteKind::kTrafficUnknown && note.goal == Goal::kReplicaBalance;
  });
  return found == notes.end() ? nullptr : &*found;
}

std::string_view to_string(Goal goal) {
  switch (goal) {
    case Goal::kDrain:
      return "Drain";
    case Goal::kReplicationFactor:
      return "ReplicationFactor";
    case Goal::kRackRepair:
      return "RackRepair";
    case Goal::kDiskRelief:
      return "DiskRelief";
    case Goal::kReplicaBalance:
      return "ReplicaBalance";
    case Goal::kByteBalance:
      return "ByteBalance";
    case Goal::kTrafficBalance:
      return "TrafficBalance";
    case Goal::kLeaderBalance:
      return "LeaderBalance";
  }
  return "Unknown";
}

std::string_view to_string(NoteKind kind) {
  switch (kind) {
    case NoteKind::kTooFewBrokers:
      return "TooFewBrokers";
    case NoteKind::kNoDiskSpace:
      return "NoDiskSpace";
    case NoteKind::kNoLeader:
      return "NoLeader";
    case NoteKind::kFewerRacks:
      return "FewerRacks";
    case NoteKind::kUnevenRacks:
      return "UnevenRacks";
    case NoteKind::kPinned:
      return "Pinned";
    case NoteKind::kUnknownSizes:
      return "UnknownSizes";
    case NoteKind::kInvalidInput:
      return "InvalidInput";
    case NoteKind::kUnevenLeaders:
      return "UnevenLeaders";
    case NoteKind::kSearchLimit:
      return "SearchLimit";
    case NoteKind::kTrafficUnknown:
      return "TrafficUnknown";
    case NoteKind::kTrafficObserved:
      return "TrafficObserved";
    case NoteKind::kHotBroker:
      return "HotBroker";
    case NoteKind::kHotPartition:
      return "HotPartition";
    case NoteKind::kKeptForTraffic:
      return "KeptForTraffic";
  }
  return "Unknown";
}

}  // namespace penstock::planner
