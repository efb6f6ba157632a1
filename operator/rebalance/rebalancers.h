// What the operator remembers about the reassignments of each cluster. None of it is needed after a restart.
//
// Lifetime: the reactor outlives it. A reconcile that holds an entry keeps it alive after forget().
// Threads: one reactor. A reconcile holds the lock of an entry while it steps its engine.
// Bounds: one entry per KafkaCluster.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "operator/kube/object/conditions.h"
#include "operator/rebalance/move_lock.h"
#include "operator/rebalance/progress_damper.h"
#include "operator/rebalance/rebalancer.h"

namespace penstock::reconcile {

struct PartitionCounts;
struct VolumeMemory;

class Rebalancers {
 public:
  // This describes the latest assessment of the cluster's fault tolerance.
  struct Assessment {
    std::string fingerprint;  // It changes when a broker or a voter moves.
    std::int64_t at_ms = 0;
    std::int64_t interval_ms = 0;
  };

  // This is the latest result of a test in cluster/steps/safeguards.cc.
  struct Probe {
    kube::Condition condition;
    std::int64_t at_ms = 0;
  };

  struct Entry {
    explicit Entry(aio::Reactor* reactor) : engine(reactor) {}

    Rebalancer engine;
    MoveLock lock;
    // These describe the latest step of the engine, and the generation of the spec that it was for.
    ProgressDamper progress;
    std::int64_t stepped_at_ms = 0;
    std::int64_t generation = 0;
    std::optional<std::int64_t> min_isrs_checked_at_ms;
    Assessment assessment;
    std::optional<Probe> protection_probe;
    std::optional<Probe> network_probe;
    // These are null until a step needs them. See cluster/volume_memory.h and topic/topic_limits.cc.
    std::shared_ptr<VolumeMemory> volumes;
    std::shared_ptr<PartitionCounts> partition_counts;
    bool may_have_marks = true;  // See remove_throttles().
  };

  // Without a reactor, the planner runs on the caller's thread.
  explicit Rebalancers(aio::Reactor* reactor = nullptr) : reactor_(reactor) {}

  std::shared_ptr<Entry> of(const std::string& cluster_key) {
    std::shared_ptr<Entry>& entry = entries_[cluster_key];
    if (!entry) entry = std::make_shared<Entry>(reactor_);
    return entry;
  }
  void forget(const std::string& cluster_key) { entries_.erase(cluster_key); }
  // Reconciles overlap, so the times at which they began would make an engine's clock jump back and forth.
  std::int64_t now_ms(std::int64_t reconcile_began_ms) const {
    return reactor_ != nullptr ? reactor_->wall_ms() : reconcile_began_ms;
  }

 private:
  aio::Reactor* reactor_;
  std::map<std::string, std::shared_ptr<Entry>> entries_;
};

}  // namespace penstock::reconcile
