#include "broker/replication/leader.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "broker/replication/logger.h"

namespace penstock::replication {

using kafka::ErrorCode;
using kafka::NodeId;
using kafka::Offset;

namespace {

// A follower that was refused is not proposed at each of its fetches again.
constexpr base::Duration kRefusedWait = base::milliseconds(200);

std::string to_text(const std::vector<NodeId>& ids) {
  std::vector<std::int32_t> numbers;
  for (const NodeId id : ids) numbers.push_back(id.value());
  return fmt::format("[{}]", fmt::join(numbers, ", "));
}

// The controller's state is not what the leader thinks: the image that says so is on its way, and until then
// what was proposed may have been done.
bool is_decided_by_image(ErrorCode error) {
  return error != ErrorCode::kIneligibleReplica && error != ErrorCode::kOperationNotAttempted;
}

}  // namespace

void Leader::begin_epoch(const LocalReplica& assignment, bool has_kept_leading, base::MonoTime now) {
  epoch_start_offset_ = replica_.log->log_end_offset();
  if (!has_kept_leading) acknowledgements_.inherit_log();
  replica_.log->assign_epoch_start(replica_.leader_epoch);
  const IsrState previous = std::exchange(isr_, IsrState(replica_.self, assignment, now));
  if (has_kept_leading) isr_.keep_successors(previous);
  isr_proposal_.reset();
  isr_growth_at_ = now;
  replica_.changes.notify_all();
  logger.debug("Became leader of partition {} at offset {} in leader epoch {}", replica_.name,
               epoch_start_offset_, replica_.leader_epoch);
}

void Leader::update(const LocalReplica& assignment) {
  isr_.update(replica_.self, assignment);
  replica_.changes.announce_replica_change();
  isr_proposal_.reset();
}

void Leader::fail_waiters(ErrorCode error) {
  acknowledgements_.fail_all(error);
  low_watermark_waiters_.answer_all(error);
}

void Leader::advance_high_watermark(base::MonoTime now) {
  acknowledgements_.answer_acks_one(now);
  const auto committed = isr_.committed(replica_.log->log_end_offset(), replica_.config.min_insync_replicas,
                                        now, replica_.config.replica_lag_max, replica_.peers.get());
  if (!committed) return;
  const Offset target = std::min(*committed, replica_.flush_gate.value_or(*committed));
  if (target <= replica_.log->high_watermark()) return;
  replica_.log->set_high_watermark(target);
  acknowledgements_.answer_committed();
  replica_.changes.announce_committed(*replica_.log);
}

bool Leader::is_awaited(NodeId id, base::MonoTime now) const {
  return isr_.is_awaited(id, replica_.config.min_insync_replicas, now, replica_.config.replica_lag_max,
                         replica_.peers.get());
}

bool Leader::begin_idle(const FollowerFetch& fetch, IdleFollower& idle) {
  return fetch.offset == replica_.stored().log_end_offset() &&
         isr_.begin_idle(fetch, idle, replica_.config.min_insync_replicas, replica_.peers.get());
}

void Leader::on_follower_fetch(const FollowerFetch& fetch, base::MonoTime now) {
  const bool is_throttled =
      !isr_.is_in_sync(fetch.node) &&
      (replica_.config.leader_throttled.contains(replica_.key.partition, replica_.self) ||
       replica_.config.follower_throttled.contains(replica_.key.partition, fetch.node));
  // An in-sync follower becomes a candidate for preferred_reader() once its position is known.
  if (isr_.end_offset_of(fetch.node) < replica_.log->high_watermark() && isr_.is_in_sync(fetch.node))
    replica_.changes.announce_replica_change();
  if (!isr_.on_follower_fetch(fetch, replica_.log->log_end_offset(), now, is_throttled)) return;
  if (now >= isr_growth_at_) {
    const IsrState::JoinAt at{.high_watermark = replica_.log->high_watermark(),
                              .epoch_start = epoch_start_offset_,
                              .min_insync_replicas = replica_.config.min_insync_replicas,
                              .now = now};
    if (auto isr = isr_.grow(fetch.node, at, replica_.peers.get())) {
      logger.debug("Expanding ISR of partition {}: replica {} has caught up (current ISR {})", replica_.name,
                   fetch.node, to_text(isr_.isr()));
      offer_isr(std::move(*isr));
    }
  }
  advance_high_watermark(now);
  answer_low_watermark_waiters();
}

void Leader::check_isr(base::MonoTime now) {
  // A replica outside the ISR that was waited for may have fallen behind.
  advance_high_watermark(now);
  acknowledgements_.keep_mark(now);
  isr_.expire_disk_shortages(now, replica_.config.replica_lag_max);
  auto isr = isr_.shrink(replica_.self, replica_.log->log_end_offset(), now, replica_.config.replica_lag_max,
                         replica_.peers.get());
  if (!isr) return;
  std::vector<NodeId> ids;
  for (const IsrMember& member : *isr) ids.push_back(member.id);
  logger.info(
      "Shrinking ISR of partition {} from {} to {}: the removed replicas have not caught up for {} ms "
      "(replica.lag.time.max.ms)",
      replica_.name, to_text(isr_.isr()), to_text(ids),
      std::chrono::duration_cast<base::milliseconds>(replica_.config.replica_lag_max).count());
  offer_isr(std::move(*isr));
}

void Leader::offer_isr(std::vector<IsrMember> isr) {
  isr_proposal_ = IsrProposal{.key = replica_.key,
                              .name = replica_.name,
                              .leader_epoch = replica_.leader_epoch,
                              .partition_epoch = replica_.partition_epoch,
                              .isr = std::move(isr)};
}

void Leader::on_isr_answer(const IsrAnswer& answer, base::MonoTime now) {
  const bool is_of_now = answer.proposed_in == replica_.leader_epoch &&
                         answer.proposed_on == replica_.partition_epoch && isr_.is_change_under_way();
  if (!is_of_now) return;  // An image was quicker.
  if (answer.error != ErrorCode::kNone) {
    logger.info("Failed to update the ISR of partition {}: AlterPartition returned {}", replica_.name,
                kafka::error_name(answer.error));
    if (is_decided_by_image(answer.error)) return;
    isr_growth_at_ = now + kRefusedWait;
    isr_.withdraw();
    advance_high_watermark(now);
    return;
  }
  if (answer.leader_epoch != replica_.leader_epoch || answer.partition_epoch < replica_.partition_epoch)
    return;
  replica_.partition_epoch = answer.partition_epoch;
  isr_.settle(answer.isr);
  replica_.changes.announce_replica_change();
  logger.info("ISR updated to {} for partition {}", to_text(isr_.isr()), replica_.name);
  advance_high_watermark(now);
}

bool Leader::hand_over(NodeId successor, base::MonoTime until) {
  isr_.set_successor(successor, until);
  return std::max(isr_.end_offset_of(successor), replica_.log->high_watermark()) >=
         acknowledgements_.acknowledged_end();
}

NodeId Leader::preferred_reader(std::string_view rack, Offset offset) const {
  if (replica_.peers == nullptr || rack.empty()) return kafka::kNoNode;
  const auto is_near = [&](NodeId id) {
    const Peer* peer = replica_.peers->find(id);
    return peer != nullptr && peer->is_active && peer->rack == rack;
  };
  if (is_near(replica_.self)) return kafka::kNoNode;
  IsrState::Reader best{.id = kafka::kNoNode, .end_offset = kafka::kNoOffset};
  for (const IsrState::Reader& reader : isr_.readers_at(offset)) {
    // A faulty broker can still be in an ISR that needs it.
    if (!is_near(reader.id) || replica_.peers->find(reader.id)->demotion_isr_min) continue;
    if (reader.end_offset > best.end_offset) best = reader;
  }
  return best.id;
}

DeleteOutcome Leader::delete_records(Offset before) {
  if (!replica_.config.is_deletion_allowed) return {.error = ErrorCode::kPolicyViolation};
  const Offset target = before == Offset(-1) ? replica_.log->high_watermark() : before;
  if (target < Offset(0) || target > replica_.log->high_watermark())
    return {.error = ErrorCode::kOffsetOutOfRange};
  if (auto moved = replica_.log->increment_log_start_offset(target, storage::DeletionReason::kDeleteRecords);
      !moved) {
    return {.error = moved.error().code() == base::Errc::kOutOfRange ? ErrorCode::kOffsetOutOfRange
                                                                     : ErrorCode::kKafkaStorageError};
  }
  replica_.changes.notify_all();
  return {.low_watermark = low_watermark()};
}

Offset Leader::low_watermark() const {
  return isr_.low_watermark(replica_.stored().log_start_offset(), replica_.peers.get());
}

void Leader::answer_low_watermark_waiters() {
  if (!low_watermark_waiters_.is_empty()) low_watermark_waiters_.answer_up_to(low_watermark());
}

}  // namespace penstock::replication
