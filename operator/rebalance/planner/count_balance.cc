#include "operator/rebalance/planner/count_balance.h"

#include <algorithm>
#include <utility>

#include "operator/rebalance/planner/exchange_graph.h"

namespace penstock::planner {
namespace {

class ReplicaUnits final : public Units {
 public:
  ReplicaUnits(Placement& placement, TrafficGuard* guard) : placement_(placement), guard_(guard) {}

  std::span<const int> brokers_of(int partition) const override { return at(partition).replicas; }
  std::span<const int> homes_of(int partition) const override { return at(partition).homes; }

  bool is_movable(int index) const override {
    const PlacedPartition& partition = at(index);
    if (partition.mobility == Mobility::kFixed) return false;
    return placement_.may_balance(partition) || partition.replicas != partition.homes;
  }

  void destinations(int index, int from, BrokerSet& out) override {
    const PlacedPartition& partition = at(index);
    if (from == partition.kept) return out.clear();
    placement_.rack_destinations(partition, from, out);
    if (!placement_.may_balance(partition) && holds(partition.homes, from)) {
      // The replica may only give way to one that was going to be deleted, which needs no copy.
      vacated_.clear();
      for (const int home : partition.homes) {
        if (out.contains(home)) vacated_.push_back(home);
      }
      out.clear();
      for (const int home : vacated_) out.insert(home);
    }
    lacked_space_ |= placement_.erase_full(partition, out);
    if (guard_ != nullptr) guard_->restrict_replica(index, from, out);
  }

  // Idle partitions move first, then small ones, then replicas that are out of sync, then followers.
  std::uint64_t rank(int index, int from) const override {
    const PlacedPartition& partition = at(index);
    const bool leads = from == partition.leader || from == partition.preferred_leader;
    return std::uint64_t{partition.is_cooling_down} << 63 |
           static_cast<std::uint64_t>(partition.size_bytes) << 16 |
           std::uint64_t{placement_.is_in_sync(partition, from)} << 15 | std::uint64_t{leads} << 14 |
           mix(from, partition.hash) >> 18;
  }

  void move(int index, int from, int to) override {
    placement_.move(placement_.partitions[index], from, to);
    if (guard_ != nullptr) guard_->move_replica(index, from, to);
  }

  bool lacked_space() const { return lacked_space_; }
  bool is_constrained() const override {
    return lacked_space_ || (guard_ != nullptr && guard_->has_refused());
  }

 private:
  const PlacedPartition& at(int index) const { return placement_.partitions[index]; }

  Placement& placement_;
  TrafficGuard* guard_;
  std::vector<int> vacated_;
  bool lacked_space_ = false;
};

class LeaderUnits final : public Units {
 public:
  LeaderUnits(const Placement& placement, bool lacked_space, TrafficGuard* guard)
      : placement_(placement), guard_(guard), lacked_space_(lacked_space) {
    if (guard != nullptr) {
      leaders_ = guard->first_leaders();
      return;
    }
    for (const PlacedPartition& partition : placement.partitions) {
      leaders_.push_back(partition.is_valid ? placement.default_leader(partition) : kNoBroker);
    }
  }

  std::span<const int> brokers_of(int index) const override {
    return {&leaders_[index], at(index).is_valid ? 1U : 0U};
  }
  std::span<const int> homes_of(int index) const override {
    // A leader that was chosen for its traffic is not the cheapest choice, so it counts as the original one.
    const bool is_chosen = guard_ != nullptr && holds(at(index).replicas, at(index).preferred_leader);
    return {is_chosen ? &guard_->first_leaders()[index] : &at(index).preferred_leader, 1};
  }

  bool is_movable(int index) const override {
    const PlacedPartition& partition = at(index);
    if (partition.replicas.size() < 2) return false;
    return is_changed(partition) ||
           (placement_.options.balance_counts && partition.mobility == Mobility::kFree);
  }

  void destinations(int index, int from, BrokerSet& out) override {
    out.clear();
    for (const int broker : at(index).replicas) out.insert(broker);
    out.erase(from);
    out.intersect(placement_.active);
    if (guard_ != nullptr) guard_->restrict_leader(index, out);
  }

  // Reordering a partition that moves anyway needs no additional reassignment.
  std::uint64_t rank(int index, int from) const override {
    const PlacedPartition& partition = at(index);
    return std::uint64_t{partition.is_running} << 33 | std::uint64_t{!is_changed(partition)} << 32 |
           partition.hash;
  }

  void move(int index, int from, int to) override {
    leaders_[index] = to;
    if (guard_ != nullptr) guard_->move_leader(index, to);
  }

  bool is_constrained() const override {
    return lacked_space_ || (guard_ != nullptr && guard_->has_refused());
  }

  std::vector<int> take_leaders() { return std::move(leaders_); }

 private:
  const PlacedPartition& at(int index) const { return placement_.partitions[index]; }
  static bool is_changed(const PlacedPartition& partition) { return partition.goal != Goal::kLeaderBalance; }

