// The partition planner: computes the reassignments that take a cluster from a snapshot to a placement that
// meets the enabled goals. It serves scale-up, scale-down, replication factor changes, continuous balancing
// and kafka-reassign-partitions.sh --generate. See docs/adr/0028-partition-balancing.md.
//
// A caller starts some of the moves, discards the plan, and plans again from a new snapshot. A plan has at
// most one move per partition, and the moves that do not wait are safe to run in any order or all at once.
//
// Lifetime: all types are values. A plan does not refer to its snapshot.
// Threads: plan() is a pure function. The order of brokers, topics and partitions does not affect it.
// Bounds: bench-planner's clusters of 100,000 partitions on up to 300 brokers take less than 2 s of CPU and
// 200 MB, so do not plan on a latency-sensitive thread. Options::search_steps_max limits the search once disk
// space or traffic has ruled out a move. Otherwise it runs to the optimum, and no limit is enforced.
// Errors: none. The notes of a plan report what cannot be achieved, and any invalid input.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace penstock::planner {

using BrokerIds = std::vector<std::int32_t>;

enum class BrokerState : std::uint8_t {
  kActive,    // The broker is unfenced and may receive replicas.
  kFenced,    // The broker receives no replicas and keeps the ones it has.
  kCordoned,  // The broker receives no replicas, and gives up replicas only to relieve its disk.
  kLeaving,   // All replicas move off the broker, whether it is fenced or not.
};

struct Broker {
  std::int32_t id = 0;
  std::string rack;  // All brokers without a rack count as one rack.
  BrokerState state = BrokerState::kActive;
  // The size of the volume. If it is unknown, no disk limit or disk goal applies to this broker.
  std::optional<std::int64_t> capacity_bytes;
  // The used space of the volume. If it is unknown, the sum of the broker's replica sizes is used.
  std::optional<std::int64_t> used_bytes;
  // The size of all replicas on the volume, including those of topics that the snapshot omits. If it is
  // known, the rest of `used_bytes` belongs to other files, and disk usage is measured against the capacity
  // that they leave. A shared disk that is mostly full of other files can then still receive replicas.
  std::optional<std::int64_t> log_bytes;
};

// The sustained bytes of records per second that clients transfer.
struct PartitionTraffic {
  std::int64_t bytes_in = 0;
  std::int64_t leader_bytes_out = 0;  // The consumers of these read from whichever replica leads.
  // These are brokers, and what the consumers in their zones read from them.
  std::vector<std::pair<std::int32_t, std::int64_t>> zone_bytes_out;
};

struct Partition {
  std::int32_t index = 0;
  std::int32_t leader = -1;  // A partition without a leader (-1) gets no new replicas.
  // The replicas as Metadata lists them, so including `adding` and `removing`. The first is the preferred
  // leader. A broker that the snapshot does not list counts as fenced.
  BrokerIds replicas;
  BrokerIds isr;
  // The running reassignment, if any. It counts as finished, but occupies disk space on both sides.
  BrokerIds adding;
  BrokerIds removing;
  std::optional<std::int64_t> size_bytes;  // The size of one replica. An unknown size counts as zero.
  bool is_pinned = false;                  // Only draining and a replication factor change may move it.
  // The partition has moved recently, as a running reassignment also implies. While disk relief or byte
  // balancing is enabled, only required moves and rack repair may copy it. Traffic balancing never does.
  bool is_cooling_down = false;
  PartitionTraffic traffic;  // It is valid only if Snapshot::traffic is kKnown.
};

struct Topic {
  std::string name;
  std::vector<Partition> partitions;
  std::optional<std::int32_t> replication_factor;  // If unset, each partition keeps its replica count.
  bool is_excluded = false;                        // All of its partitions are pinned.
};

// While all clients together transfer less than this, the planner ignores traffic.
inline constexpr std::int64_t kQuietClientBytesPerSecond = std::int64_t{256} << 10;
// Traffic balancing needs this much. In between, the other goals only keep the balance that exists.
inline constexpr std::int64_t kBusyClientBytesPerSecond = 2 * kQuietClientBytesPerSecond;

enum class TrafficState : std::uint8_t {
  kUncounted,  // The brokers do not count traffic, or the caller does not use it.
  kKnown,
  // The traffic is unknown for now, and the placement may be due to it. Count and byte balancing could revert
  // that, so they pause unless brokers are being added or removed.
  kUnknown,
  kUnknownButQuiet,  // The sustained traffic is unknown, but every broker reports that it has hardly any.
};

