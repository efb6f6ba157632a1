#include "cli/records/topic_consumer.h"

#include <algorithm>
#include <chrono>

#include <fmt/format.h>

#include "base/random.h"
#include "cli/client/rdkafka_security.h"
#include "cli/consumer/broker_error.h"
#include "cli/records/offset_lookup.h"

namespace penstock::cli {

using base::Errc;
using base::fail;
using base::Result;

namespace {

constexpr std::int64_t kLookAgainMs = 10'000;
constexpr std::int64_t kLookForMissingTopicMs = 500;

std::int64_t monotonic_ms() {
  const auto now = std::chrono::steady_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::milliseconds>(now).count();
}

// The number of the topic's partitions as a broker says; 0 when there is no such topic or no answer.
// ERRORS: kPermissionDenied.
Result<std::int32_t> partition_count(rd_kafka_t* consumer, const std::string& topic) {
  const auto online = find_online_partitions(consumer, topic);
  if (online) return static_cast<std::int32_t>(online->size());
  if (online.error().code() == Errc::kPermissionDenied) return fail(online.error());
  report_client_error(online.error().what());
  return 0;
}

// After these errors librdkafka skips the batch, or fetches it again indefinitely.
bool is_unreadable_batch(const rd_kafka_message_t& message) {
  return message.rkt != nullptr &&
         (message.err == RD_KAFKA_RESP_ERR__BAD_MSG || message.err == RD_KAFKA_RESP_ERR__BAD_COMPRESSION ||
          message.err == RD_KAFKA_RESP_ERR__NOT_IMPLEMENTED);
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
  TRY(config.set("isolation.level", "read_uncommitted"));
  TRY(config.set("check.crcs", "true"));
  TRY(config.set("allow.auto.create.topics", "true"));  // As Java's consumer does.
  TRY_ASSIGN(auto properties, secured_for_rdkafka(request.consumer_properties, request.bootstrap));
  if (request.is_pattern && property_or(properties, "exclude.internal.topics", "true") == "true") {
    TRY(config.set("topic.blacklist", "^__consumer_offsets$,^__transaction_state$,^__share_group_state$"));
  }
  return config.set_java(ClientType::kConsumer, properties);
}

}  // namespace

Result<TopicConsumer> TopicConsumer::open(const ConsumeRequest& request) {
  auto positions = std::make_unique<ConsumerPositions>(request);
  RdKafkaConfig config;
  TRY(add_settings(config, request));
  TRY(positions->configure(config));
  TRY_ASSIGN(KafkaHandle handle, config.make(RD_KAFKA_CONSUMER));
  rd_kafka_poll_set_consumer(handle.get());
  TopicConsumer consumer(std::move(positions), std::move(handle), request);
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
  KafkaMessage message = resumer_.poll(handle_.get(), timeout_ms);
  if (!message) return message;
  if (message->err == RD_KAFKA_RESP_ERR_NO_ERROR || message->err == RD_KAFKA_RESP_ERR__PARTITION_EOF) {
    positions_->advance(*message);
    if (message->err == RD_KAFKA_RESP_ERR__PARTITION_EOF) message.reset();
    return message;
  }
  if (message->err == RD_KAFKA_RESP_ERR__AUTO_OFFSET_RESET && message->rkt != nullptr) {
    TRY(reset_offset(*message));
    return KafkaMessage();
  }
  const std::string text = rd_kafka_message_errstr(message.get()) != nullptr
                               ? rd_kafka_message_errstr(message.get())
                               : rd_kafka_err2str(message->err);
  if (message->err == RD_KAFKA_RESP_ERR_GROUP_AUTHORIZATION_FAILED)
    return fail(Errc::kPermissionDenied, fmt::format("{}\n{}", text, consumer::kGroupDenialAdvice));
  if (message->err == RD_KAFKA_RESP_ERR__FATAL ||
      message->err == RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED) {
    return fail(Errc::kPermissionDenied, text);
  }
  if (message->err == RD_KAFKA_RESP_ERR__UNKNOWN_PARTITION) return fail(Errc::kUnavailable, text);
  if (is_unreadable_batch(*message)) {
    return fail(Errc::kCorrupt,
                fmt::format("Failed to read partition {}-{} at offset {}: {}",
                            rd_kafka_topic_name(message->rkt), message->partition, message->offset, text));
  }
  report_client_error(text);
  return KafkaMessage();
}

void TopicConsumer::pause() {
  rd_kafka_topic_partition_list_t* assigned = nullptr;
  if (rd_kafka_assignment(handle_.get(), &assigned) != RD_KAFKA_RESP_ERR_NO_ERROR) return;
  rd_kafka_pause_partitions(handle_.get(), KafkaPartitions(assigned).get());
}

}  // namespace penstock::cli
