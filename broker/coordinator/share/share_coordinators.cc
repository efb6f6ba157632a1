#include "broker/coordinator/share/share_coordinators.h"

#include <memory>
#include <utility>

#include "base/aio/concurrently.h"
#include "base/metrics.h"
#include "broker/coordinator/runtime/internal_topics.h"

namespace penstock::coordinator {

namespace {

base::Histogram share_load_time("penstock_share_state_load_seconds",
                                "Time taken to load a __share_group_state partition.");
base::Gauge share_standby_lag(
    "penstock_share_state_standby_lag_records",
    "Number of __share_group_state records that standby coordinators have not replayed yet.");
base::Gauge share_standby_entries("penstock_share_state_standby_entries",
                                  "Number of share partitions that standby coordinators hold in memory.");

}  // namespace

ShareCoordinators::ShareCoordinators(const ShareCoordinatorConfig& config, base::Random& random,
                                     LeaderEpochLookup find_leader_epoch)
    : Runtime(kind_, random,
              [this, &config](RecordWriter& writer) {
                return std::make_unique<ShareShard>(config, writer, find_leader_epoch_);
              }),
      kind_{.topic = kShareTopic,
            .entries = "share partitions",
            .load_buffer_bytes = static_cast<std::size_t>(config.load_buffer_bytes()),
            .load_time = &share_load_time,
            .standby_lag = &share_standby_lag,
            .standby_entries = &share_standby_entries},
      find_leader_epoch_(std::move(find_leader_epoch)) {}

aio::Task<std::vector<ShareStateResult>> ShareCoordinators::execute(
    aio::Reactor& here, std::vector<ShareStateOperation> operations) {
  std::vector<ShareStateResult> results(operations.size());
  co_await aio::run_concurrently(here, operations.size(), kOperationsInFlightMax,
                                 [&](std::size_t i) -> aio::Task<> {
                                   results[i] = co_await ask(here, Caller{}, std::move(operations[i]));
                                 });
  co_return results;
}

aio::Task<> ShareCoordinators::on_topics_deleted(aio::Reactor& here) {
  return tell_all(here, [](ShareShard& shard, Now now) { shard.on_topics_deleted(now); });
}

}  // namespace penstock::coordinator
