// Supervises the running moves of a cluster, whether they balance it, drain a broker or change a replication
// factor. It decides which are cancelled and how the rest are throttled, and explains a stall.
//
// Lifetime: A Supervision serves one decision, and its arguments must outlive it.
// Threads: one. It reads no clock and does no I/O.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "operator/rebalance/copy_rates.h"
#include "operator/rebalance/move_watch.h"
#include "operator/rebalance/progress.h"
#include "operator/rebalance/snapshot.h"

namespace penstock::reconcile {

// A restart is shorter than this, so it does not discard what a move has copied.
inline constexpr std::int64_t kCancelGraceMs = 120'000;

struct RebalanceObservation {
  const ClusterLayout& layout;
  const ClusterSizes& sizes;
  const planner::Plan& plan;             // It was made from the layout and the sizes.
  const std::set<PartitionKey>& proven;  // This is the result of find_own_moves().
  std::int64_t now_ms = 0;
};

struct RebalanceDecision {
  std::vector<PartitionMove> starts;
  std::vector<PartitionKey> elections;
  std::set<PartitionKey> own;  // These moves of Penstock keep running.
  CopyRates rates;
  BalanceProgress progress;  // Its member `cancelled` lists the moves to cancel.
};

class Supervision {
 public:
  // Updates `watch`, and sets the rates of `decision` from all running moves.
  Supervision(const RebalanceObservation& seen, const BalanceRequest& request, MoveWatch& watch,
              RebalanceDecision& decision);

  // Adds a running move to the decision and to its progress. Returns false if it cancels the move.
  bool review(const PartitionKey& key);
  // Returns whether moves were reviewed, and none of them catches up.
  bool is_stalled() const { return stalled_ > 0 && stalled_ == reviewed_; }
  // Sets the state kStalled, with its cause and remedy. REQUIRES: is_stalled().
  void report_stall() const;
  // Adds the remedy for a hard limit that is too low, unless the progress has a message already.
  void report_low_limit() const;

 private:
  std::string why_cancel(const PartitionKey& key, const PartitionState& partition,
                         const WatchedMove& move) const;
  bool can_store(std::int32_t broker, const PartitionKey& key) const;
  bool has_other_destination(const PartitionKey& key, const PartitionState& partition) const;

  const RebalanceObservation& seen_;
  const BalanceRequest& request_;
  const MoveWatch& watch_;
  RebalanceDecision& decision_;
  std::int64_t reviewed_ = 0;
  std::int64_t stalled_ = 0;
  PartitionKey first_stalled_;
};

}  // namespace penstock::reconcile
