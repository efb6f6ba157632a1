#include "operator/rebalance/planner/traffic_balance.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

namespace penstock::planner {
namespace {

// The search for chains considers this many partitions of a broker, and this many destinations of a copy.
constexpr int kCandidatePartitionsMax = 48;
constexpr std::ptrdiff_t kCopyDestinationsMax = 5;
// The search ends after this many rounds that do not lower the excess traffic.
constexpr int kFruitlessRoundsMax = 6;
// It tries this many ways out of a local optimum for each broker that is within the margin of being hot, and
// leaves this many local optima.
constexpr std::size_t kForcedChangesMax = 16;
constexpr int kEscapeMarginPercent = 3;
constexpr int kEscapesMax = 4;
// Copies are expensive, so they stop this many percentage points earlier than leader changes.
constexpr int kCopySlackPercent = 2;
// This gain is enough to continue a remedy, or to start one that leaves no broker hot.
constexpr int kFinishingGainPercent = 2;
// Even an empty replica costs as much to move as this many bytes.
constexpr double kCopyOverheadBytes = 1 << 30;

struct TrafficChange {
  int partition = 0;
  int from = 0;
  int to = 0;
  bool is_copy = false;  // Otherwise only the leadership moves.
  std::int64_t bytes = 0;
  double cost = 0;  // It is 0 for a leader change, and at least 1 for a copy.
};

// Returns half of the amount by which shifting `bytes` lowers the sum of the squared loads.
double gain_of(std::int64_t bytes, std::int64_t from_load, std::int64_t to_load) {
  return static_cast<double>(bytes) * static_cast<double>(from_load - to_load - bytes);
}

bool is_above(const TrafficMap& traffic, int broker, int percent) {
  return traffic.load_of(broker) > percent_of(traffic.reference_of(broker), 100 + percent);
}

// Tries changes on the replica lists and on the traffic map. Only commit() charges them to the disks.
class TrafficSearch {
 public:
  TrafficSearch(Placement& placement, TrafficMap& traffic)
      : placement_(placement),
        traffic_(traffic),
        steps_left_(placement.options.search_steps_max / 2),
        partitions_on_(placement.brokers.size()),
        excess_(placement.brokers.size()),
        destinations_(placement.brokers.size()) {
    for (const PlacedBroker& broker : placement.brokers) spare_bytes_.push_back(broker.spare_bytes);
    std::vector<std::pair<std::int64_t, int>> order;
    for (int i = 0; i < std::ssize(placement.partitions); ++i) {
      if (placement.partitions[i].mobility == Mobility::kFree &&
          is_worth_moving(traffic.replica_bytes_max(i)))
        order.emplace_back(-traffic.replica_bytes_max(i), i);
    }
    std::ranges::sort(order);
    for (const auto& [bytes, partition] : order) {
      for (const int broker : placement.partitions[partition].replicas)
        partitions_on_[broker].push_back(partition);
    }
  }

  // Brings the brokers as close as it can to `percent` above their reference, and returns by how much their
  // excess traffic has fallen.
  std::int64_t improve(int percent, bool may_copy) {
    limit_percent_ = 100 + percent;
    for (const int broker : placement_.active) update_excess(broker);
    const std::int64_t first_excess = total_excess_;
    const std::size_t first_size = log_.size();
    descend(may_copy);
    for (int escapes = 0; escapes < kEscapesMax && escape(may_copy);) ++escapes;
    drop_needless(first_size);
    return first_excess - total_excess_;
  }

  std::size_t size() const { return log_.size(); }
  bool has_copies() const { return std::ranges::any_of(log_, &TrafficChange::is_copy); }

  void roll_back(std::size_t size) {
    for (; log_.size() > size; log_.pop_back()) undo(log_.back());
  }

  void commit() {
    std::erase_if(log_, [](const TrafficChange& change) { return !change.is_copy; });
    for (auto change = log_.rbegin(); change != log_.rend(); ++change)
      *std::ranges::find(placement_.partitions[change->partition].replicas, change->to) = change->from;
    for (const TrafficChange& change : log_)
      placement_.move(placement_.partitions[change.partition], change.from, change.to);
    log_.clear();
  }

 private:
  // Count balancing may move negligible traffic anywhere, so this search leaves it alone.
  bool is_worth_moving(std::int64_t bytes) const { return bytes > 2 * traffic_.negligible_bytes(); }