  const Placement& placement_;
  TrafficGuard* guard_;
  bool lacked_space_;
  std::vector<int> leaders_;
};

// Evens out `loads` as far as the graph allows, and returns the bands within which they then differ by at
// most one. If some brokers cannot shed their excess, they and the others are leveled separately.
std::vector<Band> level_loads(ExchangeGraph& graph, const BrokerSet& brokers, std::vector<int>& loads) {
  std::vector<Band> bands;
  std::vector<BrokerSet> pending = {brokers};
  bool has_moved = false;
  while (!pending.empty()) {
    // The largest set goes first, because it gains the most from a limited search.
    const auto largest = std::ranges::max_element(pending, {}, &BrokerSet::size);
    BrokerSet members = std::move(*largest);
    pending.erase(largest);
    int sum = 0;
    for (const int broker : members) sum += loads[broker];
    const int low = sum / members.size();
    const int high = low + (sum % members.size() == 0 ? 0 : 1);
    const auto has_load_outside = [&](int least, int most) {
      for (const int broker : members) {
        if (loads[broker] < least || loads[broker] > most) return true;
      }
      return false;
    };
    if (has_load_outside(0, high)) has_moved |= graph.shift({members, high, high}, loads);
    if (!has_load_outside(0, high) && has_load_outside(low, high)) {
      has_moved |= graph.shift({members, low, low}, loads);
    }
    if (!has_load_outside(low, high)) {
      // A split changes the bounds, so it may now be cheaper if other brokers have the additional unit.
      if (has_moved && members.size() < brokers.size()) graph.shift({members, low, high, true}, loads);
      bands.push_back({std::move(members), low, high});
      continue;
    }
    if (graph.is_cut_short()) continue;
    BrokerSet overloaded = members;
    for (const int broker : members) (graph.is_reachable(broker) ? members : overloaded).erase(broker);
    // If a disk or traffic limit has refused the last chain, there is no cut, and the brokers stay as they
    // are.
    if (members.empty() || overloaded.empty()) continue;
    pending.push_back(std::move(members));
    pending.push_back(std::move(overloaded));
  }
  return bands;
}

// Adds the topic's units on active brokers to `counts`, and returns the highest resulting count.
int count_units(const Placement& placement, const Units& units, const PlacedTopic& topic, int change,
                std::vector<int>& counts) {
  int most = 0;
  for (int partition = topic.begin; partition < topic.end; ++partition) {
    for (const int broker : units.brokers_of(partition)) {
      if (placement.active.contains(broker)) most = std::max(most, counts[broker] += change);
    }
  }
  return most;
}

void level_units(const Placement& placement, Units& units, SearchBudget& budget) {
  if (placement.active.empty()) return;
  ExchangeGraph graph(placement, units);
  const auto charge_budget = [&] {
    budget.steps_left -= graph.steps();
    budget.is_cut_short |= graph.is_cut_short();
  };
  const std::int64_t steps_for_totals = budget.steps_left / 4;
  std::vector<BandedTopic> leveled;
  std::vector<int> totals(placement.brokers.size());
  std::vector<int> loads(placement.brokers.size());
  BandedTopic alone = {.bands = {{.members = placement.active}}};
  for (const PlacedTopic& topic : placement.topics) {
    bool is_movable = false;
    for (int partition = topic.begin; partition < topic.end; ++partition)
      is_movable |= units.is_movable(partition);
    if (is_movable) {
      // The remaining topics share the steps by size, so that none can starve the others or the totals.
      const std::int64_t partitions_left = std::ssize(placement.partitions) - topic.begin;
      graph.select({&alone, 1},
                   (budget.steps_left - steps_for_totals) / partitions_left * (topic.end - topic.begin));
      // Most small topics are level already, which this finds out without visiting every broker.
      const bool is_level = count_units(placement, units, topic, 1, loads) <= 1;
      leveled.push_back({alone.topic, is_level ? std::vector<Band>{{placement.active, 0, 1}}
                                               : level_loads(graph, placement.active, loads)});
      count_units(placement, units, topic, -1, loads);
      charge_budget();
    }
    count_units(placement, units, topic, 1, totals);
    ++alone.topic;
  }
  graph.select(leveled, budget.steps_left);
  level_loads(graph, placement.active, totals);
  charge_budget();
}

}  // namespace

bool balance_replicas(Placement& placement, SearchBudget& budget, TrafficGuard* guard) {
  // A search that completes makes up for one that an earlier round cut short.
  budget.is_cut_short = false;
  ReplicaUnits units(placement, guard);
  level_units(placement, units, budget);
  return units.lacked_space();
}

std::vector<int> balance_leaders(const Placement& placement, bool lacked_space, SearchBudget& budget,
                                 TrafficGuard* guard) {
  LeaderUnits units(placement, lacked_space, guard);
  level_units(placement, units, budget);
  return units.take_leaders();
}

}  // namespace penstock::planner
