#include "broker/share/log_loss.h"

#include <algorithm>

#include "broker/replication/partition_set.h"
#include "broker/share/logger.h"

namespace penstock::share {

aio::Task<Status> LogLossCheck::run(const SharePartitionId& id, std::int32_t leader_epoch) {
  if (leader_epoch == 0) co_return Status{};
  Status status = co_await rewind(id, leader_epoch);
  const replication::Partition* log = set_.find(id.key);
  if (status.is_ok() && log != nullptr && log->unclean_epoch().value() > 0) {
    if (checked_.size() >= kCheckedMax) checked_.erase(checked_.begin());
    checked_[id] = log->unclean_epoch().value();
  }
  co_return status;
}

std::optional<std::int64_t> LogLossCheck::first_lost_offset(const SharePartitionId& id,
                                                            const replication::Partition& log,
                                                            const StoredState& state,
                                                            std::int32_t stored_epoch) const {
  std::int64_t state_end = state.start_offset;
  for (const StateBatch& batch : state.batches) state_end = std::max(state_end, batch.last_offset + 1);
  const std::int32_t current = log.leader_epoch().value();
  const std::int32_t unclean = log.unclean_epoch().value();
  const bool may_be_reset = stored_epoch == 0 && state.batches.empty();
  const auto checked = checked_.find(id);
  const bool is_first_load = checked == checked_.end() || checked->second != unclean;
  const bool is_before_election = may_be_reset ? unclean > 0 && is_first_load : unclean > stored_epoch;
  if (!is_before_election && state_end <= log.log_end_offset().value()) return std::nullopt;
  const std::int32_t before_loss = (unclean > 0 ? unclean : current) - 1;
  const kafka::LeaderEpoch epoch(may_be_reset ? before_loss : stored_epoch);
  const std::int64_t epoch_end = log.end_of_epoch(epoch).end_offset.value();
  return epoch_end >= 0 && state_end > epoch_end ? std::optional(epoch_end) : std::nullopt;
}

aio::Task<Status> LogLossCheck::rewind(const SharePartitionId& id, std::int32_t leader_epoch) {
  const StateSummary summary = co_await read_summary(states_, set_.reactor(), id, leader_epoch);
  std::int32_t stored_epoch = std::max(summary.epochs.leader_epoch, 0);
  if (!summary.status.is_ok() || summary.start_offset < 0 || stored_epoch >= leader_epoch)
    co_return summary.status;
  // A read with the stored epoch keeps that epoch, so the next leader still sees it if this one fails.
  LoadedState loaded = co_await read_state(states_, set_.reactor(), id, stored_epoch);
  if (loaded.status.error == kafka::ErrorCode::kNotLeaderOrFollower) {
    // The read is fenced if a reset has replaced a higher epoch.
    loaded = {.state = {.start_offset = summary.start_offset}};
    stored_epoch = 0;
  }
  if (!loaded.status.is_ok()) co_return loaded.status;
  const replication::Partition* log = set_.find(id.key);
  if (log == nullptr || log->check_leader(kafka::kNoLeaderEpoch) != kafka::ErrorCode::kNone)
    co_return Status{kafka::ErrorCode::kNotLeaderOrFollower};
  const std::optional<std::int64_t> lost = first_lost_offset(id, *log, loaded.state, stored_epoch);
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
