#include "cli/records/record_producer.h"

#include <array>
#include <charconv>
#include <chrono>
#include <cstring>

#include <fmt/format.h>

#include "cli/client/client_properties.h"
#include "cli/client/rdkafka_security.h"
#include "cli/framework/interrupt.h"
#include "cli/framework/progress.h"

namespace penstock::cli {
namespace {

constexpr std::size_t kProducedBytesMax = 1 << 20;  // This is Java's max.request.size.
constexpr const char* kNoSuchPartition = "the topic has too few partitions for this record's partition";
constexpr const char* kSendInterrupted = "interrupted before a broker acknowledged the record";

void* data_or_null(const std::optional<std::string>& bytes) {
  return bytes ? const_cast<char*>(bytes->data()) : nullptr;
}

rd_kafka_headers_t* new_headers(const InputRecord& record) {
  if (record.headers.empty()) return nullptr;
  rd_kafka_headers_t* headers = rd_kafka_headers_new(record.headers.size());
  for (const auto& [key, value] : record.headers)
    rd_kafka_header_add(headers, key.data(), std::ssize(key), data_or_null(value),
                        value ? std::ssize(*value) : 0);
  return headers;
}

}  // namespace

base::Result<std::unique_ptr<RecordProducer>> RecordProducer::open(const std::string& bootstrap,
                                                                   base::Properties properties,
                                                                   std::string topic, bool is_sync) {
  auto producer = std::make_unique<RecordProducer>();
  producer->topic_name_ = std::move(topic);
  producer->is_sync_ = is_sync;
  if (const auto ms = integer_property(properties, "max.block.ms"))
    producer->block_ms_ = static_cast<int>(std::min<std::int64_t>(*ms, INT32_MAX));
  properties.erase("bootstrap.servers");
  TRY_ASSIGN(properties, secured_for_rdkafka(std::move(properties), bootstrap));
  RdKafkaConfig config;
  TRY(config.set("bootstrap.servers", bootstrap));
  TRY(config.set("client.id", "console-producer"));
  TRY(config.set("message.max.bytes", std::to_string(kProducedBytesMax)));
  TRY(config.set_java(ClientType::kProducer, properties));
  rd_kafka_conf_set_dr_msg_cb(config.raw(), on_delivery);
  rd_kafka_conf_set_opaque(config.raw(), producer.get());
  TRY_ASSIGN(producer->handle_, config.make(RD_KAFKA_PRODUCER));
  return producer;
}

std::size_t RecordProducer::record_bytes_max() const {
  std::array<char, 32> text{};
  std::size_t size = text.size();
  std::size_t bytes = kProducedBytesMax;
  if (rd_kafka_conf_get(rd_kafka_conf(handle_.get()), "message.max.bytes", text.data(), &size) ==
      RD_KAFKA_CONF_OK)
    std::from_chars(text.data(), text.data() + std::strlen(text.data()), bytes);
  return bytes;
}

void RecordProducer::on_delivery(rd_kafka_t*, const rd_kafka_message_t* message, void* opaque) {
  auto& self = *static_cast<RecordProducer*>(opaque);
  if (message->err == RD_KAFKA_RESP_ERR_NO_ERROR) {
    ++self.written_count_;
    return;
  }
  const auto size = [](const void* data, std::size_t bytes) {
    return data == nullptr ? std::nullopt : std::optional(bytes);
  };
  const bool is_stopped =
      message->err == RD_KAFKA_RESP_ERR__PURGE_QUEUE || message->err == RD_KAFKA_RESP_ERR__PURGE_INFLIGHT;
  // librdkafka also purges its records after a fatal error, which it reports separately.
  const char* why_stopped =
      is_interrupted() ? kSendInterrupted : "the producer has stopped because of the error above";
  self.report_failure(std::bit_cast<std::intptr_t>(message->_private), size(message->key, message->key_len),
                      size(message->payload, message->len),
                      is_stopped ? why_stopped
                      : message->err == RD_KAFKA_RESP_ERR__UNKNOWN_PARTITION
                          ? kNoSuchPartition
                          : rd_kafka_err2str(message->err));
}

void RecordProducer::report_failure(std::int64_t line, std::optional<std::size_t> key_bytes,
                                    std::optional<std::size_t> value_bytes, std::string_view why) {
  constexpr std::int64_t kNamedMax = 20;
  if (++failed_count_ > kNamedMax) return;
  const auto size = [](std::optional<std::size_t> bytes) {
    return bytes ? fmt::format("{} bytes", *bytes) : std::string("null");
  };
  fmt::print(stderr,
             "ERROR line {}: Error when sending message to topic {} with key: {}, value: {} with error: {}\n",
             line, topic_name_, size(key_bytes), size(value_bytes), why);
}

// A lookup creates the topic, so this waits for the first record.
base::Result<> RecordProducer::open_topic() {
  if (block_ms_) TRY(await_topic_metadata(handle_.get(), topic_name_, *block_ms_));
  topic_.reset(rd_kafka_topic_new(handle_.get(), topic_name_.c_str(), nullptr));
  if (!topic_) return base::fail(base::Errc::kInvalidArgument, rd_kafka_err2str(rd_kafka_last_error()));
  // librdkafka looks up a topic when it connects, and otherwise only once a second. It reports any error
  // later.
  constexpr int kLookupMs = 200;
  const rd_kafka_metadata_t* metadata = nullptr;
  if (!block_ms_ &&
      rd_kafka_metadata(handle_.get(), 0, topic_.get(), &metadata, kLookupMs) == RD_KAFKA_RESP_ERR_NO_ERROR)
    rd_kafka_metadata_destroy(metadata);
  return {};
}

base::Result<> RecordProducer::enqueue(const InputRecord& record, std::int64_t line) {
  if (!topic_) TRY(open_topic());
  std::optional<std::chrono::steady_clock::time_point> full_since;
  while (!is_interrupted()) {
    rd_kafka_headers_t* headers = new_headers(record);
    const std::array<rd_kafka_vu_t, 8> parts = {{
        {RD_KAFKA_VTYPE_RKT, {.rkt = topic_.get()}},
        {RD_KAFKA_VTYPE_MSGFLAGS, {.i = RD_KAFKA_MSG_F_COPY}},
        {RD_KAFKA_VTYPE_KEY, {.mem = {data_or_null(record.key), record.key ? record.key->size() : 0}}},
        {RD_KAFKA_VTYPE_VALUE,
         {.mem = {data_or_null(record.value), record.value ? record.value->size() : 0}}},
        {RD_KAFKA_VTYPE_OPAQUE, {.ptr = std::bit_cast<void*>(static_cast<std::intptr_t>(line))}},
        {RD_KAFKA_VTYPE_PARTITION, {.i32 = record.partition.value_or(RD_KAFKA_PARTITION_UA)}},
        {RD_KAFKA_VTYPE_TIMESTAMP, {.i64 = record.timestamp.value_or(0)}},
        {RD_KAFKA_VTYPE_HEADERS, {.headers = headers}},
    }};
    const std::unique_ptr<rd_kafka_error_t, RdKafkaFree<rd_kafka_error_t, rd_kafka_error_destroy>> error(
        rd_kafka_produceva(handle_.get(), parts.data(), parts.size() - (headers == nullptr ? 1 : 0)));
    if (!error) return {};
    if (headers != nullptr) rd_kafka_headers_destroy(headers);
    if (rd_kafka_error_code(error.get()) != RD_KAFKA_RESP_ERR__QUEUE_FULL)
      return base::fail(base::Errc::kInvalidArgument,
                        rd_kafka_error_code(error.get()) == RD_KAFKA_RESP_ERR__UNKNOWN_PARTITION
                            ? kNoSuchPartition
                            : rd_kafka_error_string(error.get()));
    if (rd_kafka_outq_len(handle_.get()) == 0)
      return base::fail(base::Errc::kLimitExceeded, "the record is larger than buffer.memory");
    const auto now = std::chrono::steady_clock::now();
    full_since = full_since.value_or(now);
    if (block_ms_ && now - *full_since >= std::chrono::milliseconds(*block_ms_))
      return base::fail(
          base::Errc::kTimedOut,
          fmt::format("the producer buffer was still full after {} ms (max.block.ms)", *block_ms_));
    rd_kafka_poll(handle_.get(), 100);
  }
  return base::fail(base::Errc::kCancelled, kSendInterrupted);
}

void RecordProducer::send(const InputRecord& record, std::int64_t line) {
  if (const base::Result<> sent = enqueue(record, line); !sent) {
    const auto size = [](const std::string& bytes) { return bytes.size(); };
    report_failure(line, record.key.transform(size), record.value.transform(size), sent.error().what());
  }
  while (is_sync_ && !is_interrupted() && rd_kafka_outq_len(handle_.get()) > 0)
    rd_kafka_poll(handle_.get(), 100);
}

void RecordProducer::flush() {
  constexpr int kWaitMs = 100;
  constexpr int kWaitStoppedMs = 3000;
  int stopped_ms = 0;
  Progress progress("waiting for the brokers");
  while (rd_kafka_flush(handle_.get(), kWaitMs) == RD_KAFKA_RESP_ERR__TIMED_OUT) {
    progress.set(
        fmt::format("waiting for the brokers to acknowledge {} records", rd_kafka_outq_len(handle_.get())));
    if (!is_interrupted()) continue;
    stopped_ms += kWaitMs;
    if (stopped_ms >= kWaitStoppedMs)
      rd_kafka_purge(handle_.get(), RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_INFLIGHT);
  }
}

}  // namespace penstock::cli
