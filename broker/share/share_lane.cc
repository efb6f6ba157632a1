#include "broker/share/share_lane.h"

#include <utility>

#include "base/metrics.h"

namespace penstock::share {

namespace {

base::Gauge partitions_loaded("penstock_share_partitions", "Share partitions that this broker has loaded.");

}  // namespace

ShareLane::ShareLane(replication::PartitionSet& set, coordinator::ShareStateService& states,
                     const DeadLetterQueue& dead_letters)
    : context_{.set = set,
               .states = states,
               .dead_letters = dead_letters,
               .log_loss = {set, states},
               .gate = gate_,
               .on_closed = [this](const SharePartition& partition) { on_closed(partition); }} {}

kafka::ErrorCode ShareLane::check_leader(const replication::PartitionKey& key) const {
  const replication::Partition* log = context_.set.find(key);
  if (log == nullptr || is_stopping_) return kafka::ErrorCode::kNotLeaderOrFollower;
  return log->check_leader(kafka::kNoLeaderEpoch);
}

std::expected<std::shared_ptr<SharePartition>, kafka::ErrorCode> ShareLane::open(
    const Consumer& consumer, const replication::PartitionKey& key) {
  if (const kafka::ErrorCode error = check_leader(key); error != kafka::ErrorCode::kNone)
    return std::unexpected(error);
  const SharePartitionId id{consumer.group_id, key};
  std::shared_ptr<SharePartition>& partition = partitions_[id];
  if (partition) {
    partition->attach(consumer);
    return partition;
  }
  replication::Partition& log = *context_.set.find(key);
  // Another leader may have released a record at any time until now.
  base::MonoTime released_at = reactor().now();
  if (const auto backoff = backoffs_.extract(id);
      backoff && backoff.mapped().leader_epoch == log.leader_epoch().value())
    released_at = backoff.mapped().released_at;
  partition = std::make_shared<SharePartition>(context_, id, released_at);
  partitions_loaded.add(1);
  partition->open(log, consumer);
  return partition;
}

aio::Completion<Status> ShareLane::acknowledge(const Consumer& consumer,
                                               const PartitionAcknowledgement& acknowledgement) {
  if (const auto it = partitions_.find({consumer.group_id, acknowledgement.key}); it != partitions_.end()) {
    const std::shared_ptr<SharePartition> partition = it->second;
    return partition->acknowledge(consumer, acknowledgement.batches);
  }
  const kafka::ErrorCode error = check_leader(acknowledgement.key);
  const aio::Completion<Status> result;
  result.set({error == kafka::ErrorCode::kNone ? kafka::ErrorCode::kInvalidRecordState : error});
  return result;
}

void ShareLane::forget(const std::string& group_id, const Member& member,
                       std::span<const replication::PartitionKey> keys) {
  SharePartitionId id{group_id, {}};
  for (const replication::PartitionKey& key : keys) {
    id.key = key;
    const auto it = partitions_.find(id);
    if (it == partitions_.end()) continue;
    const std::shared_ptr<SharePartition> partition = it->second;
    partition->detach(member, false);
  }
}

void ShareLane::release(const std::string& group_id, const Member& member) {
  // A share partition may close, and so leave the map, when its member is detached.
  std::vector<std::shared_ptr<SharePartition>> partitions;
  for (auto it = partitions_.lower_bound({group_id, {}});
       it != partitions_.end() && it->first.group_id == group_id; ++it)
    partitions.push_back(it->second);
  for (const auto& partition : partitions) partition->detach(member, true);
}

void ShareLane::watch(std::uint64_t session, aio::CancelToken::Registration registration) {
  watches_.emplace(session, std::move(registration));
}

void ShareLane::on_closed(const SharePartition& partition) {
  if (const auto released_at = partition.released_at(); released_at && partition.close_status().is_ok()) {
    if (backoffs_.size() >= kBackoffsMax) backoffs_.erase(backoffs_.begin());
    backoffs_[partition.id()] = {partition.leader_epoch(), *released_at};
  }
  partitions_.erase(partition.id());
  partitions_loaded.add(-1);
}

aio::Task<bool> ShareLane::stop() {
  is_stopping_ = true;
  watches_.clear();
  while (!partitions_.empty()) partitions_.begin()->second->close({kafka::ErrorCode::kNotLeaderOrFollower});
  co_await gate_.close();
  co_return true;
}

}  // namespace penstock::share
