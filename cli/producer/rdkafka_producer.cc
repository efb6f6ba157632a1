// The console producer for the properties that only librdkafka implements.
#include <array>
#include <bit>
#include <charconv>
#include <chrono>
#include <cstring>

#include <fmt/format.h>

#include "cli/client/client_properties.h"
#include "cli/client/rdkafka_handle.h"
#include "cli/client/rdkafka_security.h"
#include "cli/framework/interrupt.h"
#include "cli/framework/progress.h"
#include "cli/producer/batch_sender.h"
#include "cli/producer/record_producer.h"

namespace penstock::producer {
namespace {

using cli::is_interrupted;

constexpr std::size_t kProducedBytesMax = 1 << 20;  // This is Java's max.request.size.

void* data_or_null(const std::optional<base::ByteSpan>& bytes) {
  return bytes ? const_cast<std::uint8_t*>(bytes->data()) : nullptr;
}

rd_kafka_headers_t* new_headers(const OutgoingRecord& record) {
  if (record.headers.empty()) return nullptr;
  rd_kafka_headers_t* headers = rd_kafka_headers_new(record.headers.size());
  for (const auto& [key, value] : record.headers)
    rd_kafka_header_add(headers, std::string(key).c_str(), std::ssize(key), data_or_null(value),
                        value ? std::ssize(*value) : 0);
  return headers;
}

class RdKafkaProducer final : public RecordProducer {
 public:
  RdKafkaProducer(bool is_sync, LineOutcomes& outcomes) : is_sync_(is_sync), outcomes_(outcomes) {}

  base::Result<> connect(const std::string& bootstrap, base::Properties properties);
  std::size_t record_bytes_max() const override;
  bool send(RecordChunk records) override;
  base::Result<> flush() override;

 private:
  static void on_delivery(rd_kafka_t* handle, const rd_kafka_message_t* message, void* opaque);
  base::Result<> open_topic();
  base::Result<> enqueue(const OutgoingRecord& record);

