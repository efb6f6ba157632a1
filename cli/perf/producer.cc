#include "cli/perf/producer.h"

#include <algorithm>

#include <fmt/format.h>

#include "cli/client/rdkafka_handle.h"
#include "cli/client/rdkafka_security.h"
#include "cli/framework/interrupt.h"
#include "cli/perf/batch_producer.h"
#include "cli/perf/load_meter.h"
#include "cli/producer/batch_sender.h"

namespace penstock::perf {

using base::Errc;
using base::fail;
using base::Result;
using cli::is_interrupted;

namespace {

constexpr int kWaitMs = 100;  // Between looks at Ctrl-C.
constexpr std::int64_t kRecordsPerPoll = 64;
constexpr std::int64_t kStoppedWaitUs = producer::kInterruptedWait.count() * 1000;

constexpr std::pair<const char*, const char*> kJavasDefaults[] = {
    {"client.id", "perf-producer-client"}, {"batch.size", "16384"},
    {"message.max.bytes", "1048576"},      {"queue.buffering.max.kbytes", "32769"},
    {"socket.nagle.disable", "true"},      {"queue.buffering.max.messages", "1000000"},
};

using KafkaTopic =
    std::unique_ptr<rd_kafka_topic_t, cli::RdKafkaFree<rd_kafka_topic_t, rd_kafka_topic_destroy>>;

Result<> checked(rd_kafka_error_t* error, std::string_view what) {
  if (error == nullptr) return {};
  const std::string text = fmt::format("{}: {}", what, rd_kafka_error_string(error));
  rd_kafka_error_destroy(error);
  return fail(Errc::kUnavailable, text);
}

// Produces with librdkafka, for the loads that produce_in_batches() does not implement.
class ProducerRun {
 public:
  ProducerRun(const ProduceLoad& load, const ProduceReport& report) : load_(load), meter_(load, report) {}

  Result<> connect();
  Result<> wait_for_topic();
  Result<> send_all();
  ProduceResult finish();

 private:
  static void on_delivery(rd_kafka_t*, const rd_kafka_message_t* message, void* self) {
    static_cast<ProducerRun*>(self)->count(*message);
  }
  static int on_statistics(rd_kafka_t*, char* text, std::size_t size, void* self) {
    static_cast<ProducerRun*>(self)->statistics_.assign(text, size);
    return 0;
  }
  void count(const rd_kafka_message_t& message);
  void wait_for_turn(std::int64_t number);
  Result<> send(std::int64_t number);
  void flush();
  Result<> commit();

