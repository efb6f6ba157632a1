#include "broker/share/log_loss.h"

#include <algorithm>
#include <optional>

#include "broker/replication/partition_set.h"
#include "broker/share/logger.h"

namespace penstock::share {

namespace {

// Returns the first offset of the state that now belongs to another record, if there is one.
std::optional<std::int64_t> first_lost_offset(const replication::Partition& log, const LoadedState& loaded,
                                              std::int32_t stored_epoch, std::int64_t start_offset) {
  const bool has_proof = loaded.status.is_ok() && (stored_epoch > 0 || !loaded.state.batches.empty());
  if (!has_proof && start_offset <= log.log_end_offset().value()) return std::nullopt;
  const kafka::LeaderEpoch epoch(has_proof ? stored_epoch : log.leader_epoch().value() - 1);
  const std::int64_t epoch_end = log.end_of_epoch(epoch).end_offset.value();
  std::int64_t state_end = start_offset;
  for (const StateBatch& batch : loaded.state.batches) state_end = std::max(state_end, batch.last_offset + 1);
  return epoch_end >= 0 && state_end > epoch_end ? std::optional(epoch_end) : std::nullopt;
}

}  // namespace

aio::Task<Status> rewind_after_log_loss(coordinator::ShareStateService& service,
                                        replication::PartitionSet& set, const SharePartitionId& id,
                                        std::int32_t leader_epoch) {
  if (leader_epoch == 0) co_return Status{};
  const StateSummary summary = co_await read_summary(service, set.reactor(), id, leader_epoch);
  const std::int32_t stored_epoch = std::max(summary.epochs.leader_epoch, 0);
  if (!summary.status.is_ok() || summary.start_offset < 0 || stored_epoch >= leader_epoch)
    co_return summary.status;
  // A read with the stored epoch keeps that epoch, so the next leader still has the proof if this one fails.
  // The read is fenced if a reset has replaced a higher epoch.
  const LoadedState loaded = co_await read_state(service, set.reactor(), id, stored_epoch);
  const bool is_read = loaded.status.is_ok();
  if (!is_read && loaded.status.error != kafka::ErrorCode::kNotLeaderOrFollower) co_return loaded.status;
  const replication::Partition* log = set.find(id.key);
  if (log == nullptr || log->check_leader(kafka::kNoLeaderEpoch) != kafka::ErrorCode::kNone)
    co_return Status{kafka::ErrorCode::kNotLeaderOrFollower};
  const std::int64_t start_offset = is_read ? loaded.state.start_offset : summary.start_offset;
  const std::optional<std::int64_t> lost = first_lost_offset(*log, loaded, stored_epoch, start_offset);
  if (!lost) co_return Status{};
  const std::int64_t restart = std::min(start_offset, *lost);
  logger.warn(
      "Resetting share group {} for {} from start offset {} to {}: its state covers records from offset {} "
      "that the log no longer has, probably because of an unclean leader election",
      id.group_id, log->name(), start_offset, restart, *lost);
  // The summary's state epoch lets an offset reset that came in the meantime fence this request.
  co_return co_await reset_state(service, set.reactor(), id, summary.epochs.state_epoch, restart);
}

}  // namespace penstock::share
