#include "operator/rebalance/supervision.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/quantity_words.h"

namespace penstock::reconcile {
namespace {

// A move is cancelled when its destination is this many points above the planner's limit for it.
constexpr int kDiskOvershootPercent = 5;

std::string low_limit_text(const BalanceRequest& request, std::int64_t required) {
  return fmt::format(
      "Writes to the moving partitions use up the replication throttle of {}/s. Raise {} to {}Mi, or remove "
      "it so that the throttle follows the write rate.",
      base::bytes_text(request.bytes_per_second), request.hard_limit_name, required >> 20);
}

}  // namespace

Supervision::Supervision(const RebalanceObservation& seen, const BalanceRequest& request, MoveWatch& watch,
                         RebalanceDecision& decision)
    : seen_(seen), request_(request), watch_(watch), decision_(decision) {
  watch.observe(seen.layout, seen.sizes, request, seen.now_ms);
  decision.rates = CopyRates(request.bytes_per_second, !request.hard_limit_name.empty());
  for (const auto& [key, move] : watch.moves())
    decision.rates.add_writes(*find_partition(seen.layout, key.first, key.second), move.write_rate);
}

// As in the planner, a broker that does not report its volumes has no limit.
bool Supervision::can_store(std::int32_t broker, const PartitionKey& key) const {
  const auto found = seen_.sizes.disks.find(broker);
  if (found == seen_.sizes.disks.end()) return true;
  const BrokerDisk& disk = found->second;
  if (disk.is_cordoned) return false;
  if (disk.total_bytes <= 0) return true;
  const std::int64_t bytes = disk.used_bytes() + seen_.sizes.size_of(key.first, key.second).value_or(0);
  return static_cast<double>(bytes) * 100 <=
         static_cast<double>(disk.capacity_bytes()) * request_.goals.required_disk_limit_percent;
}

// A broker in a rack that has a replica already does not count, because that placement would be permanent.
bool Supervision::has_other_destination(const PartitionKey& key, const PartitionState& partition) const {
  std::set<std::string> racks;
  for (const BrokerState& broker : seen_.layout.brokers) {
    if (has_id(partition.replicas, broker.id) && !request_.leaving.contains(broker.id))
      racks.insert(broker.rack);
  }
  return std::ranges::any_of(seen_.layout.brokers, [&](const BrokerState& broker) {
    return !has_id(partition.replicas, broker.id) && !request_.leaving.contains(broker.id) &&
           (broker.rack.empty() || !racks.contains(broker.rack)) && can_store(broker.id, key);
  });
}

// Returns an empty string if the move may continue.
std::string Supervision::why_cancel(const PartitionKey& key, const PartitionState& partition,
                                    const WatchedMove& move) const {
  const auto is_leaving = [this](std::int32_t id) { return request_.leaving.contains(id); };
  // Without another destination, a replication factor change would only copy the same records again.
  if (!is_changing_factor(partition) || has_other_destination(key, partition)) {
    if (move.unavailable_broker >= 0 && seen_.now_ms - move.unavailable_since_ms >= kCancelGraceMs)
      return fmt::format("destination broker {} is unavailable", move.unavailable_broker);
    if (const auto id = std::ranges::find_if(partition.adding, is_leaving); id != partition.adding.end())
      return fmt::format("destination broker {} is being removed", *id);
  }
  const bool is_required =
      is_changing_factor(partition) || std::ranges::any_of(partition.removing, is_leaving);
  const int limit_percent = kDiskOvershootPercent + (is_required ? request_.goals.required_disk_limit_percent
                                                                 : request_.goals.disk_limit_percent);
  for (const std::int32_t id : partition.adding) {
    const auto disk = seen_.sizes.disks.find(id);
    if (disk == seen_.sizes.disks.end() || disk->second.total_bytes <= 0) continue;
    if (static_cast<double>(disk->second.used_bytes()) * 100 >
        static_cast<double>(disk->second.capacity_bytes()) * limit_percent)
      return fmt::format("the volume of destination broker {} is more than {}% full", id, limit_percent);
  }
  return {};
}

bool Supervision::review(const PartitionKey& key) {
  const PartitionState& partition = *find_partition(seen_.layout, key.first, key.second);
  const WatchedMove& move = watch_.moves().at(key);
  BalanceProgress& progress = decision_.progress;
  if (move.was_started_here || seen_.proven.contains(key)) {
    if (std::string why = can_cancel_move(partition) ? why_cancel(key, partition, move) : ""; !why.empty()) {
      progress.cancelled.push_back({key, std::move(why)});
      return false;
    }
    decision_.own.insert(key);
    if (decision_.rates.is_too_low_for(partition))
      progress.required_bytes_per_second = decision_.rates.sufficient_limit();
  }
  ++reviewed_;
  ++progress.running_moves;
  for (const std::int32_t id : without_ids(partition.adding, partition.isr))
    progress.remaining_bytes += watch_.lag_of(seen_.sizes, key, id);
  if (move.is_stalled && stalled_++ == 0) first_stalled_ = key;
  return true;
}

void Supervision::report_stall() const {
  const WatchedMove& move = watch_.moves().at(first_stalled_);
  BalanceProgress& progress = decision_.progress;
  progress.state = BalanceState::kStalled;
  progress.reason = move.unavailable_broker >= 0 ? "DestinationUnavailable" : "NotCatchingUp";
  progress.message = fmt::format("The reassignment of {}-{} ", first_stalled_.first, first_stalled_.second);
  if (move.unavailable_broker >= 0) {
    const bool is_for_factor =
        decision_.own.contains(first_stalled_) &&
        is_changing_factor(*find_partition(seen_.layout, first_stalled_.first, first_stalled_.second));
    progress.message += fmt::format(
        "cannot finish because broker {} is unavailable. Restore the broker, or {}.", move.unavailable_broker,
        is_for_factor ? "revert the replication factor"
                      : "cancel the reassignment with kafka-reassign-partitions.sh --cancel");
    return;
  }
  progress.message += fmt::format("has not reduced its lag for {} minutes. ", kStallWindowMs / 60'000);
  if (progress.required_bytes_per_second) {
    progress.message += low_limit_text(request_, *progress.required_bytes_per_second);
    return;
  }
  progress.message += fmt::format(
      "Check the brokers' disks and network, and raise {}{}any replication throttle "
      "that you have set on a broker.",
      request_.hard_limit_name, request_.hard_limit_name.empty() ? "" : " and ");
  // Users copy this figure into their hard limit, so it must never lower that.
  const std::int64_t hard_limit = decision_.rates.is_hard_limit() ? request_.bytes_per_second : 0;
  if (const std::int64_t limit = decision_.rates.sufficient_limit(); limit > hard_limit) {
    progress.required_bytes_per_second = limit;
    progress.message +=
        fmt::format(" At the current write rate, each broker needs up to {}/s.", base::bytes_text(limit));
  }
}

void Supervision::report_low_limit() const {
  BalanceProgress& progress = decision_.progress;
  if (progress.required_bytes_per_second && progress.message.empty())
    progress.message = low_limit_text(request_, *progress.required_bytes_per_second);
}

}  // namespace penstock::reconcile
