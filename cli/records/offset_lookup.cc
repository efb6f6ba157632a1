#include "cli/records/offset_lookup.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/clock.h"

namespace penstock::cli {

using base::Errc;
using base::fail;
using base::Result;

Result<> check_rdkafka(rd_kafka_resp_err_t error, std::string_view what) {
  if (error == RD_KAFKA_RESP_ERR_NO_ERROR) return {};
  return fail(Errc::kUnavailable, fmt::format("{}: {}", what, rd_kafka_err2str(error)));
}

Result<> check_assignment(rd_kafka_error_t* error) {
  if (error == nullptr) return {};
  const std::string text =
      fmt::format("Failed to update the partition assignment: {}", rd_kafka_error_string(error));
  rd_kafka_error_destroy(error);
  return fail(Errc::kUnavailable, text);
}

std::span<rd_kafka_topic_partition_t> elements_of(rd_kafka_topic_partition_list_t& list) {
  return {list.elems, static_cast<std::size_t>(list.cnt)};
}

Result<std::vector<bool>> find_online_partitions(rd_kafka_t* consumer, const std::string& topic) {
  constexpr int kMetadataTimeoutMs = 2000;
  const std::unique_ptr<rd_kafka_topic_t, RdKafkaFree<rd_kafka_topic_t, rd_kafka_topic_destroy>> handle(
      rd_kafka_topic_new(consumer, topic.c_str(), nullptr));
  const rd_kafka_metadata_t* metadata = nullptr;
  const std::string failure = "Failed to fetch metadata for topic " + topic;
  TRY(check_rdkafka(rd_kafka_metadata(consumer, 0, handle.get(), &metadata, kMetadataTimeoutMs), failure));
  const std::unique_ptr<const rd_kafka_metadata_t, void (*)(const rd_kafka_metadata_t*)> owned(
      metadata, rd_kafka_metadata_destroy);
  if (metadata->topic_cnt != 1) return fail(Errc::kUnavailable, failure + ": the response has no result");
  const rd_kafka_metadata_topic_t& found = metadata->topics[0];
  if (found.err != RD_KAFKA_RESP_ERR_NO_ERROR) {
    const bool is_denied = found.err == RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED;
    return fail(is_denied ? Errc::kPermissionDenied : Errc::kUnavailable,
                fmt::format("topic {}: {}", topic, rd_kafka_err2str(found.err)));
  }
  std::vector<bool> online(static_cast<std::size_t>(found.partition_cnt));
  for (const rd_kafka_metadata_partition_t& partition : std::span(found.partitions, online.size())) {
    const auto index = static_cast<std::size_t>(partition.id);
    if (index < online.size()) online[index] = partition.leader >= 0;
  }
  return online;
}

Result<KafkaPartitions> find_committed_offsets(rd_kafka_t* consumer,
                                               const rd_kafka_topic_partition_list_t& partitions) {
  constexpr std::string_view kFailure = "Failed to fetch committed offsets";
  KafkaPartitions committed(rd_kafka_topic_partition_list_copy(&partitions));
  TRY(check_rdkafka(rd_kafka_committed(consumer, committed.get(), kOffsetLookupTimeoutMs), kFailure));
  for (const rd_kafka_topic_partition_t& one : elements_of(*committed)) TRY(check_rdkafka(one.err, kFailure));
  return committed;
}

Result<> find_offsets_at(rd_kafka_t* consumer, std::int64_t timestamp,
                         rd_kafka_topic_partition_list_t& partitions, int timeout_ms) {
  constexpr std::string_view kFailure = "Failed to look up the offsets to start at";
  if (partitions.cnt == 0) return {};
  for (rd_kafka_topic_partition_t& one : elements_of(partitions)) one.offset = timestamp;
  TRY(check_rdkafka(rd_kafka_offsets_for_times(consumer, &partitions, timeout_ms), kFailure));
  for (const rd_kafka_topic_partition_t& one : elements_of(partitions)) TRY(check_rdkafka(one.err, kFailure));
  return {};
}

Result<> find_recent_offsets(rd_kafka_t* consumer, std::int64_t duration_ms,
                             rd_kafka_topic_partition_list_t& partitions) {
  // The ends are read first, so that a record that arrives between the two lookups is not skipped.
  const KafkaPartitions ends(rd_kafka_topic_partition_list_copy(&partitions));
  TRY(find_offsets_at(consumer, RD_KAFKA_OFFSET_END, *ends, kOffsetLookupTimeoutMs));
  const std::int64_t since_ms = std::max<std::int64_t>(base::SystemClock().wall_ms() - duration_ms, 0);
  TRY(find_offsets_at(consumer, since_ms, partitions, kOffsetLookupTimeoutMs));
  for (rd_kafka_topic_partition_t& one : elements_of(partitions)) {
    if (one.offset < 0)
      one.offset = rd_kafka_topic_partition_list_find(ends.get(), one.topic, one.partition)->offset;
  }
  return {};
}

}  // namespace penstock::cli
