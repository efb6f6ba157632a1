// Offset lookups with librdkafka, for consumers that must know where they start.
//
// Threads: the consumer's thread. Each function blocks until the brokers respond or its timeout expires.
// Errors:  kUnavailable, naming the lookup that failed.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "cli/client/rdkafka_handle.h"

namespace penstock::cli {

inline constexpr int kOffsetLookupTimeoutMs = 10'000;

// Converts a librdkafka error code into an error whose message begins with `what`.
base::Result<> check_rdkafka(rd_kafka_resp_err_t error, std::string_view what);
// Converts the result of an incremental assignment, and frees it.
base::Result<> check_assignment(rd_kafka_error_t* error);

std::span<rd_kafka_topic_partition_t> elements_of(rd_kafka_topic_partition_list_t& list);

// Returns whether each partition of the topic has a leader, by partition number.
// ERRORS: also kPermissionDenied.
base::Result<std::vector<bool>> find_online_partitions(rd_kafka_t* consumer, const std::string& topic);

// Returns a copy of `partitions` with the group's committed offsets. A missing offset is negative.
base::Result<KafkaPartitions> find_committed_offsets(rd_kafka_t* consumer,
                                                     const rd_kafka_topic_partition_list_t& partitions);

// Sets each offset to the result of ListOffsets for `timestamp`, which may be RD_KAFKA_OFFSET_BEGINNING or
// RD_KAFKA_OFFSET_END. The end is the high watermark, or the last stable offset under read_committed.
base::Result<> find_offsets_at(rd_kafka_t* consumer, std::int64_t timestamp,
                               rd_kafka_topic_partition_list_t& partitions, int timeout_ms);

// Sets each offset to that of the first record of the last `duration_ms`, or to the end of the partition.
base::Result<> find_recent_offsets(rd_kafka_t* consumer, std::int64_t duration_ms,
                                   rd_kafka_topic_partition_list_t& partitions);

}  // namespace penstock::cli
