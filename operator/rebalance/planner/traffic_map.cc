#include "operator/rebalance/planner/traffic_map.h"

#include <algorithm>

namespace penstock::planner {
namespace {

// Rates are clamped to 64 GiB/s, so that their sums fit 64 bits.
std::int64_t clamped_rate(std::int64_t bytes_per_second) {
  return std::clamp<std::int64_t>(bytes_per_second, 0, std::int64_t{1} << 36);
}

}  // namespace

TrafficMap::TrafficMap(const Placement& placement) : placement_(placement) {
  rows_.reserve(placement.partitions.size());
  for (const PlacedPartition& partition : placement.partitions) {
    Row& row = rows_.emplace_back(Row{.leader = partition.preferred_leader});
    if (!partition.is_valid) continue;
    const PartitionTraffic& traffic = partition.source->traffic;
    row.bytes_in = clamped_rate(traffic.bytes_in);
    row.leader_bytes_out = clamped_rate(traffic.leader_bytes_out);
    client_bytes_ += row.bytes_in + row.leader_bytes_out;
    for (const auto& [id, bytes] : traffic.zone_bytes_out) {
      row.zone_bytes_out.emplace_back(placement.index_of(id), clamped_rate(bytes));
      client_bytes_ += clamped_rate(bytes);
    }
  }
  refresh();
}

// The measurements still name the previous broker for some minutes after a move. Its consumers go to a
// replica in the same rack, or else to one that has no consumers in its zone.
int TrafficMap::heir_of(const PlacedPartition& partition, const Row& row, int broker) const {
  return std::ranges::max(partition.replicas, {}, [&](int replica) {
    const bool shares_rack =
        broker != kNoBroker && placement_.brokers[replica].rack == placement_.brokers[broker].rack;
    const bool is_read = std::ranges::any_of(row.zone_bytes_out,
                                             [replica](const auto& entry) { return entry.first == replica; });
    return std::pair(shares_rack, !is_read);
  });
}

void TrafficMap::refresh() {
  loads_.assign(placement_.brokers.size(), 0);
  std::int64_t total = 0;
  std::int64_t replicas = 0;
  for (std::size_t i = 0; i < rows_.size(); ++i) {
    const PlacedPartition& partition = placement_.partitions[i];
    if (!partition.is_valid) continue;
    Row& row = rows_[i];
    if (!holds(partition.replicas, row.leader)) row.leader = placement_.default_leader(partition);
    row.leadership_bytes = row.bytes_in * (std::ssize(partition.replicas) - 1) + row.leader_bytes_out;
    loads_[row.leader] += row.leadership_bytes;
    for (const int broker : partition.replicas) loads_[broker] += row.bytes_in;
    for (auto& [broker, bytes] : row.zone_bytes_out) {
      if (!holds(partition.replicas, broker)) broker = heir_of(partition, row, broker);
      loads_[broker] += bytes;
    }
    replicas += std::ssize(partition.replicas);
  }
  for (const int broker : placement_.active) total += loads_[broker];
  mean_ = total / std::max(placement_.active.size(), 1);
  negligible_bytes_ = total / std::max<std::int64_t>(replicas, 1) / 100;
  giants_.clear();
  for (int i = 0; i < std::ssize(rows_); ++i) {
    if (replica_bytes_max(i) > share()) giants_.push_back(i);
  }
}

std::vector<int> TrafficMap::leaders() const {
  std::vector<int> leaders;
  leaders.reserve(rows_.size());
  for (const Row& row : rows_) leaders.push_back(row.leader);
  return leaders;
}

std::int64_t TrafficMap::replica_bytes(int partition, int broker) const {
  const Row& row = rows_[partition];
  std::int64_t sum = row.bytes_in + (broker == row.leader ? row.leadership_bytes : 0);
  for (const auto& [reader, bytes] : row.zone_bytes_out) sum += reader == broker ? bytes : 0;
  return sum;
}

std::int64_t TrafficMap::replica_bytes_max(int partition) const {
  const Row& row = rows_[partition];
  std::int64_t sum = row.bytes_in + row.leadership_bytes;
  for (const auto& [reader, bytes] : row.zone_bytes_out) sum += bytes;
  return sum;
}

std::int64_t TrafficMap::share() const { return std::max(mean_, placement_.options.traffic_bytes_min); }

std::int64_t TrafficMap::reference_of(int broker) const {
  std::int64_t most = share();
  for (const int partition : giants_) {
    if (holds(placement_.partitions[partition].replicas, broker))
      most = std::max(most, replica_bytes(partition, broker));
  }
  return most;
}

void TrafficMap::move_leader(int partition, int to) {
  Row& row = rows_[partition];
  loads_[std::exchange(row.leader, to)] -= row.leadership_bytes;
  loads_[to] += row.leadership_bytes;
}

void TrafficMap::move_replica(int partition, int from, int to) {
  const std::int64_t moved_bytes = replica_bytes(partition, from);
  loads_[from] -= moved_bytes;
  loads_[to] += moved_bytes;
  Row& row = rows_[partition];
  if (row.leader == from) row.leader = to;
  for (auto& [broker, bytes] : row.zone_bytes_out) {
    if (broker == from) broker = to;
  }
}

}  // namespace penstock::planner