  void update_excess(int broker) {
    const std::int64_t limit = percent_of(traffic_.reference_of(broker), limit_percent_);
    const std::int64_t excess = std::max<std::int64_t>(traffic_.load_of(broker) - limit, 0);
    total_excess_ += excess - std::exchange(excess_[broker], excess);
  }

  std::vector<int> hot_brokers() const {
    std::vector<int> hot;
    for (const int broker : placement_.active) {
      if (excess_[broker] > 0) hot.push_back(broker);
    }
    std::ranges::sort(hot, {}, [this](int broker) { return std::pair(-excess_[broker], broker); });
    return hot;
  }

  void transfer(const TrafficChange& change, int from, int to) {
    if (change.is_copy) {
      *std::ranges::find(placement_.partitions[change.partition].replicas, from) = to;
      traffic_.move_replica(change.partition, from, to);
    } else {
      traffic_.move_leader(change.partition, to);
    }
    update_excess(from);
    update_excess(to);
  }

  void redo(const TrafficChange& change) {
    transfer(change, change.from, change.to);
    if (change.is_copy) spare_bytes_[change.to] -= placement_.partitions[change.partition].size_bytes;
  }

  void undo(const TrafficChange& change) {
    transfer(change, change.to, change.from);
    if (change.is_copy) spare_bytes_[change.to] += placement_.partitions[change.partition].size_bytes;
  }

  void apply(const TrafficChange& change) {
    redo(change);
    log_.push_back(change);
    if (!change.is_copy) return;
    std::vector<int>& list = partitions_on_[change.to];
    const auto rank = [this](int one) { return std::pair(-traffic_.replica_bytes_max(one), one); };
    const auto position = std::ranges::lower_bound(list, rank(change.partition), {}, rank);
    if (position == list.end() || *position != change.partition) list.insert(position, change.partition);
  }

  // Reverts each change from `first` on without which the excess is no higher.
  void drop_needless(std::size_t first) {
    std::vector<bool> has_later_change(placement_.partitions.size());
    std::vector<TrafficChange> kept;
    for (; log_.size() > first; log_.pop_back()) {
      const TrafficChange& change = log_.back();
      if (!has_later_change[change.partition]) {
        const std::int64_t excess = total_excess_;
        undo(change);
        if (total_excess_ <= excess) continue;
        redo(change);
      }
      has_later_change[change.partition] = true;
      kept.push_back(change);
    }
    log_.insert(log_.end(), kept.rbegin(), kept.rend());
  }

  void add_leader_changes(int partition, int from, std::vector<TrafficChange>& out) const {
    const std::int64_t bytes = traffic_.leadership_bytes(partition);
    if (partition == forced_partition_ || traffic_.leader_of(partition) != from || !is_worth_moving(bytes))
      return;
    for (const int to : placement_.partitions[partition].replicas) {
      if (to != from && placement_.active.contains(to)) out.push_back({partition, from, to, false, bytes});
    }
  }

  double copy_cost(int partition) const {
    return 1 + static_cast<double>(placement_.partitions[partition].size_bytes) / kCopyOverheadBytes;
  }

  void add_copies(int index, int from, std::vector<TrafficChange>& out) {
    const PlacedPartition& partition = placement_.partitions[index];
    if (index == forced_partition_ || partition.is_cooling_down || !holds(partition.replicas, from)) return;
    const std::int64_t bytes = traffic_.replica_bytes(index, from);
    if (!is_worth_moving(bytes)) return;
    placement_.rack_destinations(partition, from, destinations_);
    coldest_.clear();
    for (const int to : destinations_) {
      if (partition.size_bytes <= spare_bytes_[to]) coldest_.emplace_back(traffic_.load_of(to), to);
    }
    steps_left_ -= std::ssize(coldest_);
    const auto end = coldest_.begin() + std::min(std::ssize(coldest_), kCopyDestinationsMax);
    std::partial_sort(coldest_.begin(), end, coldest_.end());
    for (auto one = coldest_.begin(); one != end; ++one)
      out.push_back({index, from, one->second, true, bytes, copy_cost(index)});
  }

  // Returns the possible changes of the broker's busiest partitions.
  std::vector<TrafficChange> changes_from(int broker, bool may_copy) {
    std::vector<TrafficChange> changes;
    int partitions = 0;
    for (const int partition : partitions_on_[broker]) {
      const std::size_t size = changes.size();
      --steps_left_;
      add_leader_changes(partition, broker, changes);
      if (may_copy) add_copies(partition, broker, changes);
      if (changes.size() > size && ++partitions == kCandidatePartitionsMax) break;
    }
    return changes;
  }

