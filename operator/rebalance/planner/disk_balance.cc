#include "operator/rebalance/planner/disk_balance.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <tuple>
#include <utility>

namespace penstock::planner {
namespace {

constexpr int kNoPosition = std::numeric_limits<int>::max();

bool may_move_for_bytes(const PlacedPartition& partition) {
  return partition.mobility == Mobility::kFree && !partition.is_cooling_down;
}

struct SizedReplica {
  std::int64_t size_bytes = 0;
  int partition = 0;
  int topic = 0;

  auto operator<=>(const SizedReplica&) const = default;
};

// Returns the replicas on each broker that the disk goals may move, smallest first.
std::vector<std::vector<SizedReplica>> replicas_by_size(const Placement& placement) {
  std::vector<SizedReplica> order;
  for (std::size_t i = 0; i < placement.partitions.size(); ++i) {
    const PlacedPartition& partition = placement.partitions[i];
    if (may_move_for_bytes(partition))
      order.push_back({partition.size_bytes, static_cast<int>(i), partition.topic});
  }
  std::sort(order.begin(), order.end());
  std::vector<std::vector<SizedReplica>> lists(placement.brokers.size());
  for (const SizedReplica& one : order) {
    for (const int broker : placement.partitions[one.partition].replicas) lists[broker].push_back(one);
  }
  return lists;
}

double usage_of(const PlacedBroker& broker) {
  if (broker.capacity_bytes == 0) return 0;
  return static_cast<double>(broker.settled_bytes) / static_cast<double>(broker.capacity_bytes);
}

// Replicas that are still being copied may be counted twice, so they never make a broker look too full.
std::int64_t certain_bytes(const PlacedBroker& broker) {
  return broker.settled_bytes - broker.uncertain_bytes;
}

class DiskRelief {
 public:
  explicit DiskRelief(Placement& placement) : placement_(placement), candidates_(placement.brokers.size()) {}

  std::int64_t excess_bytes(int index) const {
    const PlacedBroker& broker = placement_.brokers[index];
    const bool is_up = broker.state == BrokerState::kActive || broker.state == BrokerState::kCordoned;
    if (!is_up || broker.capacity_bytes == 0) return 0;
    return certain_bytes(broker) - broker.percent_of_capacity(placement_.options.disk_limit_percent);
  }

  // Moves the smallest replica that is enough. While there is none, it moves the largest one.
  void relieve(int broker, std::vector<SizedReplica> replicas) {
    std::erase_if(replicas, [](const SizedReplica& one) { return one.size_bytes == 0; });
    while (excess_bytes(broker) > 0 && !replicas.empty()) {
      auto choice = std::ranges::lower_bound(replicas, excess_bytes(broker), {}, &SizedReplica::size_bytes);
      if (choice == replicas.end()) --choice;
      // If a replica is too large for every broker, so are the larger ones.
      const bool is_too_large = choice->size_bytes > spare_bytes_max();
      if (!is_too_large) move_away(placement_.partitions[choice->partition], broker);
      replicas.erase(choice, is_too_large ? replicas.end() : choice + 1);
    }
  }

 private:
  std::int64_t spare_bytes_max() const {
    std::int64_t most = 0;
    for (const int broker : placement_.active) most = std::max(most, placement_.brokers[broker].spare_bytes);
    return most;
  }

  void move_away(PlacedPartition& partition, int from) {
    placement_.rack_destinations(partition, from, candidates_);
    placement_.erase_full(partition, candidates_);
    int to = kNoBroker;
    for (const int broker : candidates_) {
      // Keeping a replica that was going to be deleted needs no space, but must not overfill its volume.
      if (partition.size_bytes > placement_.brokers[broker].spare_bytes) continue;
      if (to == kNoBroker || usage_of(placement_.brokers[broker]) < usage_of(placement_.brokers[to]))
        to = broker;
    }
    if (to == kNoBroker) return;
    placement_.move(partition, from, to);
    std::erase(partition.homes, from);
    partition.goal = std::min(partition.goal, Goal::kDiskRelief);
  }

  Placement& placement_;
  BrokerSet candidates_;
};

class ByteBalance {
 public:
  ByteBalance(Placement& placement, TrafficGuard* guard, std::int64_t& steps_left)
      : placement_(placement),
        guard_(guard),
        steps_left_(steps_left),
        options_(placement.options),
        candidates_(placement.brokers.size()) {
    double used = 0;
    double capacity = 0;
    for (const int index : placement.active) {
      const PlacedBroker& broker = placement.brokers[index];
      if (broker.capacity_bytes == 0) continue;
      measured_.push_back(index);
      used += static_cast<double>(broker.settled_bytes);
      capacity += static_cast<double>(broker.capacity_bytes);
    }
    if (capacity > 0) average_ = std::min(used / capacity, 1.0);
  }

