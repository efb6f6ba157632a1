#include "broker/backup/transaction_cut.h"

#include <algorithm>
#include <span>

namespace penstock::backup {

namespace {

// This is the default of transaction.max.timeout.ms. Producers from two clusters may have the same ID, and
// must not take each other further back than this.
constexpr std::int64_t kMarkerReachMs = 900'000;
// Kafka and earlier releases give each marker the time of its leader. Markers that are this close may belong
// to one transaction.
constexpr std::int64_t kMarkerSpreadMs = 20;
constexpr std::int64_t kNearWindowMs = 1000;
constexpr std::size_t kNearMarkersMax = 100'000;

}  // namespace

void TransactionCut::add(std::size_t partition, const CommitMarker& marker, bool follows_late) {
  const bool is_late = marker.time_ms > until_ms_;
  if (!is_late && marker.time_ms < until_ms_ - kMarkerReachMs) return;
  Producer& producer = producers_[marker.producer_id];
  const Rank rank{marker.producer_epoch, marker.time_ms};
  if (!is_late) producer.last_early = std::max(producer.last_early, rank);
  if (is_late || follows_late)
    producer.first_excluded =
        std::min(producer.first_excluded, {rank.epoch, marker.has_own_epoch ? INT64_MIN : rank.time_ms});
  const bool is_near =
      marker.time_ms >= until_ms_ - kNearWindowMs && marker.time_ms - kNearWindowMs <= until_ms_;
  if (marker.has_own_epoch || !is_near || near_count_ >= kNearMarkersMax) return;
  producer.near.push_back({rank, partition});
  ++near_count_;
}

void TransactionCut::merge(const TransactionCut& other) {
  for (const auto& [id, theirs] : other.producers_) {
    Producer& ours = producers_[id];
    ours.first_excluded = std::min(ours.first_excluded, theirs.first_excluded);
    ours.last_early = std::max(ours.last_early, theirs.last_early);
    if (near_count_ >= kNearMarkersMax) continue;
    ours.near.insert(ours.near.end(), theirs.near.begin(), theirs.near.end());
    near_count_ += theirs.near.size();
  }
}

void TransactionCut::finish() {
  // Which markers were kept would depend on the order of the partitions, and a resumed restore must not
  // differ.
  const bool has_all = near_count_ < kNearMarkersMax;
  for (auto& [id, producer] : producers_) {
    if (has_all) move_to_boundary(producer);
    if (!has_all && !producer.near.empty()) ++producers_in_doubt_;
    producer.near = {};
  }
}

// A transaction has one marker in each partition. Two times are therefore those of two transactions if they
// are far apart, or if one partition has a marker at both.
void TransactionCut::move_to_boundary(Producer& producer) {
  std::vector<NearMarker>& near = producer.near;
  std::erase_if(near,
                [&](const NearMarker& marker) { return marker.rank.epoch != producer.first_excluded.epoch; });
  std::ranges::sort(near);
  const auto markers_at = [&near](Rank rank) {
    return std::ranges::equal_range(near, rank, {}, &NearMarker::rank);
  };
  const auto is_boundary = [&](Rank bound) {
    const auto after = markers_at(bound);
    if (after.empty()) return true;
    if (after.begin() == near.begin()) return bound.time_ms - kMarkerSpreadMs >= until_ms_ - kNearWindowMs;
    const auto before = markers_at(std::prev(after.begin())->rank);
    return bound.time_ms - before.front().rank.time_ms > kMarkerSpreadMs ||
           std::ranges::find_first_of(after, before, {}, &NearMarker::partition, &NearMarker::partition) !=
               after.end();
  };
  Rank bound = producer.first_excluded;
  while (!is_boundary(bound)) {
    const auto first = markers_at(bound).begin();
    if (first == near.begin()) {
      ++producers_in_doubt_;
      return;
    }
    bound = std::prev(first)->rank;
  }
  producer.first_excluded = bound;
  // A slow leader can write its marker much later than the others. Only a shared partition rules that out.
  const auto after = markers_at(bound);
  if (after.empty() || after.begin() == near.begin()) return;
  const Rank last = std::prev(after.begin())->rank;
  const std::span before(markers_at({last.epoch, last.time_ms - kMarkerSpreadMs}).begin(), after.begin());
  if (std::ranges::find_first_of(after, before, {}, &NearMarker::partition, &NearMarker::partition) ==
      after.end())
    ++producers_in_doubt_;
}

bool TransactionCut::includes(const CommitMarker& marker) const {
  if (marker.time_ms > until_ms_) return false;
  const auto producer = producers_.find(marker.producer_id);
  return producer == producers_.end() || marker.time_ms < until_ms_ - kMarkerReachMs ||
         Rank{marker.producer_epoch, marker.time_ms} < producer->second.first_excluded;
}

std::int64_t TransactionCut::producers_cut_early() const {
  return std::ranges::count_if(
      producers_, [](const auto& entry) { return entry.second.last_early >= entry.second.first_excluded; });
}

}  // namespace penstock::backup
