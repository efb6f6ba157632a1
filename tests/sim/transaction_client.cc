#include "tests/sim/transaction_client.h"

#include <algorithm>
#include <utility>

#include "base/aio/gate.h"
#include "kafka/error_codes.h"
#include "kafka/messages/add_offsets_to_txn_request.h"
#include "kafka/messages/add_offsets_to_txn_response.h"
#include "kafka/messages/add_partitions_to_txn_request.h"
#include "kafka/messages/add_partitions_to_txn_response.h"
#include "kafka/messages/find_coordinator_request.h"
#include "kafka/messages/find_coordinator_response.h"
#include "kafka/messages/init_producer_id_request.h"
#include "kafka/messages/init_producer_id_response.h"
#include "kafka/messages/offset_fetch_request.h"
#include "kafka/messages/offset_fetch_response.h"
#include "kafka/messages/produce_request.h"
#include "kafka/messages/produce_response.h"
#include "kafka/messages/txn_offset_commit_request.h"
#include "kafka/messages/txn_offset_commit_response.h"
#include "kafka/record_batch_builder.h"

namespace penstock::sim {

using kafka::ErrorCode;

namespace {

constexpr int kTriesMax = 10;
constexpr auto kPauseMax = base::milliseconds(100);

// The last versions whose requests are those of version 1 of transactions.
constexpr std::int16_t kOldProduce = 11;
constexpr std::int16_t kOldTxnOffsetCommit = 4;
constexpr std::int16_t kOldEndTxn = 4;
// Later ones are for brokers.
constexpr std::int16_t kLastAddPartitions = 3;

ErrorCode error_of(const kafka::InitProducerIdResponse& response) {
  return static_cast<ErrorCode>(response.error_code);
}

ErrorCode error_of(const kafka::EndTxnResponse& response) {
  return static_cast<ErrorCode>(response.error_code);
}

ErrorCode error_of(const kafka::AddOffsetsToTxnResponse& response) {
  return static_cast<ErrorCode>(response.error_code);
}

ErrorCode error_of(const kafka::AddPartitionsToTxnResponse& response) {
  for (const auto& topic : response.results_by_topic_v3_and_below) {
    for (const auto& partition : topic.results_by_partition) {
      if (partition.partition_error_code != 0) return static_cast<ErrorCode>(partition.partition_error_code);
    }
  }
  return ErrorCode::kNone;
}

ErrorCode error_of(const kafka::TxnOffsetCommitResponse& response) {
  for (const auto& topic : response.topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.error_code != 0) return static_cast<ErrorCode>(partition.error_code);
    }
  }
  return ErrorCode::kNone;
}

ErrorCode error_of(const kafka::OffsetFetchResponse& response) {
  if (response.groups.size() != 1) return ErrorCode::kUnknownServerError;
  const auto& group = response.groups[0];
  if (group.error_code != 0) return static_cast<ErrorCode>(group.error_code);
  if (group.topics.size() != 1 || group.topics[0].partitions.size() != 1)
    return ErrorCode::kUnknownServerError;
  return static_cast<ErrorCode>(group.topics[0].partitions[0].error_code);
}

}  // namespace

template <typename Request>
aio::Task<std::optional<typename Request::Response>> TransactionClient::ask(Coordinator& who, Request request,
                                                                            std::int16_t highest) {
  for (int tries = 0; tries < kTriesMax; ++tries) {
    if (who.node > 0) {
      auto answer = co_await client_.call(who.node, request, highest);
      if (answer) {
        const ErrorCode error = error_of(*answer);
        if (error == ErrorCode::kNone) co_return std::move(*answer);
        if (!kafka::is_retriable(error)) co_return std::nullopt;
      } else {
        is_doubtful_ = true;
      }
    }
    co_await find(who);
    co_await client_.pause(kPauseMax);
  }
  co_return std::nullopt;
}

aio::Task<> TransactionClient::find(Coordinator& who) {
  kafka::FindCoordinatorRequest request;
  request.key_type = who.key_type;
  request.coordinator_keys = {who.key};
  const auto answer = co_await client_.call(client_.any_broker(), std::move(request));
  if (answer && answer->coordinators.size() == 1 && answer->coordinators[0].error_code == 0)
    who.node = answer->coordinators[0].node_id;
}

aio::Task<bool> TransactionClient::begin() {
  may_go_on_ = false;
  kafka::InitProducerIdRequest request;
  request.transactional_id = options_.transactional_id;
  request.transaction_timeout_ms = options_.timeout_ms;
  const auto answer = co_await ask(transactions_, std::move(request));
  if (!answer) co_return false;
  producer_id_ = answer->producer_id;
  producer_epoch_ = answer->producer_epoch;
  sequences_.clear();
  is_doubtful_ = false;
  may_go_on_ = true;
  co_return true;
}

aio::Task<std::optional<std::int64_t>> TransactionClient::position(ConsumedPartition of) {
  group_.key = of.group;
  kafka::OffsetFetchRequest request;
  request.require_stable = true;
  auto& group = request.groups.emplace_back();
  group.group_id = of.group;
  auto& topic = group.topics->emplace_back();
  topic.name = of.topic;
  topic.topic_id = of.topic_id;
  topic.partition_indexes = {of.partition};
  const auto answer = co_await ask(group_, std::move(request));
  if (!answer) co_return std::nullopt;
  const std::int64_t committed = answer->groups[0].topics[0].partitions[0].committed_offset;
  co_return std::max(committed, std::int64_t{0});
}