  void run() {
    std::vector<int> full;
    std::vector<int> empty;
    for (const int broker : measured_) {
      if (excess_over(broker, options_.bytes_start_percent) > 0) full.push_back(broker);
      if (space_under(broker, -options_.bytes_start_percent) > 0) empty.push_back(broker);
    }
    if (full.empty() && empty.empty()) return;
    index_partitions();
    for (const int from : full) {
      for (const int to : by_usage(1)) {
        shift(from, to, excess_over(from, options_.bytes_stop_percent));
      }
    }
    for (const int to : empty) {
      for (const int from : by_usage(-1)) {
        shift(from, to, space_under(to, -options_.bytes_stop_percent));
      }
    }
  }

 private:
  // These compare a broker with the usage that is `percent` above the average.
  std::int64_t bytes_at(int broker, int percent) const {
    const double share = average_ * (100 + std::clamp(percent, -100, 1000)) / 100;
    return std::llround(share * static_cast<double>(placement_.brokers[broker].capacity_bytes));
  }
  std::int64_t excess_over(int broker, int percent) const {
    return certain_bytes(placement_.brokers[broker]) - bytes_at(broker, percent);
  }
  std::int64_t space_under(int broker, int percent) const {
    return bytes_at(broker, percent) - placement_.brokers[broker].settled_bytes;
  }

  std::vector<int> by_usage(int direction) const {
    std::vector<int> order = measured_;
    std::sort(order.begin(), order.end(), [&](int a, int b) {
      return std::pair(direction * usage_of(placement_.brokers[a]), a) <
             std::pair(direction * usage_of(placement_.brokers[b]), b);
    });
    return order;
  }

  void index_partitions() {
    by_size_ = replicas_by_size(placement_);
    topics_on_.resize(placement_.brokers.size());
    totals_.resize(placement_.brokers.size());
    partners_.resize(placement_.brokers.size(), BrokerSet(placement_.brokers.size()));
    for (const PlacedPartition& partition : placement_.partitions) {
      for (const int broker : partition.replicas) {
        count_replica(broker, partition.topic, 1);
        if (!may_move_for_bytes(partition)) continue;
        placement_.rack_destinations(partition, broker, candidates_);
        partners_[broker].unite(candidates_);
      }
    }
    surplus_.resize(placement_.topics.size());
    smallest_of_topic_.resize(placement_.topics.size(), kNoPosition);
    is_moved_.resize(placement_.partitions.size());
  }

  void count_replica(int broker, int topic, int change) {
    topics_on_[broker].emplace_back(topic, change);
    totals_[broker] += change;
  }

  // Neither broker may end up outside the range that byte balancing aims for on the other side.
  std::int64_t shift_bytes_max(int from, int to) const {
    return std::min(excess_over(from, -options_.bytes_stop_percent),
                    space_under(to, options_.bytes_stop_percent));
  }

  bool can_move(int index, int from, int to) {
    const PlacedPartition& partition = placement_.partitions[index];
    if (is_moved_[index] || !placement_.has_spare_space(partition, to)) return false;
    if (guard_ != nullptr && !guard_->allows_replica(index, from, to)) return false;
    placement_.rack_destinations(partition, from, candidates_);
    return candidates_.contains(to);
  }

  void open_pair(int from, int to) {
    for (const auto& [topic, change] : topics_on_[from]) surplus_[topic] += change;
    for (const auto& [topic, change] : topics_on_[to]) surplus_[topic] -= change;
    const std::vector<SizedReplica>& replicas = by_size_[to];
    next_of_topic_.resize(replicas.size());
    for (auto position = static_cast<int>(replicas.size()); position-- > 0;) {
      next_of_topic_[position] = std::exchange(smallest_of_topic_[replicas[position].topic], position);
    }
    smallest_surplus_ = 0;
  }

  void close_pair(int from, int to) {
    for (const auto& [topic, change] : topics_on_[from]) surplus_[topic] = 0;
    for (const auto& [topic, change] : topics_on_[to]) surplus_[topic] = 0;
    for (const SizedReplica& replica : by_size_[to]) smallest_of_topic_[replica.topic] = kNoPosition;
  }

  // Returns the smallest replica that can move back in exchange for one of `topic` without making any topic
  // less even, or null.
  const SizedReplica* smallest_return(int topic, int from, int to) {
    const std::vector<SizedReplica>& replicas = by_size_[to];
    int& same = smallest_of_topic_[topic];
    while (same != kNoPosition && !can_move(replicas[same].partition, to, from)) same = next_of_topic_[same];
    int position = same;
    if (surplus_[topic] > 0) {
      for (; smallest_surplus_ < std::ssize(replicas); ++smallest_surplus_) {
        const SizedReplica& other = replicas[smallest_surplus_];
        if (surplus_[other.topic] < 0 && can_move(other.partition, to, from)) break;
      }
      position = std::min(same, smallest_surplus_);
    }
    return position < std::ssize(replicas) ? &replicas[position] : nullptr;
  }