  const ProduceLoad& load_;
  LoadMeter meter_;
  std::string statistics_;
  int block_ms_ = 0;
  cli::KafkaHandle producer_;
  KafkaTopic topic_;
};

Result<> ProducerRun::connect() {
  TRY_ASSIGN(auto properties, cli::secured_for_rdkafka(load_.properties, load_.bootstrap));
  properties["bootstrap.servers"] = load_.bootstrap;
  block_ms_ = static_cast<int>(
      std::min<std::int64_t>(cli::integer_property(properties, "max.block.ms").value_or(60'000), INT32_MAX));
  cli::RdKafkaConfig config;
  for (const auto& [name, value] : kJavasDefaults) TRY(config.set(name, value));
  if (load_.wants_metrics) TRY(config.set("statistics.interval.ms", kStatisticsIntervalMs));
  TRY(config.set_java(cli::ClientType::kProducer, properties));
  rd_kafka_conf_set_dr_msg_cb(config.raw(), on_delivery);
  rd_kafka_conf_set_stats_cb(config.raw(), on_statistics);
  rd_kafka_conf_set_opaque(config.raw(), this);
  TRY_ASSIGN(producer_, config.make(RD_KAFKA_PRODUCER));
  topic_.reset(rd_kafka_topic_new(producer_.get(), load_.topic.c_str(), nullptr));
  if (!topic_)
    return fail(Errc::kInvalidArgument, fmt::format("'{}' is not a valid topic name", load_.topic));
  return {};
}

// Before the clock starts: finding the brokers is no latency of the first records.
Result<> ProducerRun::wait_for_topic() {
  return cli::await_topic_metadata(producer_.get(), load_.topic, block_ms_);
}

void ProducerRun::count(const rd_kafka_message_t& message) {
  if (message.err != RD_KAFKA_RESP_ERR_NO_ERROR) return meter_.count_failed(1, rd_kafka_err2str(message.err));
  meter_.count_acknowledged(reinterpret_cast<std::intptr_t>(message._private),
                            static_cast<std::int64_t>(message.len), now_us());
}

// It waits in librdkafka, so that acknowledgements are timed when they come.
void ProducerRun::wait_for_turn(std::int64_t number) {
  while (!is_interrupted()) {
    const double early_ms = meter_.early_ms(number);
    if (early_ms <= 0) return;
    rd_kafka_poll(producer_.get(), static_cast<int>(std::clamp<double>(early_ms, 1, kWaitMs)));
  }
}

Result<> ProducerRun::send(std::int64_t number) {
  const auto [key, value, created_us] = meter_.generate(number);
  while (rd_kafka_produce(topic_.get(), RD_KAFKA_PARTITION_UA, RD_KAFKA_MSG_F_COPY,
                          const_cast<char*>(value.data()), value.size(), key.empty() ? nullptr : key.data(),
                          key.size(), reinterpret_cast<void*>(static_cast<std::intptr_t>(created_us))) != 0) {
    const rd_kafka_resp_err_t error = rd_kafka_last_error();
    if (error == RD_KAFKA_RESP_ERR__FATAL || error == RD_KAFKA_RESP_ERR__STATE)
      return fail(Errc::kUnavailable, fmt::format("Fatal producer error: {}", rd_kafka_err2str(error)));
    if (is_interrupted()) break;
    // A buffer that is full and empty is smaller than the record.
    const bool is_waiting = error == RD_KAFKA_RESP_ERR__QUEUE_FULL && rd_kafka_outq_len(producer_.get()) > 0;
    if (!is_waiting) {
      meter_.count_failed(1, rd_kafka_err2str(error));
      break;
    }
    rd_kafka_poll(producer_.get(), kWaitMs);
  }
  if (number % kRecordsPerPoll == 0) rd_kafka_poll(producer_.get(), 0);
  return {};
}

// librdkafka gives each record up in its own time. Who stops the command does not wait for that.
void ProducerRun::flush() {
  std::int64_t give_up_us = 0;
  while (rd_kafka_flush(producer_.get(), kWaitMs) == RD_KAFKA_RESP_ERR__TIMED_OUT) {
    if (!is_interrupted()) continue;
    if (give_up_us == 0) give_up_us = now_us() + kStoppedWaitUs;
    if (now_us() > give_up_us)
      rd_kafka_purge(producer_.get(), RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_INFLIGHT);
  }
}

Result<> ProducerRun::commit() {
  flush();
  return checked(rd_kafka_commit_transaction(producer_.get(), block_ms_), "Failed to commit the transaction");
}

Result<> ProducerRun::send_all() {
  const bool has_transactions = load_.properties.contains("transactional.id") && !is_interrupted();
  if (has_transactions)
    TRY(checked(rd_kafka_init_transactions(producer_.get(), block_ms_), "Failed to initialize transactions"));
  meter_.start();
  std::optional<std::int64_t> begun_us;
  for (std::int64_t number = 0; number < load_.records; ++number) {
    wait_for_turn(number);
    if (is_interrupted()) break;
    if (has_transactions && !begun_us) {
      TRY(checked(rd_kafka_begin_transaction(producer_.get()), "Failed to begin a transaction"));
      begun_us = now_us();
    }
    TRY(send(number));
    if (begun_us && (now_us() - *begun_us) / 1000 >= load_.transaction_ms) {
      TRY(commit());
      begun_us.reset();
    }
  }
  if (begun_us) return commit();
  flush();
  return {};
}

ProduceResult ProducerRun::finish() {
  const std::int64_t now = now_us();
  ProduceResult result = meter_.finish();
  if (load_.wants_metrics) {
    rd_kafka_poll(producer_.get(), 0);
    statistics_.clear();  // Those from before the end.
    while (statistics_.empty() && now_us() - now < kStoppedWaitUs) rd_kafka_poll(producer_.get(), kWaitMs);
    result.metrics = read_client_metrics(statistics_);
  }
  return result;
}

}  // namespace

Result<ProduceResult> produce(const ProduceLoad& load, const ProduceReport& report) {
  TRY_ASSIGN(const auto property, producer::property_for_librdkafka(load.properties));
  if (!property) return produce_in_batches(load, report);
  cli::report_client_error(
      fmt::format("Producing with librdkafka because of the property '{}'. It sends one partition per "
                  "request, so the result "
                  "is not comparable with Java's.",
                  *property));
  ProducerRun run(load, report);
  TRY(run.connect());
  TRY(run.wait_for_topic());
  TRY(run.send_all());
  return run.finish();
}

}  // namespace penstock::perf
