#include "operator/rebalance/planner/traffic_guard.h"

#include <algorithm>
#include <bit>

namespace penstock::planner {
namespace {

constexpr int kStrictMarginPercent = 15;
constexpr int kStrictNegligibleDivisor = 4;
constexpr int kRateClasses = 64;

// Returns the lowest k for which bytes < 2^k.
int rate_class_of(std::int64_t bytes) {
  return std::bit_width(static_cast<std::uint64_t>(std::max<std::int64_t>(bytes, 0)));
}

}  // namespace

TrafficGuard::TrafficGuard(const Placement& placement, TrafficMap& traffic, bool is_strict)
    : placement_(placement),
      traffic_(traffic),
      short_of_(kRateClasses, BrokerSet(placement.brokers.size())),
      refused_(placement.brokers.size()) {
  traffic.refresh();
  first_leaders_ = traffic.leaders();
  negligible_bytes_ = traffic.negligible_bytes() / (is_strict ? kStrictNegligibleDivisor : 1);
  const int limit_percent = 100 + placement.options.traffic_stop_percent;
  const std::int64_t ceiling =
      percent_of(traffic.share(), limit_percent - (is_strict ? kStrictMarginPercent : 0));
  for (int broker = 0; broker < std::ssize(placement.brokers); ++broker) {
    const std::int64_t load = traffic.load_of(broker);
    spare_bytes_.push_back(ceiling - load);
    excess_bytes_.push_back(load - percent_of(traffic.reference_of(broker), limit_percent));
    index_spare_bytes(broker);
  }
}

void TrafficGuard::index_spare_bytes(int broker) {
  for (int k = rate_class_of(spare_bytes_[broker]); k < kRateClasses && !short_of_[k].contains(broker); ++k)
    short_of_[k].insert(broker);
}

std::int64_t TrafficGuard::needed_bytes(std::int64_t bytes, int from, bool is_home) const {
  if (bytes <= negligible_bytes_) return -1;
  return bytes - (is_home ? std::clamp<std::int64_t>(excess_bytes_[from], 0, bytes) : 0);
}

bool TrafficGuard::is_return(int partition, int from, int to) const {
  return holds(placement_.partitions[partition].homes, to) &&
         (from != traffic_.leader_of(partition) || to == first_leaders_[partition]);
}

void TrafficGuard::restrict_replica(int partition, int from, BrokerSet& candidates) {
  const std::vector<int>& homes = placement_.partitions[partition].homes;
  const std::int64_t needed = needed_bytes(traffic_.replica_bytes(partition, from), from, holds(homes, from));
  if (needed < 0) return;
  // Only the brokers whose spare traffic is in the same class as the need have to be compared.
  const int rate_class = rate_class_of(needed);
  refused_.assign(short_of_[rate_class]);
  if (rate_class > 0) refused_.subtract(short_of_[rate_class - 1]);
  refused_.intersect(candidates);
  for (const int broker : refused_) {
    if (needed <= spare_bytes_[broker]) refused_.erase(broker);
  }
  if (rate_class > 0) refused_.unite(short_of_[rate_class - 1]);
  refused_.intersect(candidates);
  for (const int home : homes) {
    if (is_return(partition, from, home)) refused_.erase(home);
  }
  candidates.subtract(refused_);
  has_refused_ = has_refused_ || !refused_.empty();
}

void TrafficGuard::restrict_leader(int partition, BrokerSet& candidates) {
  const int from = traffic_.leader_of(partition);
  const int home = first_leaders_[partition];
  const std::int64_t needed = needed_bytes(traffic_.leadership_bytes(partition), from, from == home);
  if (needed < 0) return;
  for (const int broker : placement_.partitions[partition].replicas) {
    if (broker == home || needed <= spare_bytes_[broker] || !candidates.contains(broker)) continue;
    candidates.erase(broker);
    has_refused_ = true;
  }
}

bool TrafficGuard::allows_replica(int partition, int from, int to) const {
  const std::int64_t needed = needed_bytes(traffic_.replica_bytes(partition, from), from, true);
  return needed < 0 || needed <= spare_bytes_[to];
}

void TrafficGuard::charge(int from, int to, std::int64_t bytes) {
  excess_bytes_[from] -= bytes;
  spare_bytes_[to] -= bytes;
  index_spare_bytes(to);
}

void TrafficGuard::move_replica(int partition, int from, int to) {
  if (!is_return(partition, from, to)) charge(from, to, traffic_.replica_bytes(partition, from));
  traffic_.move_replica(partition, from, to);
}

void TrafficGuard::move_leader(int partition, int to) {
  if (to != first_leaders_[partition])
    charge(traffic_.leader_of(partition), to, traffic_.leadership_bytes(partition));
  traffic_.move_leader(partition, to);
}

}  // namespace penstock::planner