  // Shifts about `wanted_bytes`, using the largest replicas that do not overshoot.
  void shift(int from, int to, std::int64_t wanted_bytes) {
    const std::int64_t gain_bytes_min = std::max<std::int64_t>(options_.gain_bytes_min, 1);
    if (!partners_[from].contains(to) || wanted_bytes <= 0 || shift_bytes_max(from, to) < gain_bytes_min)
      return;
    if (guard_ != nullptr) {
      if (steps_left_ < 0) return;
      steps_left_ -= std::ssize(by_size_[from]) + std::ssize(by_size_[to]);
    }
    open_pair(from, to);
    for (auto large = by_size_[from].rbegin(); large != by_size_[from].rend(); ++large) {
      const std::int64_t gain_bytes_max = shift_bytes_max(from, to);
      if (wanted_bytes <= 0 || std::min(large->size_bytes, gain_bytes_max) < gain_bytes_min) break;
      // A swap of similar sizes would copy much more than it shifts.
      const std::int64_t least_bytes = std::max(gain_bytes_min, large->size_bytes / 2);
      if (least_bytes > gain_bytes_max || is_moved_[large->partition]) continue;
      const bool needs_swap =
          options_.balance_counts && (surplus_[large->topic] <= 0 || totals_[from] <= totals_[to]);
      const SizedReplica* small = needs_swap ? smallest_return(large->topic, from, to) : nullptr;
      if (needs_swap && small == nullptr) continue;
      const std::int64_t gain_bytes = large->size_bytes - (needs_swap ? small->size_bytes : 0);
      if (gain_bytes < least_bytes || gain_bytes > gain_bytes_max || !can_move(large->partition, from, to))
        continue;
      move(large->partition, from, to, 1);
      if (needs_swap) {
        PlacedPartition& returned = placement_.partitions[small->partition];
        // If either half only revises an earlier decision of this plan, the other one stands on its own.
        const std::int32_t id = placement_.brokers[to].id;
        returned.is_swapped_back = holds(returned.source->replicas, id) &&
                                   !holds(placement_.partitions[large->partition].source->replicas, id);
        move(small->partition, to, from, -1);
      }
      wanted_bytes -= gain_bytes;
    }
    close_pair(from, to);
  }

  void move(int index, int from, int to, int direction) {
    PlacedPartition& partition = placement_.partitions[index];
    placement_.move(partition, from, to);
    if (guard_ != nullptr) guard_->move_replica(index, from, to);
    partition.goal = std::min(partition.goal, Goal::kByteBalance);
    is_moved_[index] = true;
    surplus_[partition.topic] -= 2 * direction;
    count_replica(from, partition.topic, -1);
    count_replica(to, partition.topic, 1);
  }

  Placement& placement_;
  TrafficGuard* guard_;
  std::int64_t& steps_left_;
  const Options& options_;
  BrokerSet candidates_;
  std::vector<int> measured_;  // The active brokers whose capacity is known.
  double average_ = 0;
  std::vector<bool> is_moved_;

  // These have one entry for each broker.
  std::vector<std::vector<SizedReplica>> by_size_;
  std::vector<std::vector<std::pair<int, int>>>
      topics_on_;  // Topics and changes, which add up to the counts.
  std::vector<int> totals_;
  std::vector<BrokerSet> partners_;  // The brokers that the racks allow to take any of its replicas.

  // These describe the open pair. Positions refer to the destination's list in `by_size_`.
  std::vector<int> surplus_;  // How many more replicas of each topic the source has than the destination.
  std::vector<int> smallest_of_topic_;
  std::vector<int> next_of_topic_;
  int smallest_surplus_ = 0;  // The first position whose topic may have a surplus on the destination.
};

}  // namespace

void relieve_disks(Placement& placement, Notes& notes) {
  DiskRelief relief(placement);
  std::vector<std::vector<SizedReplica>> by_size;
  for (int broker = 0; std::cmp_less(broker, placement.brokers.size()); ++broker) {
    if (relief.excess_bytes(broker) <= 0) continue;
    if (by_size.empty()) by_size = replicas_by_size(placement);
    const NoteKind obstacle = by_size[broker].empty() ? NoteKind::kPinned : NoteKind::kNoDiskSpace;
    relief.relieve(broker, std::move(by_size[broker]));
    if (relief.excess_bytes(broker) > 0) notes.add_broker(obstacle, Goal::kDiskRelief, broker);
  }
}

void balance_bytes(Placement& placement, TrafficGuard* guard, std::int64_t& steps_left) {
  if (guard == nullptr || steps_left >= 0) ByteBalance(placement, guard, steps_left).run();
}

}  // namespace penstock::planner