  const bool is_sync_;
  LineOutcomes& outcomes_;
  // This is max.block.ms. Without it, a record waits until its delivery times out.
  std::optional<int> block_ms_;
  cli::KafkaHandle handle_;
  std::unique_ptr<rd_kafka_topic_t, cli::RdKafkaFree<rd_kafka_topic_t, rd_kafka_topic_destroy>> topic_;
};

base::Result<> RdKafkaProducer::connect(const std::string& bootstrap, base::Properties properties) {
  if (const auto ms = cli::integer_property(properties, "max.block.ms"))
    block_ms_ = static_cast<int>(std::min<std::int64_t>(*ms, INT32_MAX));
  properties.erase("bootstrap.servers");
  TRY_ASSIGN(properties, cli::secured_for_rdkafka(std::move(properties), bootstrap));
  cli::RdKafkaConfig config;
  TRY(config.set("bootstrap.servers", bootstrap));
  TRY(config.set("message.max.bytes", std::to_string(kProducedBytesMax)));
  TRY(config.set_java(cli::ClientType::kProducer, properties));
  rd_kafka_conf_set_dr_msg_cb(config.raw(), on_delivery);
  rd_kafka_conf_set_opaque(config.raw(), this);
  TRY_ASSIGN(handle_, config.make(RD_KAFKA_PRODUCER));
  return {};
}

std::size_t RdKafkaProducer::record_bytes_max() const {
  std::array<char, 32> text{};
  std::size_t size = text.size();
  std::size_t bytes = kProducedBytesMax;
  if (rd_kafka_conf_get(rd_kafka_conf(handle_.get()), "message.max.bytes", text.data(), &size) ==
      RD_KAFKA_CONF_OK)
    std::from_chars(text.data(), text.data() + std::strlen(text.data()), bytes);
  return bytes;
}

void RdKafkaProducer::on_delivery(rd_kafka_t*, const rd_kafka_message_t* message, void* opaque) {
  LineOutcomes& outcomes = static_cast<RdKafkaProducer*>(opaque)->outcomes_;
  if (message->err == RD_KAFKA_RESP_ERR_NO_ERROR) return outcomes.count_written(1);
  const auto size = [](const void* data, std::size_t bytes) {
    return data == nullptr ? -1 : static_cast<std::int64_t>(bytes);
  };
  const bool is_stopped =
      message->err == RD_KAFKA_RESP_ERR__PURGE_QUEUE || message->err == RD_KAFKA_RESP_ERR__PURGE_INFLIGHT;
  // librdkafka also purges its records after a fatal error, which it reports separately.
  std::string_view reason = rd_kafka_err2str(message->err);
  if (is_stopped)
    reason = is_interrupted() ? kSendInterrupted : "the producer has stopped because of the error above";
  if (message->err == RD_KAFKA_RESP_ERR__UNKNOWN_PARTITION) reason = kNoSuchPartition;
  outcomes.report_failure(std::bit_cast<std::intptr_t>(message->_private),
                          size(message->key, message->key_len), size(message->payload, message->len), reason);
}

// A lookup creates the topic, so this waits for the first record.
base::Result<> RdKafkaProducer::open_topic() {
  if (block_ms_) TRY(cli::await_topic_metadata(handle_.get(), outcomes_.topic(), *block_ms_));
  topic_.reset(rd_kafka_topic_new(handle_.get(), outcomes_.topic().c_str(), nullptr));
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

base::Result<> RdKafkaProducer::enqueue(const OutgoingRecord& record) {
  if (record.timestamp == 0) {
    return base::fail(base::Errc::kUnsupported,
                      "a producer property requires librdkafka, which cannot write the timestamp 0");
  }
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
        {RD_KAFKA_VTYPE_OPAQUE, {.ptr = std::bit_cast<void*>(static_cast<std::intptr_t>(record.tag))}},
        {RD_KAFKA_VTYPE_PARTITION, {.i32 = record.partition.value_or(RD_KAFKA_PARTITION_UA)}},
        {RD_KAFKA_VTYPE_TIMESTAMP, {.i64 = record.timestamp.value_or(0)}},
        {RD_KAFKA_VTYPE_HEADERS, {.headers = headers}},
    }};
    const std::unique_ptr<rd_kafka_error_t, cli::RdKafkaFree<rd_kafka_error_t, rd_kafka_error_destroy>> error(
        rd_kafka_produceva(handle_.get(), parts.data(), parts.size() - (headers == nullptr ? 1 : 0)));
    if (!error) return {};
    if (headers != nullptr) rd_kafka_headers_destroy(headers);
    if (rd_kafka_error_code(error.get()) != RD_KAFKA_RESP_ERR__QUEUE_FULL)
      return base::fail(base::Errc::kInvalidArgument,
                        rd_kafka_error_code(error.get()) == RD_KAFKA_RESP_ERR__UNKNOWN_PARTITION
                            ? std::string(kNoSuchPartition)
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
  return base::fail(base::Errc::kCancelled, std::string(kSendInterrupted));
}

bool RdKafkaProducer::send(RecordChunk records) {
  while (const auto record = records.take()) {
    if (const base::Result<> sent = enqueue(*record); !sent)
      outcomes_.report_failure(record->stamp(), sent.error().what());
    while (is_sync_ && !is_interrupted() && rd_kafka_outq_len(handle_.get()) > 0)
      rd_kafka_poll(handle_.get(), 100);
  }
  rd_kafka_poll(handle_.get(), 0);
  return true;
}

base::Result<> RdKafkaProducer::flush() {
  constexpr int kWaitMs = 100;
  int stopped_ms = 0;
  cli::Progress progress("waiting for the brokers");
  while (rd_kafka_flush(handle_.get(), kWaitMs) == RD_KAFKA_RESP_ERR__TIMED_OUT) {
    progress.set(
        fmt::format("waiting for the brokers to acknowledge {} records", rd_kafka_outq_len(handle_.get())));
    if (!is_interrupted()) continue;
    stopped_ms += kWaitMs;
    if (stopped_ms >= kInterruptedWait.count())
      rd_kafka_purge(handle_.get(), RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_INFLIGHT);
  }
  return {};
}

}  // namespace

base::Result<std::unique_ptr<RecordProducer>> open_rdkafka_producer(ConsoleSettings settings,
                                                                    LineOutcomes& outcomes) {
  auto producer = std::make_unique<RdKafkaProducer>(settings.is_sync, outcomes);
  TRY(producer->connect(settings.bootstrap, std::move(settings.properties)));
  return producer;
}

}  // namespace penstock::producer
