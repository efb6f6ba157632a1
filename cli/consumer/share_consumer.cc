#include "cli/consumer/share_consumer.h"

#include <utility>

#include <fmt/format.h>

#include "cli/consumer/broker_error.h"
#include "kafka/messages/share_acknowledge_request.h"
#include "kafka/messages/share_acknowledge_response.h"
#include "kafka/messages/share_fetch_request.h"

namespace penstock::consumer {

aio::Task<base::Result<>> ShareConsumer::run() {
  session_.start();
  while (!sink_.is_finished() && !session_.failure()) {
    start_requests();
    bool is_idle = true;
    for (auto& [node, share] : shares_) {
      if (!share.response) continue;
      is_idle = false;
      co_await process(share);
      // The output may block on the next broker's records until these locks have expired.
      if (!share.acknowledgements.empty()) session_.spawn(acknowledge(node, false));
    }
    if (is_idle) co_await session_.wait();
  }
  co_await close_share_sessions();
  co_await session_.stop();
  if (session_.failure()) co_return base::fail(*session_.failure());
  co_return base::Result<>();
}

void ShareConsumer::start_requests() {
  std::map<std::int32_t, PartitionSet> by_node;
  for (const PartitionKey& key : session_.membership().assigned()) {
    if (const auto leader = session_.metadata().leader(key)) {
      by_node[leader->node].insert(key);
      shares_.try_emplace(leader->node);
    } else {
      session_.refresh_metadata();
    }
  }
  for (auto& [node, share] : shares_) {
    if (share.is_busy() || share.response || session_.now() < share.not_before) continue;
    if (by_node.contains(node)) {
      session_.spawn(fetch(node, std::move(by_node[node])));
    } else if (share.epoch != 0) {
      session_.spawn(acknowledge(node, true));
    }
  }
}

void ShareConsumer::back_off(ShareSession& share) {
  share.not_before = session_.now() + session_.environment().client.backoff_min;
  session_.refresh_metadata();
}

aio::Task<> ShareConsumer::fetch(std::int32_t node, PartitionSet partitions) {
  ShareSession& share = shares_.at(node);
  kafka::ShareFetchRequest request;
  request.group_id = settings_.group;
  request.member_id = session_.membership().id();
  request.share_session_epoch = share.epoch;
  request.max_wait_ms = settings_.fetch_wait_ms;
  request.min_bytes = settings_.fetch_bytes_min;
  request.max_bytes = settings_.fetch_bytes_max;
  request.max_records = request.batch_size = settings_.records_max;
  request.share_acquire_mode = settings_.is_record_limit ? 1 : 0;
  for (const PartitionKey& key : partitions)
    topic_entry(request.topics, key).partitions.emplace_back().partition_index = key.partition;
  for (const PartitionKey& key : share.partitions) {
    if (!partitions.contains(key))
      topic_entry(request.forgotten_topics_data, key).partitions.push_back(key.partition);
  }
  share.is_fetching = true;
  auto response =
      co_await session_.call(node, std::move(request), base::milliseconds(settings_.fetch_wait_ms));
  share.is_fetching = false;
  if (response && response->error_code != 0)
    response = base::fail(broker_error(response->error_code, response->error_message));
  if (!response) {
    share.reset();
    back_off(share);
    co_return session_.report(response.error().context(fmt::format("Failed to fetch from broker {}", node)));
  }
  share.advance();
  share.partitions = std::move(partitions);
  share.response = std::move(*response);
}

aio::Task<> ShareConsumer::acknowledge(std::int32_t node, bool closes) {
  constexpr std::int32_t kCloseEpoch = -1;
  ShareSession& share = shares_.at(node);
  const auto acknowledgements = std::exchange(share.acknowledgements, {});
  kafka::ShareAcknowledgeRequest request;
  request.group_id = settings_.group;
  request.member_id = session_.membership().id();
  request.share_session_epoch = closes ? kCloseEpoch : share.epoch;
  for (const auto& [key, ranges] : acknowledgements) {
    auto& partition = topic_entry(request.topics, key).partitions.emplace_back();
    partition.partition_index = key.partition;
    for (const Acknowledgement& one : ranges)
      partition.acknowledgement_batches.push_back(
          {one.first_offset, one.last_offset, {std::to_underlying(one.type)}});
  }
  share.is_acknowledging = true;
  auto response = co_await session_.call(node, std::move(request));
  share.is_acknowledging = false;
  if (response && response->error_code != 0)
    response = base::fail(broker_error(response->error_code, response->error_message));
  share.advance();
  if (closes || !response) share.reset();
  const auto warn = [&](const PartitionKey& key, const base::Error& error) {
    if (!acknowledgements.contains(key)) return;
    session_.environment().warn(
        fmt::format("Failed to acknowledge records of {}, which may be delivered again: {}",
                    session_.metadata().describe(key), error.what()));
  };
  if (!response) {
    for (const auto& [key, ranges] : acknowledgements) warn(key, response.error());
    co_return;
  }
  for (const auto& topic : response->responses) {
    for (const auto& one : topic.partitions) {
      if (one.error_code != 0)
        warn({topic.topic_id, one.partition_index}, broker_error(one.error_code, one.error_message));
    }
  }
}

aio::Task<> ShareConsumer::process(ShareSession& share) {
  const kafka::ShareFetchResponse response =
      std::exchange(share.response, std::nullopt).value_or(kafka::ShareFetchResponse());
  for (const auto& topic : response.responses) {
    for (const PartitionData& data : topic.partitions) {
      const PartitionKey key = {topic.topic_id, data.partition_index};
      if (session_.failure()) co_return;
      if (data.error_code == 0) {
        co_await write_records(share, key, data);
        continue;
      }
      back_off(share);
      const base::Error error =
          broker_error(data.error_code, data.error_message)
              .context(fmt::format("Failed to fetch {}", session_.metadata().describe(key)));
      // The other errors concern the state of the share partition, which the broker loads again.
      if (error.code() == base::Errc::kPermissionDenied) {
        session_.fail(error);
      } else if (error.code() != base::Errc::kUnavailable) {
        session_.environment().warn(error.what());
      }
    }
  }
}

aio::Task<> ShareConsumer::write_records(ShareSession& share, const PartitionKey& key,
                                         const PartitionData& data) {
  if (!data.records || data.acquired_records.empty()) co_return;
  std::vector<AcquiredRange> acquired;
  acquired.reserve(data.acquired_records.size());
  for (const auto& one : data.acquired_records)
    acquired.push_back({one.first_offset, one.last_offset, one.delivery_count});
  const auto write = [&]() -> base::Result<ShareReadResult> {
    ShareReadResult read = read_acquired({settings_.topic, key.partition, data.records->bytes},
                                         std::move(acquired), settings_, sink_);
    TRY(sink_.flush());
    return read;
  };
  base::Result<ShareReadResult> written = co_await aio::run_blocking(session_.environment().reactor, write);
  if (!written) co_return session_.fail(written.error());
  for (const base::Error& cause : written->rejected) session_.environment().warn(cause.what());
  if (!written->acknowledgements.empty()) share.acknowledgements[key] = std::move(written->acknowledgements);
  if (written->error) session_.fail(*written->error);
}

// A fetch in flight may still acquire records, so its session is closed after the response. If that takes too
// long, closing the connection releases them.
aio::Task<> ShareConsumer::close_share_sessions() {
  const base::MonoTime deadline = session_.now() + GroupSession::kCloseTimeout;
  while (session_.now() < deadline) {
    bool is_closed = true;
    for (auto& [node, share] : shares_) {
      if (!share.is_busy() && share.epoch != 0) session_.spawn(acknowledge(node, true));
      is_closed = is_closed && !share.is_busy();
    }
    if (is_closed) co_return;
    co_await session_.wait();
  }
}

}  // namespace penstock::consumer
