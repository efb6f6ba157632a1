// Models what the controller and the followers do: the ISR follows the pods, and reassignments take time.
#pragma once

#include "tests/histories/repository.h"

namespace penstock::histories {

class ModelReplicas {
 public:
  explicit ModelReplicas(World& world);

  // Returns false if the step is of another kind.
  bool run(const Words& step);
  // Lets time pass for one round of reconciles.
  void advance();
  // Brings an evicted broker back, and lets the copies continue.
  void recover();

 private:
  void advance(reconcile::PartitionState& partition, const std::vector<std::int32_t>& serving);
  void evict(std::size_t index);

  World& world_;
  bool are_copies_paused_ = false;
  int racks_ = 0;
};

}  // namespace penstock::histories
