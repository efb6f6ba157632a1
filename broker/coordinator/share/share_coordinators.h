// The share coordinators of this broker: a shard for each partition of __share_group_state that it leads, and
// a standby for each that it follows.
//
// Lifetime, threads and errors: as Runtime.
// Bounds: one call of execute() has at most kOperationsInFlightMax operations in progress.
#pragma once

#include <cstddef>
#include <vector>

#include "broker/coordinator/runtime/runtime.h"
#include "broker/coordinator/share/share_shard.h"

namespace penstock::coordinator {

class ShareCoordinators final : public Runtime<ShareShard> {
 public:
  static constexpr std::size_t kOperationsInFlightMax = 500;

  // `config` and `random` outlive this object. `find_leader_epoch` is called on any reactor.
  ShareCoordinators(const ShareCoordinatorConfig& config, base::Random& random,
                    LeaderEpochLookup find_leader_epoch);

  // Returns a result for each operation, in their order. Operations of other brokers' shards fail with
  // NOT_COORDINATOR.
  aio::Task<std::vector<ShareStateResult>> execute(aio::Reactor& here,
                                                   std::vector<ShareStateOperation> operations);
  // Call it when the metadata behind `find_leader_epoch` has lost topics.
  aio::Task<> on_topics_deleted(aio::Reactor& here);

 private:
  const ShardKind kind_;
  const LeaderEpochLookup find_leader_epoch_;
};

}  // namespace penstock::coordinator
