#include "operator/rebalance/planner/notes.h"

#include <algorithm>
#include <limits>
#include <string>
#include <tuple>
#include <utility>

namespace penstock::planner {
namespace {

constexpr std::size_t kNamedBrokersMax = 10;
// A new hot spot must exceed its threshold by this many percentage points. See Options::hot_spots.
constexpr int kNewHotSpotMarginPercent = 10;

// Returns whether the active brokers differ by at most one, for each topic and in total, in how often
// `brokers_of` names them.
template <typename BrokersOf>
bool is_even(const Placement& placement, BrokersOf brokers_of) {
  std::vector<int> totals(placement.brokers.size());
  std::vector<int> counts(placement.brokers.size());
  const auto is_within_one = [&](const std::vector<int>& loads) {
    int least = std::numeric_limits<int>::max();
    int most = 0;
    for (const int broker : placement.active) {
      least = std::min(least, loads[broker]);
      most = std::max(most, loads[broker]);
    }
    return most - least <= 1;
  };
  for (const PlacedTopic& topic : placement.topics) {
    std::ranges::fill(counts, 0);
    int most = 0;
    for (int i = topic.begin; i < topic.end; ++i) {
      for (const int broker : brokers_of(i)) {
        most = std::max(most, ++counts[broker]);
        ++totals[broker];
      }
    }
    if (most > 1 && !is_within_one(counts)) return false;
  }
  return is_within_one(totals);
}

std::string describe_partitions(const Note& note) {
  const std::string first = note.topic + "-" + std::to_string(note.partition);
  if (note.partitions == 1) return "partition " + first;
  return std::to_string(note.partitions) + " partitions, such as " + first;
}

std::string describe_brokers(const Note& note) {
  std::string text = note.brokers.size() == 1 ? "broker " : "brokers ";
  for (std::size_t i = 0; i < std::min(note.brokers.size(), kNamedBrokersMax); ++i) {
    text += (i == 0 ? "" : ", ") + std::to_string(note.brokers[i]);
  }
  if (note.brokers.size() <= kNamedBrokersMax) return text;
  return text + " and " + std::to_string(note.brokers.size() - kNamedBrokersMax) + " more";
}

std::string describe_failure(const Note& note) {
  switch (note.goal) {
    case Goal::kDrain:
      return "Cannot drain " + describe_partitions(note);
    case Goal::kReplicationFactor:
      return "Cannot change the replication factor of " + describe_partitions(note);
    case Goal::kRackRepair:
      return "Cannot repair the rack placement of " + describe_partitions(note);
    case Goal::kDiskRelief:
      return "Cannot bring the disk usage of " + describe_brokers(note) + " below the limit";
    default:
      return "Cannot even out the replica counts any further";
  }
}

// Returns whether exclusion is the only reason why balancing may not move some partitions.
bool is_held_only_by_exclusion(const Placement& placement) {
  return std::ranges::all_of(placement.partitions, [&](const PlacedPartition& one) {
    return placement.topics[one.topic].source->is_excluded || placement.may_balance(one);
  });
}

// These messages quote no rate, so that the status of a cluster does not change with every measurement.
std::string traffic_message_of(const Note& note, std::string_view gap) {
  if (note.kind == NoteKind::kTrafficUnknown) {
    return (note.goal == Goal::kTrafficBalance
                ? "No partition moves for its traffic while the traffic is unknown: "
                : "Replica and leader counts stay uneven until the traffic is known, because evening them "
                  "out "
                  "could overload a broker: ") +
           std::string(gap) + ".";
  }
  if (note.kind == NoteKind::kTrafficObserved)
    return "The traffic of " + describe_brokers(note) + " is high. Partitions move if it stays high.";
  if (note.kind == NoteKind::kHotBroker) {
    return "Cannot lower the traffic of " + describe_brokers(note) +
           " any further: the busy partitions are too large, excluded or recently moved, or racks and disk "
           "space allow no better placement. Add partitions to the busiest topics, or add brokers.";
  }
  if (note.kind == NoteKind::kHotPartition) {
    return "No placement evens out the traffic, because a single partition has more than the mean traffic of "
           "a broker: " +
           describe_partitions(note) + ". Add partitions to the topic, or spread its keys more evenly.";
  }
  return std::string(note.goal == Goal::kLeaderBalance ? "Preferred leader" : "Replica") +
         " counts stay uneven, because evening them out would make the brokers' traffic uneven.";
}

std::string message_of(const Note& note, const Placement& placement, std::string_view traffic_gap) {
  const bool is_required = note.goal <= Goal::kReplicationFactor;
  const int limit_percent = is_required ? placement.required_fill_percent() : placement.fill_percent();
  switch (note.kind) {
    case NoteKind::kTooFewBrokers:
      return describe_failure(note) + ": too few brokers can take a replica (" +
             std::to_string(placement.active.size()) +
             " active). Add brokers or lower the replication factor.";
    case NoteKind::kNoDiskSpace:
      return describe_failure(note) + ": no eligible broker can take a replica and stay within " +
             std::to_string(limit_percent) +
             "% disk usage. Expand the volumes, add brokers or reduce retention.";
    case NoteKind::kNoLeader:
      return describe_failure(note) + ": there is no leader. Restore a broker that has an in-sync replica.";
    case NoteKind::kFewerRacks:
      return "The plan reduces the number of racks for " + describe_partitions(note) +
             (note.goal == Goal::kDrain
                  ? ": no other rack has an active broker. Add a broker in another rack to keep the spread."
                  : ": the replicas in other racks are out of sync. Let them catch up to keep the spread.");
    case NoteKind::kUnevenRacks:
      return "Replica counts differ between racks, and this is the best balance that keeps each partition "
             "spread "
             "over its racks. Run the same number of brokers in every rack to even them out.";
    case NoteKind::kPinned:
      if (note.goal == Goal::kReplicaBalance && is_held_only_by_exclusion(placement))
        return "Some replica counts stay uneven, because balancing does not move the excluded topics.";
      return describe_failure(note) +
             ": the remaining partitions are excluded, are offline or were moved recently. If this "
             "persists, check the excluded topics and the health of the brokers.";
    case NoteKind::kUnevenLeaders:
      return "Preferred leaders differ by more than one between brokers, because some partitions have too "
             "few "
             "replicas to choose from or are excluded. Raise low replication factors to even them out.";
    case NoteKind::kSearchLimit:
      return "Stopped searching for a better balance at the planner's work limit, because nearly full "
             "volumes rule out many moves. The planned moves are safe, and a later plan may find more. "
             "Expand the volumes or reduce retention.";
    case NoteKind::kUnknownSizes:
      return "The size is unknown for " + describe_partitions(note) +
             ", so the bytes to copy and the disk usage may be higher than planned.";
    case NoteKind::kInvalidInput:
      return "Skipped " + describe_partitions(note) +
             (note.goal == Goal::kReplicationFactor
                  ? ": the replication factor must be at least 1."
                  : ": the replica list is empty, or has a negative or repeated broker ID.");
    case NoteKind::kTrafficUnknown:
    case NoteKind::kTrafficObserved:
    case NoteKind::kHotBroker:
    case NoteKind::kHotPartition:
    case NoteKind::kKeptForTraffic:
      return traffic_message_of(note, traffic_gap);
  }
  return {};
}

}  // namespace

Note& Notes::note_for(NoteKind kind, Goal goal) {
  for (Note& note : notes_) {
    if (note.kind == kind && note.goal == goal) return note;
  }
  return notes_.emplace_back(Note{.kind = kind, .goal = goal});
}

void Notes::add(NoteKind kind, Goal goal, const PlacedPartition& partition) {
  Note& note = note_for(kind, goal);
  const std::string& topic = placement_.topics[partition.topic].source->name;
  if (note.partitions++ == 0 ||
      std::tie(topic, partition.source->index) < std::tie(note.topic, note.partition)) {
    note.topic = topic;
    note.partition = partition.source->index;
  }
  if (goal != Goal::kDrain) return;
  for (const int broker : partition.homes) {
    if (placement_.brokers[broker].state == BrokerState::kLeaving) add_broker(kind, goal, broker);
  }
}

void Notes::add_broker(NoteKind kind, Goal goal, int broker) {
  BrokerIds& ids = note_for(kind, goal).brokers;
  const std::int32_t id = placement_.brokers[broker].id;
  const auto position = std::ranges::lower_bound(ids, id);
  if (position == ids.end() || *position != id) ids.insert(position, id);
}

bool Notes::are_racks_even() const {
  for (BrokerSet members : placement_.racks) {
    members.intersect(placement_.active);
    if (!members.empty() && members.size() * placement_.active_rack_count != placement_.active.size())
      return false;
  }
  return true;
}

bool Notes::are_replicas_even() const {
  return is_even(placement_, [&](int i) { return std::span<const int>(placement_.partitions[i].replicas); });
}

bool Notes::are_leaders_even(std::span<const int> leaders) const {
  return is_even(placement_, [&](int i) { return leaders.subspan(i, leaders[i] == kNoBroker ? 0 : 1); });
}

HotSpots Notes::explain_traffic(const TrafficMap& traffic, bool is_withheld) {
  const std::optional<HotSpots>& before = placement_.options.hot_spots;
  const auto is_hot = [&](std::int64_t load, std::int64_t reference, bool is_new) {
    const int percent = 100 + (is_new ? kNewHotSpotMarginPercent : 0);
    return load > percent_of(reference, percent + placement_.options.traffic_start_percent) &&
           traffic.client_bytes() >= percent_of(kBusyClientBytesPerSecond, percent);
  };
  HotSpots spots;
  std::vector<int> hot_brokers;
  for (const int broker : placement_.active) {
    const std::int32_t id = placement_.brokers[broker].id;
    if (!is_hot(traffic.load_of(broker), traffic.reference_of(broker),
                before && !before->brokers.contains(id)))
      continue;
    spots.brokers.insert(id);
    hot_brokers.push_back(broker);
  }
  // A remedy with a marginal gain comes and goes, so it does not change the note about the same brokers back.
  spots.is_stuck =
      !is_withheld || (before && before->is_stuck && std::ranges::includes(before->brokers, spots.brokers));
  for (const int broker : hot_brokers)
    add_broker(spots.is_stuck ? NoteKind::kHotBroker : NoteKind::kTrafficObserved, Goal::kTrafficBalance,
               broker);
  for (int i = 0; i < std::ssize(placement_.partitions); ++i) {
    const std::int64_t load = traffic.replica_bytes(i, traffic.leader_of(i));
    if (load <= traffic.share()) continue;
    const PlacedPartition& partition = placement_.partitions[i];
    std::pair name(placement_.topics[partition.topic].source->name, partition.source->index);
    if (!is_hot(load, traffic.share(), before && !before->partitions.contains(name))) continue;
    spots.partitions.insert(std::move(name));
    add(NoteKind::kHotPartition, Goal::kTrafficBalance, partition);
  }
  return spots;
}

void Notes::explain_unknown_traffic(std::string_view gap, bool pauses_counts, std::span<const int> leaders) {
  traffic_gap_ = gap;
  if (placement_.options.balance_traffic) note_for(NoteKind::kTrafficUnknown, Goal::kTrafficBalance);
  if (pauses_counts && !(are_replicas_even() && are_leaders_even(leaders)))
    note_for(NoteKind::kTrafficUnknown, Goal::kReplicaBalance);
}

void Notes::explain_imbalance(const CountObstacles& obstacles, std::span<const int> leaders) {
  const bool lacked_space = obstacles.lacked_space;
  // The note about the search limit blames the volumes.
  const bool is_cut_short = obstacles.is_cut_short && lacked_space;
  const bool has_even_replicas = are_replicas_even();
  if (has_even_replicas && are_leaders_even(leaders)) return;
  if (obstacles.is_kept_for_traffic)
    note_for(NoteKind::kKeptForTraffic, has_even_replicas ? Goal::kLeaderBalance : Goal::kReplicaBalance);
  if (has_even_replicas) {
    if (is_cut_short || !obstacles.is_kept_for_traffic)
      note_for(is_cut_short ? NoteKind::kSearchLimit : NoteKind::kUnevenLeaders, Goal::kLeaderBalance);
    return;
  }
  const bool has_pinned = !std::ranges::all_of(
      placement_.partitions, [&](const PlacedPartition& one) { return placement_.may_balance(one); });
  if (lacked_space) note_for(NoteKind::kNoDiskSpace, Goal::kReplicaBalance);
  if (is_cut_short) note_for(NoteKind::kSearchLimit, Goal::kReplicaBalance);
  if (has_pinned) note_for(NoteKind::kPinned, Goal::kReplicaBalance);
  // Even racks can be the cause too, if fenced or cordoned brokers hold replicas in some of them.
  const bool is_explained = lacked_space || has_pinned || obstacles.is_kept_for_traffic;
  if (!are_racks_even() || (placement_.racks.size() > 1 && !is_explained)) {
    note_for(NoteKind::kUnevenRacks, Goal::kReplicaBalance);
  }
}

void Notes::start_round() {
  std::erase_if(notes_, [](const Note& note) { return note.kind != NoteKind::kFewerRacks; });
}

std::vector<Note> Notes::finish() {
  for (Note& note : notes_) note.message = message_of(note, placement_, traffic_gap_);
  std::sort(notes_.begin(), notes_.end(),
            [](const Note& a, const Note& b) { return std::tie(a.goal, a.kind) < std::tie(b.goal, b.kind); });
  return std::move(notes_);
}

}  // namespace penstock::planner