// To plan for a subset of topics and a broker list, pass only those topics and mark other brokers kLeaving.
struct Snapshot {
  std::vector<Broker> brokers;
  std::vector<Topic> topics;
  TrafficState traffic = TrafficState::kUncounted;
  std::string traffic_gap;  // This clause says why the traffic is unknown.
};

// The ways to even out traffic, cheapest first. Each includes those before it.
enum class TrafficRemedy : std::uint8_t { kNone, kLeaders, kCopies };

// What a plan has begun. The next plan finishes that, although it would not begin it. Without the momentum,
// a rebalance may stop early, but nothing is reverted.
struct Momentum {
  bool is_moving = false;
  bool is_scaling = false;  // Brokers are being added or removed.
  TrafficRemedy traffic = TrafficRemedy::kNone;
};

// What the traffic notes of a plan name.
struct HotSpots {
  std::set<std::int32_t> brokers;
  bool is_stuck = false;  // The note about the brokers is kHotBroker rather than kTrafficObserved.
  std::set<std::pair<std::string, std::int32_t>> partitions;
};

// Draining and replication factor changes are always enabled. The default enables nothing else.
struct Options {
  bool balance_counts = false;  // Even out replicas and preferred leaders, per topic and in total.
  bool repair_racks = false;    // Spread each partition over as many racks as possible.
  bool relieve_disks = false;   // Move replicas off volumes that are above `disk_limit_percent`.
  bool balance_bytes = false;   // Even out disk usage relative to volume size.
  // Even out the brokers' network traffic. Even without this, no move for counts or bytes makes a broker hot.
  bool balance_traffic = false;

  // Balancing fills no volume beyond this usage.
  int disk_limit_percent = 80;
  // With disk relief, balancing stays this many percentage points below the limit, so that a volume that it
  // has filled does not need relief as soon as a segment grows.
  int disk_headroom_percent = 5;
  // Draining and replication factor changes may fill a volume up to this usage if no other has space.
  int required_disk_limit_percent = 90;
  // Byte balancing starts when a broker's usage is `bytes_start_percent` away from the cluster's average,
  // and aims for at most `bytes_stop_percent`. Both are percentages of that average.
  int bytes_start_percent = 20;
  int bytes_stop_percent = 10;
  // Byte balancing makes no move that shifts fewer bytes than this.
  std::int64_t gain_bytes_min = std::int64_t{1} << 30;
  // A broker's traffic is compared with the mean, with that of its busiest replica, or with
  // `traffic_bytes_min` per second, whichever is highest. Traffic balancing starts when a broker is
  // `traffic_start_percent` above that, and aims for at most `traffic_stop_percent`.
  int traffic_start_percent = 9;  // It leaves a margin for noise below 10%.
  int traffic_stop_percent = 3;
  std::int64_t traffic_bytes_min = std::int64_t{1} << 20;
  // If a broker would remain hot, traffic balancing starts only for a gain of this percentage.
  int traffic_gain_percent_min = 5;
  // A caller that waits for the gain to last lowers this meanwhile. See Plan::traffic_remedy.
  TrafficRemedy traffic_remedy_max = TrafficRemedy::kCopies;
  Momentum momentum;  // It is that of the previous plan.
  // These are those of the previous plan. If they are set, the notes name another broker or partition only
  // well above the threshold, so that noise in the measurements does not change them. No move depends on
  // this.
  std::optional<HotSpots> hot_spots;
  // Once disk space or traffic has ruled out a move, the search for even replica counts stops after about
  // this many steps, and the one for even leaders after half as many. A step examines one replica. If traffic
  // matters, both have half as many.
  std::int64_t search_steps_max = 4'000'000;

  static Options required_only() { return {}; }
  static Options racks_only() { return {.repair_racks = true}; }
  static Options on_scale() { return {.balance_counts = true, .repair_racks = true}; }
  static Options continuous() {
    return {.balance_counts = true,
            .repair_racks = true,
            .relieve_disks = true,
            .balance_bytes = true,
            .balance_traffic = true};
  }
};

// The goals, most urgent first.
enum class Goal : std::uint8_t {
  kDrain,
  kReplicationFactor,
  kRackRepair,
  kDiskRelief,
  kReplicaBalance,
  kByteBalance,
  kTrafficBalance,  // The move evens out traffic, or makes up for the effect of that on the counts.
  kLeaderBalance,   // The move only reorders replicas.
};

// The reason why a move must not start yet. A later plan repeats the move without it.
enum class Wait : std::uint8_t {
  kNone,
  kReassignment,  // The partition is being reassigned. Required moves replace a reassignment instead.
  kDiskSpace,     // Other moves must take replicas off the destination first.
};

