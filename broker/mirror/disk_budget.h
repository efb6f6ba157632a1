// Keeps a mirror from filling the disks of this cluster. A full broker stores no offsets and no state, so it
// could neither serve consumers nor fail over.
//
// Every leader writes to every broker, so each may use only its share of the free space between two readings.
//
// Threads: the reactor of the mirrors. Lifetime: the client outlives it.
#pragma once

#include <cstdint>
#include <set>

#include "broker/mirror/context.h"

namespace penstock::mirror {

class DiskBudget {
 public:
  explicit DiskBudget(const ClusterClient& cluster) : cluster_(cluster) {}

  // Reads the free space of all brokers, if half of the budget is spent or the last reading is old.
  aio::Task<> refresh();

  // Returns whether every replica of the partition had free space at the last reading.
  bool has_space(const TopicPartition& partition) const;
  // Returns how much may be appended before the next reading.
  std::int64_t bytes_left() const { return budget_bytes_ - spent_bytes_; }
  void spend(std::int64_t bytes) { spent_bytes_ += bytes; }

 private:
  const ClusterClient& cluster_;
  std::set<std::int32_t> full_brokers_;
  std::int64_t budget_bytes_ = 0;
  std::int64_t spent_bytes_ = 0;
  base::MonoTime read_at_{};
};

}  // namespace penstock::mirror
