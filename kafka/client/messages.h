// Builds the requests that describe a cluster, and converts their responses to typed values.
//
// Most callers use cluster.h, configs.h and partition_reader.h, which also send the requests. These functions
// are for a caller that has its own connections, such as the doctor and the broker's background jobs.
//
// Threads: pure functions.
#pragma once

#include <span>

#include "kafka/client/cluster.h"
#include "kafka/client/configs.h"
#include "kafka/client/partition_reader.h"
#include "kafka/messages/describe_configs_request.h"
#include "kafka/messages/describe_configs_response.h"
#include "kafka/messages/describe_log_dirs_request.h"
#include "kafka/messages/describe_log_dirs_response.h"
#include "kafka/messages/describe_quorum_request.h"
#include "kafka/messages/describe_quorum_response.h"
#include "kafka/messages/fetch_request.h"
#include "kafka/messages/fetch_response.h"
#include "kafka/messages/list_offsets_request.h"
#include "kafka/messages/list_offsets_response.h"
#include "kafka/messages/metadata_request.h"
#include "kafka/messages/metadata_response.h"

namespace penstock::view {

kafka::MetadataRequest metadata_request(const TopicQuery& query);
Cluster to_cluster(kafka::MetadataResponse response);

kafka::DescribeConfigsRequest configs_request(const ConfigQuery& query);
// Returns one result for each of the query's names, in their order. A missing result is an error.
std::vector<Configs> to_configs(const ConfigQuery& query,
                                base::Result<kafka::DescribeConfigsResponse> response);

// It is a consumer's request, so no result is beyond the high watermark.
kafka::ListOffsetsRequest offsets_request(std::span<const TopicPartition> partitions, std::int64_t timestamp,
                                          bool is_committed = false);
// Returns a result for each partition of the request.
ListedOffsets to_offsets(std::span<const TopicPartition> partitions,
                         const kafka::ListOffsetsResponse& response);

// Without a list, it asks for all partitions.
kafka::DescribeLogDirsRequest log_dirs_request(const std::optional<std::vector<TopicPartition>>& partitions);
// ERRORS: those of response_error().
base::Result<std::vector<LogDir>> to_log_dirs(const kafka::DescribeLogDirsResponse& response);

kafka::DescribeQuorumRequest quorum_request();
// ERRORS: those of response_error() and missing_result().
base::Result<Quorum> to_quorum(const kafka::DescribeQuorumResponse& response);

struct FetchQuery {
  TopicPartition where;
  base::Uuid topic_id{};  // Only the versions that name their topics work without it.
  std::int32_t leader_epoch = -1;
  std::int64_t offset = 0;
  std::int32_t bytes_max = 0;
  std::int32_t wait_ms = 0;
  bool is_committed = false;
};
kafka::FetchRequest fetch_request(const FetchQuery& query);
kafka::FetchedBatches to_batches(kafka::FetchResponse response);
kafka::FetchedBatches to_batches(kafka::FetchResponse::PartitionData partition);

}  // namespace penstock::view
