#include "cli/consumer/group_consumer.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "cli/consumer/broker_error.h"
#include "kafka/client/messages.h"

namespace penstock::consumer {

aio::Task<base::Result<>> GroupConsumer::run() {
  session_.start();
  next_commit_ = session_.now() + settings_.commit_interval;
  while (!sink_.is_finished() && !session_.failure()) {
    co_await apply_assignment();
    start_lookup();
    start_fetches();
    if (!is_committing_ && session_.now() >= next_commit_) session_.spawn(commit_periodically());
    if (fetched_.empty()) {
      co_await session_.wait();
      continue;
    }
    Fetched next = std::move(fetched_.front());
    fetched_.pop_front();
    co_await process(std::move(next));
  }
  // A partition that was just assigned needs its position too, or the next consumer would skip records.
  const base::MonoTime deadline = session_.now() + GroupSession::kCloseTimeout;
  while (is_committing_ || (is_looking_up_ && session_.now() < deadline)) co_await session_.wait();
  co_await commit_offsets(session_, settings_, committable_positions());
  co_await session_.stop();
  if (session_.failure()) co_return base::fail(*session_.failure());
  co_return base::Result<>();
}

aio::Task<> GroupConsumer::apply_assignment() {
  const Membership& membership = session_.membership();
  if (std::exchange(fencings_, membership.fencings()) != membership.fencings()) partitions_.clear();
  // A periodic commit must not arrive after the last commit of a revoked partition.
  if (const PartitionSet revoked = membership.revoked(); !revoked.empty() && !is_committing_) {
    co_await commit_offsets(session_, settings_, committable_positions());
    for (const PartitionKey& key : revoked) partitions_.erase(key);
    if (fencings_ != membership.fencings()) co_return;
    session_.release(revoked);
  }
  for (const PartitionKey& key : membership.assigned()) {
    if (!partitions_.contains(key)) partitions_[key].assignment = ++assignments_;
  }
}

GroupConsumer::Partition* GroupConsumer::find(const Requested& requested, const PartitionKey& key) {
  const auto then = requested.find(key);
  const auto now = partitions_.find(key);
  const bool is_current = fencings_ == session_.membership().fencings() && then != requested.end() &&
                          now != partitions_.end() && now->second.assignment == then->second;
  return is_current ? &now->second : nullptr;
}

void GroupConsumer::start_lookup() {
  if (is_looking_up_ || session_.now() < next_lookup_) return;
  Requested requested;
  for (const auto& [key, partition] : partitions_) {
    // A partition without a leader would delay the lookup of the others.
    if (!partition.position && session_.metadata().leader(key)) requested[key] = partition.assignment;
  }
  if (!requested.empty()) session_.spawn(run_lookup(std::move(requested)));
}

aio::Task<base::Result<>> GroupConsumer::look_up(Requested requested) {
  PartitionSet assigned;
  for (const auto& [key, assignment] : requested) {
    if (!partitions_.at(key).needs_reset) assigned.insert(key);
  }
  CO_TRY_ASSIGN(const Positions committed, co_await fetch_committed_offsets(session_, settings_, assigned));
  for (const auto& [key, position] : committed) {
    Partition* partition = find(requested, key);
    if (partition == nullptr) continue;
    partition->needs_reset = position.offset < 0;
    if (position.offset >= 0) partition->position = position;
  }
  PartitionSet invalid, lost;
  for (const auto& [key, assignment] : requested) {
    if (const Partition* partition = find(requested, key); partition != nullptr && partition->needs_reset)
      (partition->has_lost_position && settings_.continues_at_log_start ? lost : invalid).insert(key);
  }
  Settings from_start = settings_;
  from_start.offset_reset = OffsetReset::kEarliest;
  CO_TRY_ASSIGN(Positions reset, co_await find_reset_offsets(session_, from_start, std::move(lost)));
  CO_TRY_ASSIGN(Positions others, co_await find_reset_offsets(session_, settings_, std::move(invalid)));
  reset.merge(others);
  for (const auto& [key, position] : reset) {
    Partition* partition = find(requested, key);
    if (partition == nullptr || position.offset < 0) continue;
    partition->position = position;
    partition->needs_reset = false;
  }
  co_return base::Result<>();
}

aio::Task<> GroupConsumer::run_lookup(Requested requested) {
  is_looking_up_ = true;
  if (const base::Result<> done = co_await look_up(std::move(requested)); !done)
    session_.report(done.error());
  is_looking_up_ = false;
  next_lookup_ = session_.now() + session_.environment().client.backoff_min;
}

void GroupConsumer::start_fetches() {
  std::map<std::int32_t, Requested> by_node;
  for (auto& [key, partition] : partitions_) {
    const auto leader = session_.metadata().leader(key);
    if (!leader) session_.refresh_metadata();
    if (!leader || !partition.position || partition.is_fetching || session_.now() < partition.not_before)
      continue;
    const std::int32_t node = partition.read_replica.value_or(leader->node);
    if (busy_nodes_.contains(node)) continue;
    partition.is_fetching = true;
    by_node[node][key] = partition.assignment;
  }
  for (auto& [node, requested] : by_node) session_.spawn(fetch(node, std::move(requested)));
}

aio::Task<> GroupConsumer::fetch(std::int32_t node, Requested requested) {
  busy_nodes_.insert(node);
  kafka::FetchRequest request;
  request.max_wait_ms = settings_.fetch_wait_ms;
  request.min_bytes = settings_.fetch_bytes_min;
  request.max_bytes = settings_.fetch_bytes_max;
  request.isolation_level = settings_.is_read_committed ? 1 : 0;
  request.rack_id = settings_.rack.value_or("");
  // The broker fills the response in the order of the request, so the first partition changes each time.
  std::vector<std::pair<PartitionKey, std::int64_t>> order(requested.begin(), requested.end());
  std::ranges::rotate(order, order.begin() + static_cast<std::ptrdiff_t>(fetches_[node]++ % order.size()));
  for (const auto& [key, assignment] : order) {
    auto& one = topic_entry(request.topics, key).partitions.emplace_back();
    one.partition = key.partition;
    one.current_leader_epoch = session_.metadata().leader(key).value_or(TopicMetadata::Leader()).epoch;
    one.fetch_offset = partitions_.at(key).position.value_or(Position()).offset;
    one.partition_max_bytes = settings_.partition_bytes_max;
  }
  auto response =
      co_await session_.call(node, std::move(request), base::milliseconds(settings_.fetch_wait_ms));
  if (response && response->error_code != 0) response = base::fail(broker_error(response->error_code));
  fetched_.push_back({node, std::move(requested), std::move(response)});
}

aio::Task<> GroupConsumer::process(Fetched fetched) {
  busy_nodes_.erase(fetched.node);
  for (const auto& [key, assignment] : fetched.requested) {
    Partition* partition = find(fetched.requested, key);
    if (partition == nullptr) continue;
    partition->is_fetching = false;
    if (!fetched.response)
      handle_fetch_error(key, *partition, kafka::to_wire(kafka::ErrorCode::kNetworkException));
  }
  if (!fetched.response) {
    session_.report(
        fetched.response.error().context(fmt::format("Failed to fetch from broker {}", fetched.node)));
    co_return;
  }
  for (const auto& topic : fetched.response->responses) {
    for (const PartitionData& data : topic.partitions) {
      const PartitionKey key = {topic.topic_id, data.partition_index};
      Partition* partition = find(fetched.requested, key);
      if (partition == nullptr || session_.failure()) continue;
      if (data.error_code != 0) {
        handle_fetch_error(key, *partition, data.error_code);
      } else if (data.preferred_read_replica >= 0) {
        partition->read_replica = data.preferred_read_replica;
      } else {
        co_await write_records(key, *partition, data);
      }
    }
  }
}

void GroupConsumer::handle_fetch_error(const PartitionKey& key, Partition& partition,
                                       std::int16_t error_code) {
  using kafka::ErrorCode;
  const auto code = static_cast<ErrorCode>(error_code);
  // A follower may lag, so only the leader decides that an offset is out of range.
  const bool is_from_follower = std::exchange(partition.read_replica, std::nullopt).has_value();
  if (code == ErrorCode::kOffsetOutOfRange) {
    partition.needs_reset = !is_from_follower;
    if (!partition.needs_reset || !partition.position) return;
    session_.environment().warn(fmt::format("Offset {} of {} is not in the log, so the position is reset.",
                                            partition.position->offset, session_.metadata().describe(key)));
    partition.position.reset();
    partition.has_lost_position = true;
    return;
  }
  partition.not_before = session_.now() + session_.environment().client.backoff_min;
  session_.refresh_metadata();
  const base::Error error =
      broker_error(error_code).context(fmt::format("Failed to fetch {}", session_.metadata().describe(key)));
  // As in Java's consumer, the first is retried and the second is not, although the protocol says otherwise.
  if (code == ErrorCode::kUnknownServerError) return session_.environment().warn(error.what());
  if (code == ErrorCode::kCorruptMessage || error.code() != base::Errc::kUnavailable) session_.fail(error);
}

aio::Task<> GroupConsumer::write_records(const PartitionKey& key, Partition& partition,
                                         const PartitionData& data) {
  const std::optional<std::string> topic = session_.metadata().topic_name(key.topic_id);
  if (!topic || !partition.position || !data.records || data.records->size() == 0) co_return;
  kafka::AbortedTransactions aborted;
  if (settings_.is_read_committed) aborted = view::to_batches(data).aborted;
  const Position from = *partition.position;
  const auto write = [&]() -> base::Result<ReadResult> {
    ReadResult read =
        read_from({*topic, key.partition, data.records->bytes}, from, std::move(aborted), settings_, sink_);
    TRY(sink_.flush());
    return read;
  };
  // Only this loop removes partitions, so the reference stays valid.
  const base::Result<ReadResult> written = co_await aio::run_blocking(session_.environment().reactor, write);
  if (!written) co_return session_.fail(written.error());
  partition.position = written->position;
  if (written->error) session_.fail(*written->error);
}

Positions GroupConsumer::committable_positions() const {
  Positions positions;
  if (!settings_.commits || fencings_ != session_.membership().fencings()) return positions;
  for (const auto& [key, partition] : partitions_) {
    if (partition.position) positions[key] = *partition.position;
  }
  return positions;
}

aio::Task<> GroupConsumer::commit_periodically() {
  Positions positions = committable_positions();
  is_committing_ = true;
  co_await commit_offsets(session_, settings_, std::move(positions));
  is_committing_ = false;
  next_commit_ = session_.now() + std::max<base::Duration>(settings_.commit_interval, base::milliseconds(10));
}

}  // namespace penstock::consumer
