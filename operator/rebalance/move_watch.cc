#include "operator/rebalance/move_watch.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace penstock::reconcile {
namespace {

constexpr std::int64_t kSampleGapMs = 5'000;
constexpr std::int64_t kMeasuredMsMin = 15'000;
constexpr std::int64_t kMeasuredMsMax = 120'000;
constexpr std::int64_t kCopiedIdleMs = 30'000;

std::optional<std::int64_t> total_lag(const ClusterSizes& sizes, const PartitionKey& key) {
  const auto found = sizes.lags.find(key);
  if (found == sizes.lags.end()) return std::nullopt;
  std::int64_t bytes = 0;
  for (const auto& [broker, lag] : found->second) bytes += lag;
  return bytes;
}

// The verdict changes only at the end of a window, because retention and compaction make the lag noisy.
void judge_stall(WatchedMove& move, std::int64_t now_ms) {
  if (move.unavailable_broker >= 0) {
    move.is_stalled = now_ms - move.unavailable_since_ms >= kStallWindowMs;
    move.window_lag_bytes.reset();
    return;
  }
  const bool has_window = move.lag_bytes && move.window_lag_bytes && now_ms >= move.window_start_ms;
  if (has_window && now_ms - move.window_start_ms < kStallWindowMs) return;
  move.is_stalled = has_window && *move.lag_bytes >= *move.window_lag_bytes;
  move.window_lag_bytes = move.lag_bytes;
  move.window_start_ms = now_ms;
}

// Replicas differ in size, so the previous rate stands until a new leader has been measured.
void measure_writes(WatchedMove& move, const PartitionKey& key, std::int32_t leader,
                    const ClusterSizes& sizes) {
  if (std::exchange(move.leader, leader) != leader) move.leader_size = {};
  if (const auto bytes = sizes.moving_replica_size(key, leader))
    move.leader_size.add_sample(*bytes, sizes.moving_read_at_ms);
  move.write_rate = move.leader_size.bytes_per_second().value_or(move.write_rate);
}

}  // namespace

void MoveWatch::observe(const ClusterLayout& layout, const ClusterSizes& sizes, const BalanceRequest& request,
                        std::int64_t now_ms) {
  const std::pair throttle(request.bytes_per_second, request.hard_limit_name);
  const bool is_rate_new = std::exchange(throttle_, throttle) != throttle;
  if (is_rate_new) samples_.clear();
  const auto unfenced = broker_ids_of(layout);
  const std::map<PartitionKey, WatchedMove> before = std::exchange(moves_, {});
  for_each_partition(layout, [&](const std::string& topic, std::int32_t index, const PartitionState& one) {
    if (!one.is_moving()) return;
    PartitionKey key(topic, index);
    const auto known = before.find(key);
    const bool is_same =
        known != before.end() && std::ranges::is_permutation(known->second.adding, one.adding);
    WatchedMove move = is_same ? known->second : WatchedMove{.adding = one.adding};
    const auto unavailable = without_ids(one.adding, unfenced);
    if (move.unavailable_broker < 0) move.unavailable_since_ms = now_ms;
    move.unavailable_broker = unavailable.empty() ? -1 : unavailable.front();
    move.lag_bytes = total_lag(sizes, key);
    if (is_rate_new) move.window_lag_bytes.reset();
    judge_stall(move, now_ms);
    measure_writes(move, key, one.leader, sizes);
    moves_.emplace(std::move(key), std::move(move));
  });
  count_copied(layout, sizes, before, now_ms);
}

void MoveWatch::count_copied(const ClusterLayout& layout, const ClusterSizes& sizes,
                             const std::map<PartitionKey, WatchedMove>& before, std::int64_t now_ms) {
  const auto add = [&](const std::string& topic, std::int64_t bytes) {
    for (Copied* copied : {&copied_[topic], &all_copied_}) copied->bytes += bytes;
  };
  for (const auto& [key, move] : before) {
    const PartitionState* partition = find_partition(layout, key.first, key.second);
    if (moves_.contains(key)) {
      copied_[key.first].moving_at_ms = now_ms;
    } else if (partition != nullptr && without_ids(move.adding, partition->replicas).empty()) {
      add(key.first, move.lag_bytes.value_or(0));
    }
  }
  std::erase_if(copied_, [now_ms](const auto& entry) {
    return std::abs(now_ms - entry.second.moving_at_ms) >= kCopiedIdleMs;
  });
  if (copied_.empty()) all_copied_ = {};
  for (auto& [key, move] : moves_) {
    copied_[key.first].moving_at_ms = now_ms;
    for (const std::int32_t id : move.adding) {
      const auto bytes = sizes.moving_replica_size(key, id);
      if (!bytes) continue;
      // It is unknown when a replica that is first seen now received its bytes, so they must not enter a
      // rate.
      if (*bytes > 0 && !move.was_started_here && !move.received_bytes.contains(id))
        copied_[key.first].meter = all_copied_.meter = {};
      add(key.first, std::max<std::int64_t>(*bytes - std::exchange(move.received_bytes[id], *bytes), 0));
    }
  }
  for (auto& [topic, copied] : copied_) copied.meter.add_sample(copied.bytes, sizes.moving_read_at_ms);
  all_copied_.meter.add_sample(all_copied_.bytes, sizes.moving_read_at_ms);
  observed_at_ms_ = now_ms;
}

void MoveWatch::note_start(PartitionKey partition, std::vector<std::int32_t> adding, std::int64_t bytes) {
  copied_[partition.first].moving_at_ms = observed_at_ms_;
  moves_.insert_or_assign(
      std::move(partition),
      WatchedMove{.adding = std::move(adding), .was_started_here = true, .lag_bytes = bytes});
}

std::int64_t MoveWatch::lag_of(const ClusterSizes& sizes, const PartitionKey& key,
                               std::int32_t broker) const {
  const auto& received = moves_.at(key).received_bytes;
  const std::int64_t known = received.contains(broker) ? received.at(broker) : 0;
  const auto lags = sizes.lags.find(key);
  const bool is_measured = lags != sizes.lags.end() && lags->second.contains(broker);
  if (is_measured && (known == 0 || sizes.moving_replica_size(key, broker))) return lags->second.at(broker);
  return std::max<std::int64_t>(sizes.size_of(key.first, key.second).value_or(0) - known, 0);
}

std::optional<std::int64_t> MoveWatch::copy_rate(const std::string& topic) const {
  const auto found = copied_.find(topic);
  return found == copied_.end() ? std::nullopt : found->second.meter.bytes_per_second();
}

std::optional<double> MoveWatch::measure(std::int64_t remaining_bytes, std::int64_t now_ms) {
  if (!samples_.empty() && now_ms < samples_.back().at_ms) samples_.clear();
  if (samples_.empty() || now_ms - samples_.back().at_ms >= kSampleGapMs)
    samples_.push_back({now_ms, remaining_bytes});
  while (samples_.back().at_ms - samples_.front().at_ms > kMeasuredMsMax) samples_.pop_front();
  const std::int64_t elapsed_ms = samples_.back().at_ms - samples_.front().at_ms;
  const std::int64_t copied_bytes = samples_.front().remaining_bytes - samples_.back().remaining_bytes;
  if (elapsed_ms < kMeasuredMsMin || copied_bytes <= 0) return std::nullopt;
  return static_cast<double>(copied_bytes) * 1000 / static_cast<double>(elapsed_ms);
}

}  // namespace penstock::reconcile
