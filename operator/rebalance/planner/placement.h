// The planner's working copy of a snapshot: where the replicas are, and where rack and disk limits allow
// them to go. Brokers, racks and partitions are identified by their indexes. It is internal to the planner.
//
// Planning proceeds in rounds. Within a round, disk space that a move frees is not available to other moves,
// so the moves of a round are safe in any order.
//
// Lifetime: a Placement refers to its snapshot and options, which must outlive it.
// Threads: one thread.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "operator/rebalance/planner/broker_set.h"
#include "operator/rebalance/planner/planner.h"

namespace penstock::planner {

inline bool holds(std::span<const int> brokers, int broker) {
  for (const int one : brokers) {
    if (one == broker) return true;
  }
  return false;
}

struct PlacedBroker {
  std::int32_t id = 0;
  int rack = 0;
  BrokerState state = BrokerState::kFenced;
  bool is_listed = false;
  std::int64_t capacity_bytes = 0;  // Zero means unknown.
  std::int64_t peak_bytes = 0;      // The usage if replicas arrive in this round but none are deleted.
  std::int64_t settled_bytes = 0;   // The usage once all moves have finished.
  // The part of the usage that may be counted twice, because running copies are charged in full.
  std::int64_t uncertain_bytes = 0;
  // The space that balancing may still fill. It never grows within a round, because the search for the
  // cheapest moves relies on options only disappearing.
  std::int64_t spare_bytes = 0;

  std::int64_t percent_of_capacity(int percent) const {
    return capacity_bytes * std::clamp(percent, 0, 100) / 100;
  }
};

enum class Mobility : std::uint8_t {
  kFixed,         // The partition does not change.
  kRequiredOnly,  // Its required change may use other brokers, but no additional copies.
  kFree,
};

struct RackSpread {
  int racks = 0;         // The number of distinct racks.
  int per_rack_max = 0;  // The highest number of replicas in one rack.
};

struct PlacedPartition {
  const Partition* source = nullptr;
  std::vector<int> replicas;
  std::vector<int> homes;  // The brokers that can hold a replica in this round without a copy.
  std::int64_t size_bytes = 0;
  std::uint32_t hash = 0;  // It breaks ties in the same way in every plan.
  int topic = 0;
  int leader = kNoBroker;            // The current leader.
  int preferred_leader = kNoBroker;  // The preferred leader in the snapshot.
  int kept = kNoBroker;              // A replica that must stay.
  RackSpread spread;                 // No move may make the spread worse than this.
  Mobility mobility = Mobility::kFixed;
  Goal goal = Goal::kLeaderBalance;  // The most urgent goal that has changed the partition.
  bool is_valid = true;
  bool is_pinned = false;
  bool is_running = false;
  bool is_cooling_down = false;  // This is also true while a reassignment is running.
  bool is_swapped_back = false;  // It makes up for a larger replica that must move first.
};

struct PlacedTopic {
  const Topic* source = nullptr;
  int begin = 0;  // The topic's partitions are [begin, end) of Placement::partitions.
  int end = 0;
};

class Placement {
 public:
  Placement(const Snapshot& snapshot, const Options& wanted);

  // Treats all moves so far as finished.
  void start_round();

  // These return the disk usage up to which balancing and required moves may fill a volume.
  int fill_percent() const;
  int required_fill_percent() const { return std::max(fill_percent(), options.required_disk_limit_percent); }

  int index_of(std::int32_t id) const;
  // Returns whether count balancing may copy the partition.
  bool may_balance(const PlacedPartition& partition) const;
  bool is_in_sync(const PlacedPartition& partition, int broker) const;
  // Returns the leader that causes the least change.
  int default_leader(const PlacedPartition& partition) const;
  int count_in_rack(std::span<const int> replicas, int rack) const;
  RackSpread spread_of(std::span<const int> replicas) const;

  // Sets `out` to the active brokers that can take over the replica on `from` as far as racks are concerned.
  void rack_destinations(const PlacedPartition& partition, int from, BrokerSet& out) const;
  bool has_spare_space(const PlacedPartition& partition, int broker) const;
  // Removes the brokers that lack spare space for the partition, and returns whether there were any.
  bool erase_full(const PlacedPartition& partition, BrokerSet& candidates) const;

  void add(PlacedPartition& partition, int broker);
  void remove(PlacedPartition& partition, int broker);
  void move(PlacedPartition& partition, int from, int to);

  const Options& options;
  std::vector<PlacedBroker> brokers;        // They are ordered by ID.
  std::vector<PlacedTopic> topics;          // They are ordered by name.
  std::vector<PlacedPartition> partitions;  // They are ordered by topic and index.
  std::vector<BrokerSet> racks;
  BrokerSet active;
  int active_rack_count = 0;
  std::int64_t change_count = 0;  // It grows with every change of a replica.

 private:
  void load_brokers(const Snapshot& snapshot);
  void load_partition(const Topic& topic, const Partition& source, std::uint32_t topic_hash);
  void load_usage(const Snapshot& snapshot);
  void open_round();
  void index_spare_space(int broker);
  void charge(const PlacedPartition& partition, int broker);
  void release(const PlacedPartition& partition, int broker);

  std::int64_t spare_bytes_min_ = 0;
  // Element k holds the brokers with less than 2^(k-1) spare bytes, and element 0 those over their limit.
  std::vector<BrokerSet> short_of_;
  mutable BrokerSet doubtful_;  // It only avoids allocations.
};

// Returns the replicas of a partition after its running reassignment.
BrokerIds target_of(const Partition& partition);

// Returns a well-distributed hash of two numbers.
std::uint32_t mix(std::uint32_t first, std::uint32_t second);

}  // namespace penstock::planner
