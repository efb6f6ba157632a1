#include "broker/share/log_loss.h"

#include <algorithm>
#include <optional>

#include "broker/replication/partition_set.h"
#include "broker/share/logger.h"

namespace penstock::share {

namespace {

// Returns the first offset of the state that may now belong to another record, if there is one.
std::optional<std::int64_t> first_lost_offset(const replication::Partition& log, const StoredState& state,
                                              std::int32_t stored_epoch) {
  std::int64_t state_end = state.start_offset;
  for (const StateBatch& batch : state.batches) state_end = std::max(state_end, batch.last_offset + 1);
  const std::int64_t epoch_end = log.end_of_epoch(kafka::LeaderEpoch(stored_epoch)).end_offset.value();
  return epoch_end >= 0 && state_end > epoch_end ? std::optional(epoch_end) : std::nullopt;
}

}  // namespace

aio::Task<Status> LogLossCheck::run(const SharePartitionId& id, std::int32_t leader_epoch) {
  if (leader_epoch == 0) co_return Status{};
  const StateSummary summary = co_await read_summary(states_, set_.reactor(), id, leader_epoch);
  const std::int32_t stored_epoch = std::max(summary.epochs.leader_epoch, 0);
  if (!summary.status.is_ok() || summary.start_offset < 0 || stored_epoch >= leader_epoch)
    co_return summary.status;
  // A read with the stored epoch keeps that epoch, so the next leader still sees it if this one fails.
  LoadedState loaded = co_await read_state(states_, set_.reactor(), id, stored_epoch);
  // The read is fenced if Kafka's coordinator has reset the state, which stores epoch 0 and has no batches.
  if (loaded.status.error == kafka::ErrorCode::kNotLeaderOrFollower && stored_epoch == 0)
    loaded = {.state = {.start_offset = summary.start_offset}};
  if (!loaded.status.is_ok()) co_return loaded.status;
  const replication::Partition* log = set_.find(id.key);
  if (log == nullptr || log->check_leader(kafka::kNoLeaderEpoch) != kafka::ErrorCode::kNone)
    co_return Status{kafka::ErrorCode::kNotLeaderOrFollower};
  const std::optional<std::int64_t> lost = first_lost_offset(*log, loaded.state, stored_epoch);
  if (!lost) co_return Status{};
  const std::int64_t restart = std::min(loaded.state.start_offset, *lost);
  logger.warn(
      "Resetting share group {} for {} from start offset {} to {}: its state covers records from offset {} "
      "that the log no longer has, probably because of an unclean leader election",
      id.group_id, log->name(), loaded.state.start_offset, restart, *lost);
  // The summary's state epoch lets an offset reset that came in the meantime fence this request.
  co_return co_await reset_state(states_, set_.reactor(), id, summary.epochs.state_epoch, restart);
}

}  // namespace penstock::share
