#include "broker/remote/manager/metadata_client.h"

#include <algorithm>
#include <string>

#include <fmt/format.h>

#include "broker/coordinator/runtime/internal_topics.h"
#include "kafka/error_codes.h"
#include "kafka/record_batch_builder.h"

namespace penstock::remote {

namespace {

constexpr std::int32_t kRequestTimeoutMs = 5'000;
// A partition whose leader changes is read again after this time at the latest.
constexpr std::int32_t kFetchWaitMs = 500;
// One response is decoded in one turn of the reactor.
constexpr std::int32_t kFetchBytesMax = 256 << 10;
// Trimming frees disk space only in whole segments.
constexpr std::int32_t kMetadataSegmentBytes = 16 << 20;

std::unexpected<base::Error> partition_not_listed() {
  return base::fail(base::Errc::kUnavailable, "the response does not list the partition");
}

base::Result<kafka::NodeId> require_leader(const metadata::Topic& topic, std::int32_t index) {
  const kafka::NodeId leader = leader_of(topic, index);
  if (leader == kafka::kNoNode) return base::fail(base::Errc::kUnavailable, "the partition has no leader");
  return leader;
}

}  // namespace

kafka::NodeId leader_of(const metadata::Topic& topic, std::int32_t index) {
  const metadata::Partition* partition = topic.partition(kafka::PartitionId(index));
  return partition == nullptr ? kafka::kNoNode : kafka::NodeId(partition->leader);
}

base::Result<> check_kafka_error(std::int16_t error_code) {
  if (error_code == 0) return {};
  return base::fail(base::Errc::kUnavailable,
                    std::string(kafka::error_name(static_cast<kafka::ErrorCode>(error_code))));
}

aio::Task<base::Result<>> MetadataClient::create_topic(const TieredStorageConfig& config) {
  const std::int16_t min_isr = std::min(config.metadata_min_isr(), config.metadata_replicas());
  kafka::CreateTopicsRequest request;
  request.timeout_ms = kRequestTimeoutMs;
  request.topics.push_back(
      {.name = std::string(coordinator::kRemoteMetadataTopic),
       .num_partitions = config.metadata_partitions(),
       .replication_factor = config.metadata_replicas(),
       .configs = {{.name = "cleanup.policy", .value = "delete"},
                   {.name = "min.insync.replicas", .value = std::to_string(min_isr)},
                   {.name = "retention.bytes", .value = "-1"},
                   {.name = "retention.ms", .value = "-1"},
                   {.name = "segment.bytes", .value = std::to_string(kMetadataSegmentBytes)},
                   {.name = "unclean.leader.election.enable", .value = "false"}}});
  const kafka::CreateTopicsResponse response = co_await controller_.ask(reactor_, std::move(request));
  if (response.topics.empty())
    co_return base::fail(base::Errc::kUnavailable, "the controller did not respond");
  const auto& result = response.topics.front();
  const base::Result<> created = check_kafka_error(result.error_code);
  if (created || result.error_code == kafka::to_wire(kafka::ErrorCode::kTopicAlreadyExists))
    co_return base::Result<>{};
  co_return base::fail(created.error().code(),
                       fmt::format("{}: {}", created.error().what(), result.error_message.value_or("")));
}

aio::Task<base::Result<kafka::Offset>> MetadataClient::append(Topic topic, std::int32_t index,
                                                              base::Bytes value) {
  CO_TRY_ASSIGN(const kafka::NodeId leader, require_leader(*topic, index));
  kafka::RecordBatchBuilder builder({});
  builder.append(reactor_.wall_ms(), std::nullopt, value);
  CO_TRY_ASSIGN(base::Bytes batch, builder.build());
  kafka::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = kRequestTimeoutMs;
  auto& data = request.topic_data.emplace_back();
  data.name = topic->name;
  data.topic_id = topic->id;
  auto& partition = data.partition_data.emplace_back();
  partition.index = index;
  partition.records = kafka::RecordsRef::shared(std::move(batch));
  CO_TRY_ASSIGN(const auto response, co_await links_.produce(leader, std::move(request)));
  if (response.responses.empty() || response.responses.front().partition_responses.empty())
    co_return partition_not_listed();
  const auto& row = response.responses.front().partition_responses.front();
  CO_TRY(check_kafka_error(row.error_code));
  co_return kafka::Offset(row.base_offset) + 1;
}

aio::Task<base::Result<kafka::Offset>> MetadataClient::list_offset(Topic topic, std::int32_t index,
                                                                   std::int64_t timestamp) {
  CO_TRY_ASSIGN(const kafka::NodeId leader, require_leader(*topic, index));
  kafka::ListOffsetsRequest request;
  request.replica_id = -1;
  request.timeout_ms = kRequestTimeoutMs;
  request.topics.emplace_back().name = topic->name;
  auto& partition = request.topics.front().partitions.emplace_back();
  partition.partition_index = index;
  partition.timestamp = timestamp;
  CO_TRY_ASSIGN(const auto response, co_await links_.list_offsets(leader, std::move(request)));
  if (response.topics.empty() || response.topics.front().partitions.empty()) co_return partition_not_listed();
  const auto& row = response.topics.front().partitions.front();
  CO_TRY(check_kafka_error(row.error_code));
  if (row.offset < 0) co_return partition_not_listed();
  co_return kafka::Offset(row.offset);
}

aio::Task<base::Result<kafka::FetchResponse>> MetadataClient::fetch(
    Topic topic, kafka::NodeId leader, std::map<std::int32_t, kafka::Offset> offsets, bool may_wait) {
  kafka::FetchRequest request;
  request.max_wait_ms = may_wait ? kFetchWaitMs : 0;
  request.min_bytes = 1;
  request.max_bytes = kFetchBytesMax;
  auto& data = request.topics.emplace_back();
  data.topic = topic->name;
  data.topic_id = topic->id;
  for (const auto& [index, offset] : offsets) {
    auto& partition = data.partitions.emplace_back();
    partition.partition = index;
    partition.fetch_offset = offset.value();
    partition.partition_max_bytes = kFetchBytesMax;
  }
  // The first partition may fill the response, so each gets its turn to be first.
  std::ranges::rotate(data.partitions,
                      data.partitions.begin() + static_cast<std::ptrdiff_t>(fetches_++ % offsets.size()));
  CO_TRY_ASSIGN(kafka::FetchResponse response, co_await links_.fetch(leader, std::move(request)));
  CO_TRY(check_kafka_error(response.error_code));
  if (response.responses.size() != 1) co_return partition_not_listed();
  co_return response;
}

}  // namespace penstock::remote