struct Move {
  std::string topic;
  std::int32_t partition = 0;
  BrokerIds before;        // The replicas before the move, with a running reassignment counted as finished.
  BrokerIds replicas;      // The target for AlterPartitionReassignments.
  BrokerIds adding;        // The brokers that are in `replicas` but not in `before`.
  BrokerIds removing;      // The brokers that are in `before` but not in `replicas`.
  std::int64_t bytes = 0;  // The bytes to copy: the partition's size for each added replica.
  Goal goal = Goal::kReplicaBalance;  // The most urgent goal that the move serves.
  Wait wait = Wait::kNone;
};

enum class NoteKind : std::uint8_t {
  kTooFewBrokers,    // A required move lacks active brokers, so the partition stays as it is.
  kNoDiskSpace,      // No possible destination has disk space for a move that `goal` needs.
  kNoLeader,         // A required move has no leader to copy from, or would keep no in-sync replica.
  kFewerRacks,       // Draining leaves partitions in fewer racks than before.
  kUnevenRacks,      // Replica counts differ between racks, and rack awareness allows no better balance.
  kPinned,           // Excluded topics or pinned partitions prevent a better balance.
  kUnknownSizes,     // Some moved partitions have no known size, so byte totals and disk checks omit them.
  kInvalidInput,     // Some partitions are left unchanged because their replicas or factor are invalid.
  kUnevenLeaders,    // Reordering cannot even out the preferred leaders, although the replicas are even.
  kSearchLimit,      // The counts are uneven, and the search stopped at Options::search_steps_max.
  kTrafficUnknown,   // `goal` is not pursued, because the traffic is unknown.
  kTrafficObserved,  // Options::traffic_remedy_max withholds moves that would relieve a hot broker.
  kHotBroker,        // Some brokers stay hot, because no move gains enough.
  kHotPartition,     // A single partition has more traffic than a broker's share.
  kKeptForTraffic,   // The counts stay uneven, because evening them out would make a broker hot.
};

// Something that the plan does not achieve. A plan has at most one note for each kind and goal.
struct Note {
  NoteKind kind = NoteKind::kTooFewBrokers;
  Goal goal = Goal::kDrain;
  std::int64_t partitions = 0;  // The number of affected partitions, or 0 if the note is about brokers.
  std::string topic;            // The topic of the first affected partition, if any.
  std::int32_t partition = -1;
  BrokerIds brokers;    // The brokers concerned, if any, in ascending order.
  std::string message;  // A sentence for users that says what is not achieved, why, and what to do.
};

// The load of one broker before and after the plan, with running reassignments counted as finished.
struct BrokerLoad {
  std::int32_t id = 0;
  std::int64_t replicas_before = 0;
  std::int64_t replicas_after = 0;
  std::int64_t leaders_before = 0;  // Preferred leaders.
  std::int64_t leaders_after = 0;
  std::int64_t bytes_before = 0;
  std::int64_t bytes_after = 0;
  // These are network bytes per second, in and out. They are unset unless the traffic is known.
  std::optional<std::int64_t> traffic_before;
  std::optional<std::int64_t> traffic_after;
};

// The totals cover the plan's moves, but not the running reassignments.
struct Totals {
  std::int64_t copies = 0;  // The number of added replicas.
  std::int64_t bytes = 0;
  std::int64_t leader_changes = 0;  // The number of partitions whose preferred leader changes.
};

struct Plan {
  // The moves in the order to start them: by goal, except that byte balancing precedes replica balancing,
  // and spread over the destinations within a goal.
  std::vector<Move> moves;
  // assignment[t][p] holds the final replicas of snapshot.topics[t].partitions[p].
  std::vector<std::vector<BrokerIds>> assignment;
  std::vector<BrokerLoad> brokers;  // In ascending order of ID, including brokers that only replicas name.
  Totals totals;
  std::vector<Note> notes;
  // This remedy would even out the traffic, whether or not Options::traffic_remedy_max allows it.
  TrafficRemedy traffic_remedy = TrafficRemedy::kNone;
  Momentum momentum;
  HotSpots hot_spots;

  // Returns the note that says that uneven counts must wait until the traffic is known, or null.
  const Note* find_traffic_wait() const;
};

Plan plan(const Snapshot& snapshot, const Options& options);

// These return stable CamelCase names, such as "ReplicaBalance" and "NoDiskSpace", for status and JSON.
std::string_view to_string(Goal goal);
std::string_view to_string(NoteKind kind);

}  // namespace penstock::planner
