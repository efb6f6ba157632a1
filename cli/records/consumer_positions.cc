#include "cli/records/consumer_positions.h"

#include <map>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "cli/client/kafka_tool.h"
#include "cli/records/offset_lookup.h"

namespace penstock::cli {

using base::Result;

namespace {

void report_consumer_failure(const Result<>& done) {
  if (!done) report_client_error(done.error().what());
}

bool is_cooperative_consumer(rd_kafka_t* consumer) {
  const char* protocol = rd_kafka_rebalance_protocol(consumer);
  return protocol != nullptr && std::string_view(protocol) == "COOPERATIVE";
}

void report_failed_commits(rd_kafka_t*, rd_kafka_resp_err_t error, rd_kafka_topic_partition_list_t* offsets,
                           void*) {
  if (error == RD_KAFKA_RESP_ERR__NO_OFFSET || offsets == nullptr) return;
  for (const rd_kafka_topic_partition_t& one : elements_of(*offsets)) {
    if (one.offset < 0) continue;
    report_consumer_failure(
        check_rdkafka(one.err != RD_KAFKA_RESP_ERR_NO_ERROR ? one.err : error,
                      fmt::format("Failed to commit the offset of {}-{}", one.topic, one.partition)));
  }
}

// Returns a recent offset for each partition whose committed offset is missing or outside the log.
Result<KafkaPartitions> recent_start_offsets(rd_kafka_t* consumer, std::int64_t duration_ms,
                                             rd_kafka_topic_partition_list_t& committed) {
  KafkaPartitions invalid(rd_kafka_topic_partition_list_new(committed.cnt));
  for (const rd_kafka_topic_partition_t& one : elements_of(committed)) {
    std::int64_t start = 0;
    std::int64_t end = 0;
    if (one.offset >= 0) {
      TRY(check_rdkafka(rd_kafka_query_watermark_offsets(consumer, one.topic, one.partition, &start, &end,
                                                         kOffsetLookupTimeoutMs),
                        "Failed to list offsets"));
    }
    if (one.offset < start || one.offset > end)
      rd_kafka_topic_partition_list_add(invalid.get(), one.topic, one.partition);
  }
  TRY(find_recent_offsets(consumer, duration_ms, *invalid));
  return invalid;
}

// Returns the offset at `timestamp` for each partition without a committed offset. A partition without a
// leader would fail the lookup of all, so it is left out, and librdkafka resets it when it has a leader.
Result<KafkaPartitions> missing_start_offsets(rd_kafka_t* consumer, std::int64_t timestamp,
                                              rd_kafka_topic_partition_list_t& committed) {
  // No partition is fetched meanwhile, so an unreachable leader must not hold up the others for long.
  constexpr int kStartLookupTimeoutMs = 3000;
  KafkaPartitions missing(rd_kafka_topic_partition_list_new(committed.cnt));
  std::map<std::string, std::vector<bool>> online_by_topic;
  for (const rd_kafka_topic_partition_t& one : elements_of(committed)) {
    if (one.offset >= 0) continue;
    std::vector<bool>& online = online_by_topic[one.topic];
    if (online.empty()) {
      TRY_ASSIGN(online, find_online_partitions(consumer, one.topic));
    }
    const auto index = static_cast<std::size_t>(one.partition);
    if (index < online.size() && online[index])
      rd_kafka_topic_partition_list_add(missing.get(), one.topic, one.partition);
  }
  TRY(find_offsets_at(consumer, timestamp, *missing, kStartLookupTimeoutMs));
  return missing;
}

}  // namespace

ConsumerPositions::ConsumerPositions(const ConsumeRequest& request)
    : request_(request),
      commits_(request.group &&
               property_or(request.consumer_properties, "enable.auto.commit", "true") == "true") {}

Result<> ConsumerPositions::configure(RdKafkaConfig& config) {
  TRY(config.set("enable.auto.commit", commits_ ? "true" : "false"));
  TRY(config.set("enable.auto.offset.store", "false"));
  TRY(config.set("enable.partition.eof", commits_ ? "true" : "false"));
  // set_start_offsets() starts a new group at the end, so this applies to an offset that has been deleted.
  if (commits_ && !is_kafka_tool_mode() && !request_.consumer_properties.contains("auto.offset.reset"))
    TRY(config.set("auto.offset.reset", "earliest"));
  rd_kafka_conf_set_opaque(config.raw(), this);
  rd_kafka_conf_set_offset_commit_cb(config.raw(), report_failed_commits);
  // Without a rebalance callback, a cooperative consumer of librdkafka 2.0 does not leave its group when it
  // closes.
  rd_kafka_conf_set_rebalance_cb(config.raw(), [](rd_kafka_t* consumer, rd_kafka_resp_err_t event,
                                                  rd_kafka_topic_partition_list_t* partitions, void* opaque) {
    auto& self = *static_cast<ConsumerPositions*>(opaque);
    if (event == RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS) {
      self.assign(consumer, *partitions);
    } else {
      self.revoke(consumer, *partitions);
    }
    if (self.request_.on_assignment) self.request_.on_assignment(self.assigned_count_);
  });
  if (!request_.on_statistics) return {};
  rd_kafka_conf_set_stats_cb(config.raw(), [](rd_kafka_t*, char* text, std::size_t size, void* opaque) {
    static_cast<ConsumerPositions*>(opaque)->request_.on_statistics({text, size});
    return 0;
  });
  return {};
}

void ConsumerPositions::advance(const rd_kafka_message_t& message) {
  if (!commits_) return;
  if (message.rkt != last_topic_ || message.partition != last_entry_->first.partition) {
    last_entry_ = unflushed_.try_emplace({rd_kafka_topic_name(message.rkt), message.partition}).first;
    last_topic_ = message.rkt;
  }
  last_entry_->second = message.err == RD_KAFKA_RESP_ERR__PARTITION_EOF ? message.offset : message.offset + 1;
}

Result<> ConsumerPositions::checkpoint(rd_kafka_t* consumer) {
  const view::Offsets positions = std::exchange(unflushed_, {});
  last_topic_ = nullptr;
  if (request_.flush) TRY(request_.flush());
  store(consumer, positions);
  return {};
}

void ConsumerPositions::store(rd_kafka_t* consumer, const view::Offsets& positions) {
  if (positions.empty()) return;
  const KafkaPartitions offsets(rd_kafka_topic_partition_list_new(static_cast<int>(positions.size())));
  bool is_rewound = false;
  for (const auto& [where, offset] : positions) {
    rd_kafka_topic_partition_list_add(offsets.get(), where.topic.c_str(), where.partition)->offset = offset;
    is_rewound |= offset < std::exchange(stored_[where], offset);
  }
  // librdkafka's periodic commit leaves out an offset that is below the committed one.
  if (is_rewound)
    report_consumer_failure(check_rdkafka(rd_kafka_commit(consumer, offsets.get(), 1), "Failed to commit"));
  // This fails only for a partition that is no longer assigned.
  rd_kafka_offsets_store(consumer, offsets.get());
}

Result<> ConsumerPositions::set_start_offsets(rd_kafka_t* consumer,
                                              rd_kafka_topic_partition_list_t& assigned) {
  const auto duration_ms = offset_reset_duration_ms(request_.consumer_properties);
  if (assigned.cnt == 0 || (!commits_ && !duration_ms)) return {};
  TRY_ASSIGN(const KafkaPartitions committed, find_committed_offsets(consumer, assigned));
  for (const rd_kafka_topic_partition_t& one : elements_of(*committed))
    stored_[{one.topic, one.partition}] = one.offset;
  const std::string reset = property_or(request_.consumer_properties, "auto.offset.reset", "latest");
  if (reset == "none") return {};
  KafkaPartitions starts;
  if (duration_ms) {
    TRY_ASSIGN(starts, recent_start_offsets(consumer, *duration_ms, *committed));
  } else {
    const auto began = std::chrono::steady_clock::now();
    auto found = missing_start_offsets(
        consumer, reset == "earliest" ? RD_KAFKA_OFFSET_BEGINNING : RD_KAFKA_OFFSET_END, *committed);
    lookup_time_ += std::chrono::steady_clock::now() - began;
    TRY_ASSIGN(starts, std::move(found));
  }
  for (const rd_kafka_topic_partition_t& one : elements_of(*starts))
    rd_kafka_topic_partition_list_set_offset(&assigned, one.topic, one.partition, one.offset);
  return {};
}

void ConsumerPositions::assign(rd_kafka_t* consumer, rd_kafka_topic_partition_list_t& partitions) {
  // After a failed lookup, librdkafka applies earliest or latest itself. For by_duration it reports an error,
  // and TopicConsumer joins the group again.
  report_consumer_failure(set_start_offsets(consumer, partitions));
  view::Offsets starts;
  for (const rd_kafka_topic_partition_t& one : elements_of(partitions)) {
    if (commits_ && one.offset >= 0) starts[{one.topic, one.partition}] = one.offset;
  }
  const Result<> assigned =
      is_cooperative_consumer(consumer)
          ? check_assignment(rd_kafka_incremental_assign(consumer, &partitions))
          : check_rdkafka(rd_kafka_assign(consumer, &partitions), "Failed to assign partitions");
  report_consumer_failure(assigned);
  if (!assigned) return;
  assigned_count_ += partitions.cnt;
  store(consumer, starts);
}

void ConsumerPositions::revoke(rd_kafka_t* consumer, rd_kafka_topic_partition_list_t& partitions) {
  // librdkafka commits the stored offsets of the partitions that it gives up. The caller's next checkpoint
  // reports a failure of the output.
  (void)checkpoint(consumer);
  for (const rd_kafka_topic_partition_t& one : elements_of(partitions))
    stored_.erase({one.topic, one.partition});
  if (is_cooperative_consumer(consumer)) {
    report_consumer_failure(check_assignment(rd_kafka_incremental_unassign(consumer, &partitions)));
    assigned_count_ -= partitions.cnt;
  } else {
    report_consumer_failure(check_rdkafka(rd_kafka_assign(consumer, nullptr), "Failed to revoke partitions"));
    assigned_count_ = 0;
  }
}

}  // namespace penstock::cli
