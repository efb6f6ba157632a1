#include "operator/rebalance/planner/placement.h"

#include <algorithm>
#include <bit>
#include <limits>
#include <map>
#include <string_view>

namespace penstock::planner {
namespace {

// Sizes are clamped to 64 TiB per replica and 32 PiB per volume, so that sums and percentages fit 64 bits.
constexpr std::int64_t kReplicaBytesMax = std::int64_t{1} << 46;
constexpr std::int64_t kVolumeBytesMax = std::int64_t{1} << 55;

// Returns 0 for no bytes, and otherwise the k for which 2^(k-1) <= bytes < 2^k.
constexpr int size_class_of(std::int64_t bytes) { return std::bit_width(static_cast<std::uint64_t>(bytes)); }

template <typename T, typename Less>
std::vector<const T*> sorted_pointers(const std::vector<T>& values, Less less) {
  std::vector<const T*> pointers;
  pointers.reserve(values.size());
  for (const T& value : values) pointers.push_back(&value);
  std::sort(pointers.begin(), pointers.end(),
            [&](const T* a, const T* b) { return less(*a, *b) || (!less(*b, *a) && a < b); });
  return pointers;
}

}  // namespace

BrokerIds target_of(const Partition& partition) {
  BrokerIds target = partition.replicas;
  std::erase_if(target, [&](std::int32_t id) { return holds(partition.removing, id); });
  return target;
}

std::uint32_t mix(std::uint32_t first, std::uint32_t second) {
  std::uint64_t value = ((std::uint64_t{first} << 32 | second) + 1) * 0x9e3779b97f4a7c15;
  value = (value ^ value >> 32) * 0x9e3779b97f4a7c15;
  return static_cast<std::uint32_t>(value >> 32);
}

Placement::Placement(const Snapshot& snapshot, const Options& wanted) : options(wanted) {
  load_brokers(snapshot);
  std::size_t count = 0;
  for (const Topic& topic : snapshot.topics) count += topic.partitions.size();
  partitions.reserve(count);
  const auto by_name = [](const Topic& a, const Topic& b) { return a.name < b.name; };
  const auto by_index = [](const Partition& a, const Partition& b) { return a.index < b.index; };
  for (const Topic* topic : sorted_pointers(snapshot.topics, by_name)) {
    std::uint32_t hash = 0;
    for (const char letter : topic->name) hash = mix(hash, static_cast<unsigned char>(letter));
    const auto begin = static_cast<int>(partitions.size());
    for (const Partition* one : sorted_pointers(topic->partitions, by_index))
      load_partition(*topic, *one, hash);
    topics.push_back({topic, begin, static_cast<int>(partitions.size())});
  }
  load_usage(snapshot);
  open_round();
}

void Placement::load_brokers(const Snapshot& snapshot) {
  std::map<std::int32_t, const Broker*> listed;
  for (const Broker& broker : snapshot.brokers) listed.try_emplace(broker.id, &broker);
  for (const Topic& topic : snapshot.topics) {
    for (const Partition& partition : topic.partitions) {
      for (const std::int32_t id : partition.replicas) listed.try_emplace(id, nullptr);
    }
  }
  active = BrokerSet(listed.size());
  std::map<std::string_view, int> rack_indexes;
  for (const auto& [id, source] : listed) {
    const auto index = static_cast<int>(brokers.size());
    const std::string_view rack = source != nullptr ? std::string_view(source->rack) : std::string_view();
    const auto [entry, is_new] = rack_indexes.try_emplace(rack, static_cast<int>(racks.size()));
    if (is_new) racks.emplace_back(listed.size());
    racks[entry->second].insert(index);
    PlacedBroker& broker = brokers.emplace_back(PlacedBroker{.id = id, .rack = entry->second});
    if (source == nullptr) continue;
    broker.is_listed = true;
    broker.state = source->state;
    broker.capacity_bytes = std::clamp<std::int64_t>(source->capacity_bytes.value_or(0), 0, kVolumeBytesMax);
    if (broker.state == BrokerState::kActive) active.insert(index);
  }
  for (BrokerSet members : racks) {
    members.intersect(active);
    active_rack_count += members.empty() ? 0 : 1;
  }
}

void Placement::load_partition(const Topic& topic, const Partition& source, std::uint32_t topic_hash) {
  PlacedPartition& partition = partitions.emplace_back();
  partition.source = &source;
  partition.topic = static_cast<int>(topics.size());
  partition.hash = mix(topic_hash, static_cast<std::uint32_t>(source.index));
  partition.size_bytes = std::clamp<std::int64_t>(source.size_bytes.value_or(0), 0, kReplicaBytesMax);
  partition.leader = index_of(source.leader);
  partition.is_running = !source.adding.empty() || !source.removing.empty();
  partition.is_cooling_down = source.is_cooling_down || partition.is_running;
  partition.is_pinned = topic.is_excluded || source.is_pinned;
  partition.replicas.reserve(source.replicas.size());
  for (const std::int32_t id : source.replicas) {
    if (holds(source.removing, id)) continue;
    const int broker = index_of(id);
    if (id < 0 || holds(partition.replicas, broker)) partition.is_valid = false;
    // The rack of an unlisted broker is unknown, so any move could put a second replica into it.
    if (!brokers[broker].is_listed && racks.size() > 1) partition.is_pinned = true;
    partition.replicas.push_back(broker);
  }
  if (partition.replicas.empty()) partition.is_valid = false;
  if (partition.is_valid) partition.preferred_leader = partition.replicas.front();
}

void Placement::load_usage(const Snapshot& snapshot) {
  std::vector<std::int64_t> arriving_bytes(brokers.size());
  std::vector<std::int64_t> leaving_bytes(brokers.size());
  for (const PlacedPartition& partition : partitions) {
    const Partition& source = *partition.source;
    for (const std::int32_t id : source.replicas) {
      const int index = index_of(id);
      const bool is_arriving = holds(source.adding, id) && !holds(source.isr, id);
      (is_arriving ? arriving_bytes[index] : brokers[index].peak_bytes) += partition.size_bytes;
      if (holds(source.removing, id)) leaving_bytes[index] += partition.size_bytes;
    }
  }
  for (std::size_t i = 0; i < brokers.size(); ++i) brokers[i].peak_bytes += arriving_bytes[i];
  for (const Broker& source : snapshot.brokers) {
    if (source.used_bytes.value_or(-1) < 0) continue;
    const int index = index_of(source.id);
    PlacedBroker& broker = brokers[index];
    const std::int64_t used_bytes = std::min(*source.used_bytes, kVolumeBytesMax);
    const std::int64_t log_bytes =
        std::clamp<std::int64_t>(source.log_bytes.value_or(used_bytes), 0, used_bytes);
    // The measured usage includes an unknown part of each running copy. The known replicas set a minimum.
    const std::int64_t known_bytes = broker.peak_bytes;
    broker.peak_bytes = log_bytes + arriving_bytes[index];
    broker.uncertain_bytes =
        std::clamp<std::int64_t>(broker.peak_bytes - known_bytes, 0, arriving_bytes[index]);
    if (broker.capacity_bytes == 0) continue;
    broker.capacity_bytes = std::max<std::int64_t>(1, broker.capacity_bytes - (used_bytes - log_bytes));
  }
  for (std::size_t i = 0; i < brokers.size(); ++i) {
    brokers[i].settled_bytes = std::max<std::int64_t>(0, brokers[i].peak_bytes - leaving_bytes[i]);
  }
}

void Placement::start_round() {
  for (PlacedBroker& broker : brokers) broker.peak_bytes = broker.settled_bytes;
  open_round();
}

int Placement::fill_percent() const {
  return options.disk_limit_percent - (options.relieve_disks ? options.disk_headroom_percent : 0);
}

void Placement::open_round() {
  spare_bytes_min_ = std::numeric_limits<std::int64_t>::max();
  for (PlacedBroker& broker : brokers) {
    broker.spare_bytes = broker.capacity_bytes == 0
                             ? std::numeric_limits<std::int64_t>::max()
                             : broker.percent_of_capacity(fill_percent()) - broker.peak_bytes;
    if (broker.state == BrokerState::kActive)
      spare_bytes_min_ = std::min(spare_bytes_min_, broker.spare_bytes);
  }
  short_of_.assign(size_class_of(kReplicaBytesMax) + 2, BrokerSet(brokers.size()));
  doubtful_ = short_of_.front();
  for (const int broker : active) index_spare_space(broker);
  for (PlacedPartition& partition : partitions) {
    partition.homes = partition.replicas;
    partition.kept = kNoBroker;
    partition.spread = spread_of(partition.replicas);
    const bool is_free = partition.is_valid && !partition.is_pinned && partition.leader != kNoBroker;
    partition.mobility = is_free ? Mobility::kFree : Mobility::kFixed;
  }
}

void Placement::index_spare_space(int broker) {
  const std::int64_t spare_bytes = brokers[broker].spare_bytes;
  const int first = spare_bytes < 0 ? 0 : size_class_of(spare_bytes) + 1;
  for (int k = first; k < std::ssize(short_of_) && !short_of_[k].contains(broker); ++k)
    short_of_[k].insert(broker);
}

int Placement::index_of(std::int32_t id) const {
  const auto found = std::ranges::lower_bound(brokers, id, {}, &PlacedBroker::id);
  return found != brokers.end() && found->id == id ? static_cast<int>(found - brokers.begin()) : kNoBroker;
}

bool Placement::may_balance(const PlacedPartition& partition) const {
  // The disk goals are greedy, so only the cooldown keeps count balancing from reverting their moves.
  const bool is_held = (options.relieve_disks || options.balance_bytes) && partition.is_cooling_down;
  return options.balance_counts && partition.mobility == Mobility::kFree && !is_held;
}

bool Placement::is_in_sync(const PlacedPartition& partition, int broker) const {
  return holds(partition.source->isr, brokers[broker].id);
}

int Placement::default_leader(const PlacedPartition& partition) const {
  if (holds(partition.replicas, partition.preferred_leader)) return partition.preferred_leader;
  if (holds(partition.replicas, partition.leader) && active.contains(partition.leader))
    return partition.leader;
  for (const int broker : partition.replicas) {
    if (active.contains(broker)) return broker;
  }
  return partition.replicas.front();
}

int Placement::count_in_rack(std::span<const int> replicas, int rack) const {
  int count = 0;
  for (const int broker : replicas) count += brokers[broker].rack == rack ? 1 : 0;
  return count;
}

RackSpread Placement::spread_of(std::span<const int> replicas) const {
  RackSpread spread;
  for (std::size_t i = 0; i < replicas.size(); ++i) {
    const int earlier = count_in_rack(replicas.first(i), brokers[replicas[i]].rack);
    if (earlier == 0) ++spread.racks;
    spread.per_rack_max = std::max(spread.per_rack_max, earlier + 1);
  }
  return spread;
}

void Placement::rack_destinations(const PlacedPartition& partition, int from, BrokerSet& out) const {
  out.assign(active);
  for (const int broker : partition.replicas) out.erase(broker);
  if (racks.size() == 1) return;
  const int from_rack = brokers[from].rack;
  const bool needs_own_rack =
      partition.spread.per_rack_max == 1 || (count_in_rack(partition.replicas, from_rack) == 1 &&
                                             spread_of(partition.replicas).racks <= partition.spread.racks);
  for (const int broker : partition.replicas) {
    const int rack = brokers[broker].rack;
    if (rack == from_rack) continue;
    if (needs_own_rack || count_in_rack(partition.replicas, rack) >= partition.spread.per_rack_max) {
      out.subtract(racks[rack]);
    }
  }
}

bool Placement::has_spare_space(const PlacedPartition& partition, int broker) const {
  return partition.size_bytes <= brokers[broker].spare_bytes || holds(partition.homes, broker);
}

bool Placement::erase_full(const PlacedPartition& partition, BrokerSet& candidates) const {
  if (partition.size_bytes <= spare_bytes_min_) return false;
  // Only the brokers whose spare space is in the partition's size class need a comparison.
  const int size_class = size_class_of(partition.size_bytes);
  doubtful_.assign(short_of_[size_class + 1]);
  doubtful_.subtract(short_of_[size_class]);
  doubtful_.intersect(candidates);
  for (const int broker : doubtful_) {
    if (partition.size_bytes <= brokers[broker].spare_bytes) doubtful_.erase(broker);
  }
  doubtful_.unite(short_of_[size_class]);
  doubtful_.intersect(candidates);
  for (const int home : partition.homes) doubtful_.erase(home);
  candidates.subtract(doubtful_);
  return !doubtful_.empty();
}

void Placement::charge(const PlacedPartition& partition, int broker) {
  PlacedBroker& to = brokers[broker];
  ++change_count;
  to.settled_bytes += partition.size_bytes;
  if (holds(partition.homes, broker)) return;
  to.peak_bytes += partition.size_bytes;
  if (to.capacity_bytes == 0) return;
  to.spare_bytes = std::min(to.spare_bytes, to.percent_of_capacity(fill_percent()) - to.peak_bytes);
  spare_bytes_min_ = std::min(spare_bytes_min_, to.spare_bytes);
  index_spare_space(broker);
}

void Placement::release(const PlacedPartition& partition, int broker) {
  ++change_count;
  brokers[broker].settled_bytes -= partition.size_bytes;
  if (!holds(partition.homes, broker)) brokers[broker].peak_bytes -= partition.size_bytes;
}

void Placement::add(PlacedPartition& partition, int broker) {
  partition.replicas.push_back(broker);
  charge(partition, broker);
}

void Placement::remove(PlacedPartition& partition, int broker) {
  std::erase(partition.replicas, broker);
  release(partition, broker);
}

void Placement::move(PlacedPartition& partition, int from, int to) {
  *std::ranges::find(partition.replicas, from) = to;
  release(partition, from);
  charge(partition, to);
}

}  // namespace penstock::planner
