#include "cli/records/topic_consumer.h"

#include <algorithm>
#include <chrono>
#include <span>

#include <fmt/format.h>

#include "base/clock.h"
#include "base/random.h"
#include "cli/client/rdkafka_security.h"

namespace penstock::cli {

using base::Errc;
using base::fail;
using base::Result;

namespace {

constexpr std::int64_t kLookAgainMs = 10'000;
constexpr std::int64_t kLookForMissingTopicMs = 500;
constexpr int kMetadataTimeoutMs = 2000;
constexpr int kOffsetLookupTimeoutMs = 10'000;

std::int64_t monotonic_ms() {
  const auto now = std::chrono::steady_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::milliseconds>(now).count();
}

Result<> check_rdkafka(rd_kafka_resp_err_t error, std::string_view what) {
  if (error == RD_KAFKA_RESP_ERR_NO_ERROR) return {};
  return fail(Errc::kUnavailable, fmt::format("{}: {}", what, rd_kafka_err2str(error)));
}

// The number of the topic's partitions as a broker says; 0 when there is no such topic or no answer.
// ERRORS: kPermissionDenied.
Result<std::int32_t> partition_count(rd_kafka_t* consumer, const std::string& topic) {
  const std::unique_ptr<rd_kafka_topic_t, RdKafkaFree<rd_kafka_topic_t, rd_kafka_topic_destroy>> handle(
      rd_kafka_topic_new(consumer, topic.c_str(), nullptr));
  const rd_kafka_metadata_t* metadata = nullptr;
  const rd_kafka_resp_err_t error =
      rd_kafka_metadata(consumer, 0, handle.get(), &metadata, kMetadataTimeoutMs);
  if (error != RD_KAFKA_RESP_ERR_NO_ERROR) {
    report_client_error(
        fmt::format("Failed to fetch metadata for topic {}: {}", topic, rd_kafka_err2str(error)));
    return 0;
  }
  const std::unique_ptr<const rd_kafka_metadata_t, void (*)(const rd_kafka_metadata_t*)> owned(
      metadata, rd_kafka_metadata_destroy);
  if (metadata->topic_cnt != 1) return 0;
  const rd_kafka_metadata_topic_t& found = metadata->topics[0];
  if (found.err != RD_KAFKA_RESP_ERR_NO_ERROR) {
    const std::string text = fmt::format("topic {}: {}", topic, rd_kafka_err2str(found.err));
    if (found.err == RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED) return fail(Errc::kPermissionDenied, text);
    report_client_error(text);
    return 0;
  }
  return found.partition_cnt;
}

std::span<rd_kafka_topic_partition_t> elements_of(rd_kafka_topic_partition_list_t& list) {
  return {list.elems, static_cast<std::size_t>(list.cnt)};
}

// Sets each offset to that of the first record of the last `duration_ms`, or to the end of the log.
Result<> find_recent_offsets(rd_kafka_t* consumer, std::int64_t duration_ms,
                             rd_kafka_topic_partition_list_t& partitions) {
  if (partitions.cnt == 0) return {};
  const std::int64_t since_ms = std::max<std::int64_t>(base::SystemClock().wall_ms() - duration_ms, 0);
  for (rd_kafka_topic_partition_t& partition : elements_of(partitions)) partition.offset = since_ms;
  TRY(check_rdkafka(rd_kafka_offsets_for_times(consumer, &partitions, kOffsetLookupTimeoutMs),
                    "Failed to look up offsets by timestamp"));
  for (const rd_kafka_topic_partition_t& partition : elements_of(partitions))
    TRY(check_rdkafka(partition.err, "Failed to look up offsets by timestamp"));
  return {};
}

// Gives a recent offset to each partition whose committed offset is missing or outside the log.
Result<> reset_invalid_offsets(rd_kafka_t* consumer, std::int64_t duration_ms,
                               rd_kafka_topic_partition_list_t& assigned) {
  if (assigned.cnt == 0) return {};
  const KafkaPartitions committed(rd_kafka_topic_partition_list_copy(&assigned));
  TRY(check_rdkafka(rd_kafka_committed(consumer, committed.get(), kOffsetLookupTimeoutMs),
                    "Failed to fetch committed offsets"));
  const KafkaPartitions invalid(rd_kafka_topic_partition_list_new(assigned.cnt));
  for (const rd_kafka_topic_partition_t& one : elements_of(*committed)) {
    TRY(check_rdkafka(one.err, "Failed to fetch committed offsets"));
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
  for (const rd_kafka_topic_partition_t& one : elements_of(*invalid))
    rd_kafka_topic_partition_list_set_offset(&assigned, one.topic, one.partition, one.offset);
  return {};
}

Result<> check_assignment(rd_kafka_error_t* error) {
  if (error == nullptr) return {};
  const std::string text =
      fmt::format("Failed to update the partition assignment: {}", rd_kafka_error_string(error));
  rd_kafka_error_destroy(error);
  return fail(Errc::kUnavailable, text);
}

// Without a rebalance callback, a cooperative consumer of librdkafka 2.0 does not leave its group when it
// closes. The callback also applies auto.offset.reset=by_duration. If that lookup fails, the partition is
// left without an offset, and TopicConsumer::reset_offset() joins the group again.
void apply_rebalance(rd_kafka_t* consumer, rd_kafka_resp_err_t event,
                     rd_kafka_topic_partition_list_t* partitions, void* opaque) {
  const auto report = [](const Result<>& done) {
    if (!done) report_client_error(done.error().what());
  };
  const bool is_assigned = event == RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS;
  const auto duration_ms =
      offset_reset_duration_ms(static_cast<ConsumeRequest*>(opaque)->consumer_properties);
  if (is_assigned && duration_ms) report(reset_invalid_offsets(consumer, *duration_ms, *partitions));
  const char* protocol = rd_kafka_rebalance_protocol(consumer);
  if (protocol != nullptr && std::string_view(protocol) == "COOPERATIVE") {
    report(check_assignment(is_assigned ? rd_kafka_incremental_assign(consumer, partitions)
                                        : rd_kafka_incremental_unassign(consumer, partitions)));
  } else {
    report(check_rdkafka(rd_kafka_assign(consumer, is_assigned ? partitions : nullptr),
                         "Failed to assign partitions"));
  }
}

std::unexpected<base::Error> undefined_offset(std::string_view topic, std::int32_t partition) {
  return fail(
      Errc::kOutOfRange,
      fmt::format("Partition {}-{} has no valid offset, and auto.offset.reset is none", topic, partition));
}

Result<> add_settings(RdKafkaConfig& config, const ConsumeRequest& request) {
  TRY(config.set("bootstrap.servers", request.bootstrap));
  TRY(config.set("client.id", "console-consumer"));
  // Without a group nothing is committed. But who subscribes to a pattern is in one: in its own, as Java's.
  base::SystemRandom random;
  TRY(config.set("group.id",
                 request.group.value_or(fmt::format("console-consumer-{}", random.below(UINT32_MAX)))));
  TRY(config.set("enable.auto.commit", request.group ? "true" : "false"));
  TRY(config.set("enable.auto.offset.store", "false"));
  TRY(config.set("isolation.level", "read_uncommitted"));
  rd_kafka_conf_set_rebalance_cb(config.raw(), apply_rebalance);
  rd_kafka_conf_set_opaque(config.raw(), const_cast<ConsumeRequest*>(&request));
  TRY(config.set("allow.auto.create.topics", "true"));  // As Java's consumer does.
  TRY_ASSIGN(auto properties, secured_for_rdkafka(request.consumer_properties, request.bootstrap));
  if (request.is_pattern && property_or(properties, "exclude.internal.topics", "true") == "true") {
    TRY(config.set("topic.blacklist", "^__consumer_offsets$,^__transaction_state$,^__share_group_state$"));
  }
  return config.set_java(ClientType::kConsumer, properties);
}

}  // namespace

Result<TopicConsumer> TopicConsumer::open(const ConsumeRequest& request) {
  RdKafkaConfig config;
  TRY(add_settings(config, request));
  if (request.prepare) request.prepare(config.raw());
  TRY_ASSIGN(KafkaHandle handle, config.make(RD_KAFKA_CONSUMER));
  rd_kafka_poll_set_consumer(handle.get());
  TopicConsumer consumer(std::move(handle), request);
  TRY(consumer.start());
  return consumer;
}

TopicConsumer::~TopicConsumer() {
  if (handle_) rd_kafka_consumer_close(handle_.get());
}

Result<> TopicConsumer::start() {
  const KafkaPartitions partitions(rd_kafka_topic_partition_list_new(1));
  if (request_->partition) {
    rd_kafka_topic_partition_list_add(partitions.get(), request_->topic.c_str(), *request_->partition)
        ->offset = request_->start_offset;
    return check_rdkafka(rd_kafka_assign(handle_.get(), partitions.get()), "Failed to assign partitions");
  }
  if (!request_->group && !request_->is_pattern) return look_for_partitions();
  // librdkafka takes a name that begins with '^' for an expression.
  const std::string name = request_->is_pattern ? fmt::format("^({})$", request_->topic) : request_->topic;
  rd_kafka_topic_partition_list_add(partitions.get(), name.c_str(), RD_KAFKA_PARTITION_UA);
  return check_rdkafka(rd_kafka_subscribe(handle_.get(), partitions.get()), "Failed to subscribe");
}

Result<> TopicConsumer::look_for_partitions() {
  TRY_ASSIGN(const std::int32_t count, partition_count(handle_.get(), request_->topic));
  if (count > assigned_) {
    // Those of the first look start at auto.offset.reset. Later ones are new and are read from their
    // beginning.
    const std::string reset = assigned_ == 0
                                  ? property_or(request_->consumer_properties, "auto.offset.reset", "latest")
                                  : "earliest";
    if (reset == "none") return undefined_offset(request_->topic, 0);
    const KafkaPartitions partitions(rd_kafka_topic_partition_list_new(count - assigned_));
    for (std::int32_t i = assigned_; i < count; ++i) {
      rd_kafka_topic_partition_list_add(partitions.get(), request_->topic.c_str(), i)->offset =
          reset == "earliest" ? RD_KAFKA_OFFSET_BEGINNING : RD_KAFKA_OFFSET_END;
    }
    const auto duration_ms = offset_reset_duration_ms(request_->consumer_properties);
    Result<> done;
    if (duration_ms && assigned_ == 0) done = find_recent_offsets(handle_.get(), *duration_ms, *partitions);
    if (done) done = check_assignment(rd_kafka_incremental_assign(handle_.get(), partitions.get()));
    if (done) {
      assigned_ = count;
    } else {
      report_client_error(done.error().what());
    }
  }
  look_again_ms_ = monotonic_ms() + (assigned_ > 0 ? kLookAgainMs : kLookForMissingTopicMs);
  return {};
}

Result<> TopicConsumer::reset_offset(const rd_kafka_message_t& error) {
  const char* topic = rd_kafka_topic_name(error.rkt);
  const auto duration_ms = offset_reset_duration_ms(request_->consumer_properties);
  if (!duration_ms) return undefined_offset(topic, error.partition);
  // librdkafka has stopped fetching the partition, and only a new assignment resumes it.
  if (request_->group || request_->is_pattern) {
    TRY(check_rdkafka(rd_kafka_unsubscribe(handle_.get()), "Failed to unsubscribe"));
    return start();
  }
  const KafkaPartitions partitions(rd_kafka_topic_partition_list_new(1));
  rd_kafka_topic_partition_list_add(partitions.get(), topic, error.partition);
  TRY(check_assignment(rd_kafka_incremental_unassign(handle_.get(), partitions.get())));
  TRY(find_recent_offsets(handle_.get(), *duration_ms, *partitions));
  return check_assignment(rd_kafka_incremental_assign(handle_.get(), partitions.get()));
}

Result<KafkaMessage> TopicConsumer::poll(int timeout_ms) {
  const bool is_alone = !request_->group && !request_->partition && !request_->is_pattern;
  if (is_alone && monotonic_ms() >= look_again_ms_) TRY(look_for_partitions());
  KafkaMessage message(rd_kafka_consumer_poll(handle_.get(), timeout_ms));
  if (!message || message->err == RD_KAFKA_RESP_ERR_NO_ERROR) return message;
  if (message->err == RD_KAFKA_RESP_ERR__AUTO_OFFSET_RESET && message->rkt != nullptr) {
    TRY(reset_offset(*message));
    return KafkaMessage();
  }
  const std::string text = rd_kafka_message_errstr(message.get()) != nullptr
                               ? rd_kafka_message_errstr(message.get())
                               : rd_kafka_err2str(message->err);
  if (message->err == RD_KAFKA_RESP_ERR__FATAL ||
      message->err == RD_KAFKA_RESP_ERR_GROUP_AUTHORIZATION_FAILED ||
      message->err == RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED) {
    return fail(Errc::kPermissionDenied, text);
  }
  if (message->err == RD_KAFKA_RESP_ERR__UNKNOWN_PARTITION) return fail(Errc::kUnavailable, text);
  if (message->err != RD_KAFKA_RESP_ERR__PARTITION_EOF) report_client_error(text);
  return KafkaMessage();
}

void TopicConsumer::pause() {
  rd_kafka_topic_partition_list_t* assigned = nullptr;
  if (rd_kafka_assignment(handle_.get(), &assigned) != RD_KAFKA_RESP_ERR_NO_ERROR) return;
  rd_kafka_pause_partitions(handle_.get(), KafkaPartitions(assigned).get());
}

void TopicConsumer::store(const rd_kafka_message_t& message) {
  if (!request_->group) return;
  const KafkaPartitions partitions(rd_kafka_topic_partition_list_new(1));
  rd_kafka_topic_partition_list_add(partitions.get(), rd_kafka_topic_name(message.rkt), message.partition)
      ->offset = message.offset + 1;
  rd_kafka_offsets_store(handle_.get(),
                         partitions.get());  // Fails only when the partition was just taken away.
}

}  // namespace penstock::cli