  // Moves whatever fits on a broker that stays cool. This does most of the work if the partitions are small.
  void shed(int broker, bool by_copies) {
    std::vector<int> order = partitions_on_[broker];
    if (by_copies) {
      if (steps_left_ <= 0) return;
      steps_left_ -= std::ssize(order);
      std::ranges::sort(order, {}, [&](int one) {
        return std::pair(-static_cast<double>(traffic_.replica_bytes(one, broker)) / copy_cost(one), one);
      });
    }
    const std::int64_t ceiling = percent_of(traffic_.share(), limit_percent_);
    const auto load_of_destination = [this](const TrafficChange& one) { return traffic_.load_of(one.to); };
    std::vector<TrafficChange> changes;
    for (const int partition : order) {
      if (excess_[broker] == 0 || (by_copies && steps_left_ <= 0)) return;
      changes.clear();
      steps_left_ -= forced_partition_ < 0 ? 0 : 1;
      by_copies ? add_copies(partition, broker, changes) : add_leader_changes(partition, broker, changes);
      if (changes.empty()) continue;
      const TrafficChange change = std::ranges::min(changes, {}, load_of_destination);
      const bool overshoots = change.bytes > excess_[broker] + 2 * (ceiling - traffic_.share());
      if (!overshoots && load_of_destination(change) + change.bytes <= ceiling) apply(change);
    }
  }

  bool apply_best_change(int broker, bool may_copy) {
    std::optional<TrafficChange> best;
    double best_score = 0;
    for (const TrafficChange& change : changes_from(broker, may_copy)) {
      const double score = gain_of(change.bytes, traffic_.load_of(broker), traffic_.load_of(change.to)) /
                           std::max(change.cost, 1.0);
      if (score <= best_score) continue;
      best = change;
      best_score = score;
    }
    if (best) apply(*best);
    return best.has_value();
  }

  // In a chain, the broker that takes the traffic passes on another partition, possibly to the first one.
  bool apply_best_chain(int broker, bool may_copy) {
    std::vector<std::optional<std::vector<TrafficChange>>> onward(placement_.brokers.size());
    std::array<TrafficChange, 2> best;
    double best_score = 0;
    for (const TrafficChange& first : changes_from(broker, may_copy)) {
      auto& seconds = onward[first.to];
      if (!seconds) seconds = changes_from(first.to, may_copy);
      steps_left_ -= std::ssize(*seconds) / 4;
      const double first_gain = gain_of(first.bytes, traffic_.load_of(broker), traffic_.load_of(first.to));
      for (const TrafficChange& second : *seconds) {
        const bool is_swap = second.to == broker;
        if (second.partition == first.partition || (is_swap && second.bytes >= first.bytes)) continue;
        const double gain = first_gain + gain_of(second.bytes, traffic_.load_of(first.to) + first.bytes,
                                                 traffic_.load_of(second.to) - (is_swap ? first.bytes : 0));
        const double score = gain / std::max(first.cost + second.cost, 1.0);
        if (score <= best_score) continue;
        best = {first, second};
        best_score = score;
      }
    }
    if (best_score <= 0) return false;
    for (const TrafficChange& change : best) apply(change);
    return true;
  }

  bool relieve(int broker, bool may_copy) {
    return apply_best_change(broker, false) || apply_best_chain(broker, false) ||
           (may_copy && (apply_best_change(broker, true) || apply_best_chain(broker, true)));
  }

  // Evens out the leaders of the other brokers, which may let them take traffic from the hot ones.
  bool make_room() {
    bool has_changed = false;
    for (const int broker : placement_.active) {
      if (excess_[broker] == 0 && steps_left_ > 0) has_changed |= relieve(broker, false);
    }
    return has_changed;
  }

  // Applies changes that even out the loads, up to the point where the excess is lowest.
  void descend(bool may_copy) {
    for (const int broker : hot_brokers()) shed(broker, may_copy);
    std::int64_t least_excess = total_excess_;
    std::size_t best_size = log_.size();
    for (int fruitless = 0; fruitless < kFruitlessRoundsMax && total_excess_ > 0; ++fruitless) {
      const std::size_t size = log_.size();
      for (const int broker : hot_brokers()) {
        while (excess_[broker] > 0 && steps_left_ > 0 && relieve(broker, may_copy)) {
          if (total_excess_ >= least_excess) continue;
          least_excess = total_excess_;
          best_size = log_.size();
          fruitless = 0;
        }
      }
      if (log_.size() == size && !make_room()) break;
    }
    roll_back(best_size);
  }