aio::Task<bool> TransactionClient::announce(std::vector<int> partitions) {
  is_doubtful_ = false;
  if (!options_.is_old) co_return true;
  kafka::AddPartitionsToTxnRequest request;
  request.v3_and_below_transactional_id = options_.transactional_id;
  request.v3_and_below_producer_id = producer_id_;
  request.v3_and_below_producer_epoch = producer_epoch_;
  auto& topic = request.v3_and_below_topics.emplace_back();
  topic.name = options_.topic;
  topic.partitions.assign(partitions.begin(), partitions.end());
  const auto answer = co_await ask(transactions_, std::move(request), kLastAddPartitions);
  co_return answer.has_value();
}

kafka::RecordsRef TransactionClient::make_batch(int partition, const std::vector<Value>& values) {
  std::int32_t& sequence = sequences_[partition];
  kafka::RecordBatchBuilder builder({.producer_id = kafka::ProducerId(producer_id_),
                                     .producer_epoch = kafka::ProducerEpoch(producer_epoch_),
                                     .base_sequence = sequence,
                                     .is_transactional = true});
  for (const Value value : values) {
    std::uint8_t bytes[kValueBytes];
    base::store_be(bytes, value);
    // Each has a key of its own, so that compaction keeps it.
    builder.append(client_.reactor().wall_ms() + clock_ahead_ms_, base::ByteSpan(bytes),
                   base::ByteSpan(bytes));
  }
  sequence += static_cast<std::int32_t>(values.size());
  return kafka::RecordsRef::shared(*builder.build());
}

aio::Task<bool> TransactionClient::write(int partition, std::vector<Value> values) {
  const kafka::RecordsRef batch = make_batch(partition, values);
  const std::int16_t highest = options_.is_old ? kOldProduce : kafka::ProduceRequest::kHighestVersion;
  for (int tries = 0; tries < kTriesMax; ++tries) {
    if (const int leader = client_.leader_of(partition); leader > 0) {
      kafka::ProduceRequest request;
      request.transactional_id = options_.transactional_id;
      request.acks = -1;
      request.timeout_ms = 1000;
      auto& topic = request.topic_data.emplace_back();
      topic.name = options_.topic;
      topic.topic_id = client_.topic_id();
      topic.partition_data.push_back({.index = partition, .records = batch});
      const auto answer = co_await client_.call(leader, std::move(request), highest);
      if (!answer) {
        is_doubtful_ = true;
        // Whoever gives up here leaves a batch behind that may arrive after the end.
        if (client_.random().below(2) == 0) break;
      } else if (answer->responses.size() == 1 && answer->responses[0].partition_responses.size() == 1) {
        const auto error = static_cast<ErrorCode>(answer->responses[0].partition_responses[0].error_code);
        if (error == ErrorCode::kNone) co_return true;
        if (!kafka::is_retriable(error)) break;
      }
    }
    co_await client_.refresh(options_.topic);
    co_await client_.pause(kPauseMax);
  }
  is_doubtful_ = true;
  co_return false;
}

aio::Task<bool> TransactionClient::commit_position(ConsumedPartition of, std::int64_t offset) {
  if (options_.is_old) {
    kafka::AddOffsetsToTxnRequest added;
    added.transactional_id = options_.transactional_id;
    added.producer_id = producer_id_;
    added.producer_epoch = producer_epoch_;
    added.group_id = of.group;
    const auto answer = co_await ask(transactions_, std::move(added));
    if (!answer) co_return false;
  }
  kafka::TxnOffsetCommitRequest request;
  request.transactional_id = options_.transactional_id;
  request.group_id = of.group;
  request.producer_id = producer_id_;
  request.producer_epoch = producer_epoch_;
  auto& topic = request.topics.emplace_back();
  topic.name = of.topic;
  topic.topic_id = of.topic_id;
  topic.partitions.push_back({.partition_index = of.partition, .committed_offset = offset});
  const std::int16_t highest =
      options_.is_old ? kOldTxnOffsetCommit : kafka::TxnOffsetCommitRequest::kHighestVersion;
  const auto answer = co_await ask(group_, std::move(request), highest);
  co_return answer.has_value();
}

kafka::EndTxnRequest TransactionClient::end_request(bool is_commit) const {
  kafka::EndTxnRequest request;
  request.transactional_id = options_.transactional_id;
  request.producer_id = producer_id_;
  request.producer_epoch = producer_epoch_;
  request.committed = is_commit;
  return request;
}

aio::Task<bool> TransactionClient::end(bool is_commit) {
  may_go_on_ = false;
  const std::int16_t highest = options_.is_old ? kOldEndTxn : kafka::EndTxnRequest::kHighestVersion;
  const auto answer = co_await ask(transactions_, end_request(is_commit), highest);
  if (!answer) co_return false;
  if (options_.is_old) {
    // A request whose answer was lost may still arrive, and would count for the next transaction of the same
    // epoch (KAFKA-17754); and a batch that is not there leaves a gap. This process takes another epoch.
    may_go_on_ = !is_doubtful_;
    co_return true;
  }
  producer_id_ = answer->producer_id;
  producer_epoch_ = answer->producer_epoch;
  sequences_.clear();
  may_go_on_ = true;
  co_return true;
}

aio::Task<> TransactionClient::deliver(kafka::EndTxnRequest late) {
  const std::int16_t highest = options_.is_old ? kOldEndTxn : kafka::EndTxnRequest::kHighestVersion;
  if (transactions_.node > 0) (void)co_await client_.call(transactions_.node, std::move(late), highest);
}

}  // namespace penstock::sim
