// Follows the running reassignments over time, to detect stalls and to measure the rates of writing and
// copying.
//
// Threads: one. The class reads no clock.
// Bounds: one entry per running move and per moving topic, and one sample per 5 s of the last 2 minutes.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "operator/rebalance/growth_meter.h"
#include "operator/rebalance/snapshot.h"

namespace penstock::reconcile {

// A move has stalled if its lag did not shrink, or a destination was unavailable, for this long.
inline constexpr std::int64_t kStallWindowMs = 180'000;

struct WatchedMove {
  std::vector<std::int32_t> adding;
  bool was_started_here = false;  // This process started the move, which proves ownership too.
  bool is_stalled = false;
  std::optional<std::int64_t> lag_bytes{};
  std::optional<std::int64_t> window_lag_bytes{};  // This is the lag at the start of the stall window.
  std::int64_t window_start_ms = 0;
  std::int32_t unavailable_broker = -1;  // This is a destination that is fenced, if any.
  std::int64_t unavailable_since_ms = 0;
  std::int32_t leader = -1;
  GrowthMeter leader_size{};
  std::int64_t write_rate = 0;                            // Producers write this many bytes per second.
  std::map<std::int32_t, std::int64_t> received_bytes{};  // This is the last known size of each new replica.
};

class MoveWatch {
 public:
  // A different throttle restarts the stall windows and the measurement.
  void observe(const ClusterLayout& layout, const ClusterSizes& sizes, const BalanceRequest& request,
               std::int64_t now_ms);
  void note_start(PartitionKey partition, std::vector<std::int32_t> adding, std::int64_t bytes);
  const std::map<PartitionKey, WatchedMove>& moves() const { return moves_; }

  // Returns the bytes that a new replica lacks. One that is unavailable counts with its last known size.
  std::int64_t lag_of(const ClusterSizes& sizes, const PartitionKey& key, std::int32_t broker) const;
  // These return the bytes per second that the new replicas of one topic, or of all topics, receive.
  std::optional<std::int64_t> copy_rate(const std::string& topic) const;
  std::optional<std::int64_t> copy_rate() const { return all_copied_.meter.bytes_per_second(); }
  // Returns what new replicas have received since the cluster last had no move for 30 s.
  std::int64_t copied_bytes() const { return all_copied_.bytes; }

  // Records the remaining bytes, and returns by how many they have recently shrunk per second, if known.
  std::optional<double> measure(std::int64_t remaining_bytes, std::int64_t now_ms);
  void reset_measurement() { samples_.clear(); }

 private:
  struct Sample {
    std::int64_t at_ms = 0;
    std::int64_t remaining_bytes = 0;
  };

  struct Copied {
    std::int64_t bytes = 0;
    GrowthMeter meter;
    std::int64_t moving_at_ms = 0;
  };

  void count_copied(const ClusterLayout& layout, const ClusterSizes& sizes,
                    const std::map<PartitionKey, WatchedMove>& before, std::int64_t now_ms);

  std::map<PartitionKey, WatchedMove> moves_;
  std::map<std::string, Copied> copied_;
  Copied all_copied_;
  std::int64_t observed_at_ms_ = 0;
  std::deque<Sample> samples_;
  std::pair<std::int64_t, std::string> throttle_;  // These are the rate and the name of its hard limit.
};

}  // namespace penstock::reconcile