  // Two large partitions on one broker can part only if one of them overloads another broker, which then
  // sheds many small ones. This forces such a change, and returns whether one has lowered the excess.
  bool escape(bool may_copy) {
    const std::int64_t excess = total_excess_;
    const std::size_t size = log_.size();
    for (const int broker : hot_brokers()) {
      if (!is_above(traffic_, broker, placement_.options.traffic_start_percent - kEscapeMarginPercent))
        continue;
      std::vector<TrafficChange> changes = changes_from(broker, may_copy);
      changes.resize(std::min(changes.size(), kForcedChangesMax));
      for (const TrafficChange& change : changes) {
        if (steps_left_ <= 0) return false;
        apply(change);
        forced_partition_ = change.partition;
        descend(may_copy);
        forced_partition_ = -1;
        if (total_excess_ < excess - percent_of(traffic_.share(), 1)) return true;
        roll_back(size);
      }
    }
    return false;
  }

  Placement& placement_;
  TrafficMap& traffic_;
  std::int64_t steps_left_;
  int limit_percent_ = 100;
  int forced_partition_ = -1;  // It must stay where escape() has put it.
  std::int64_t total_excess_ = 0;
  std::vector<TrafficChange> log_;

  // These have one entry for each broker.
  std::vector<std::vector<int>> partitions_on_;  // The busiest is first. Those that have left stay listed.
  std::vector<std::int64_t> excess_;
  std::vector<std::int64_t> spare_bytes_;

  // These only avoid allocations.
  BrokerSet destinations_;
  std::vector<std::pair<std::int64_t, int>> coldest_;
};

// Returns the highest reference of the brokers that are more than `percent` above theirs, or 0.
std::int64_t hottest_reference(const Placement& placement, const TrafficMap& traffic, int percent) {
  std::int64_t most = 0;
  for (const int broker : placement.active) {
    if (is_above(traffic, broker, percent)) most = std::max(most, traffic.reference_of(broker));
  }
  return most;
}

}  // namespace

TrafficOutcome balance_traffic(Placement& placement, TrafficMap& traffic, TrafficRemedy started) {
  const Options& options = placement.options;
  const int start_percent = options.traffic_start_percent;
  const int stop_percent = options.traffic_stop_percent;
  const bool has_started = started != TrafficRemedy::kNone;
  const std::int64_t reference =
      hottest_reference(placement, traffic, has_started ? stop_percent : start_percent);
  if (reference == 0) return {};
  const bool was_hot = hottest_reference(placement, traffic, start_percent) > 0;
  const auto is_enough = [&](std::int64_t gain, bool is_under_way) {
    const bool finishes = is_under_way || hottest_reference(placement, traffic, start_percent) == 0;
    return gain > percent_of(reference, finishes ? kFinishingGainPercent : options.traffic_gain_percent_min);
  };
  TrafficSearch search(placement, traffic);
  const bool do_leaders_help = is_enough(search.improve(stop_percent, false), has_started);
  const std::size_t leader_changes = search.size();

  const bool is_copying = started == TrafficRemedy::kCopies;
  const int copy_stop_percent = stop_percent + kCopySlackPercent;
  const bool needs_copies =
      (was_hot && !do_leaders_help) ||
      hottest_reference(placement, traffic, is_copying ? copy_stop_percent : start_percent) > 0;
  TrafficOutcome outcome;
  if (needs_copies && is_enough(search.improve(copy_stop_percent, true), is_copying)) {
    outcome.found = search.has_copies() ? TrafficRemedy::kCopies : TrafficRemedy::kLeaders;
    if (outcome.found <= options.traffic_remedy_max) outcome.applied = outcome.found;
  }
  if (outcome.applied == TrafficRemedy::kNone) {
    const TrafficRemedy by_leaders = do_leaders_help ? TrafficRemedy::kLeaders : TrafficRemedy::kNone;
    outcome.found = std::max(outcome.found, by_leaders);
    outcome.applied = std::min(by_leaders, options.traffic_remedy_max);
    search.roll_back(outcome.applied == TrafficRemedy::kNone ? 0 : leader_changes);
  }
  search.commit();
  return outcome;
}

}  // namespace penstock::planner
