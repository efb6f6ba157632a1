#include "cli/perf/producer.h"

#include <algorithm>
#include <cstring>

#include <fmt/format.h>

#include "base/random.h"
#include "cli/client/rdkafka_handle.h"
#include "cli/client/rdkafka_security.h"
#include "cli/framework/interrupt.h"

namespace penstock::perf {

using base::Errc;
using base::fail;
using base::Result;
using cli::is_interrupted;

namespace {

constexpr int kWaitMs = 100;  // Between looks at Ctrl-C.
constexpr std::int64_t kStoppedWaitUs = 3'000'000;
constexpr std::int64_t kRecordsPerPoll = 64;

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

// Eight at a time, so that making a record costs less than sending it.
void fill_with_letters(std::string& text, base::Random& random) {
  constexpr std::uint64_t kEverySecond = 0x00ff00ff00ff00ff;
  for (std::size_t at = 0; at < text.size(); at += 8) {
    const std::uint64_t bits = random.next();
    const std::uint64_t low = ((bits & kEverySecond) * 26 >> 8) & kEverySecond;
    const std::uint64_t high = ((bits >> 8 & kEverySecond) * 26) & ~kEverySecond;
    const std::uint64_t letters = (low | high) + 0x0101010101010101 * 'A';
    if (text.size() - at >= 8) {
      std::memcpy(text.data() + at, &letters, 8);
    } else {
      std::memcpy(text.data() + at, &letters, text.size() - at);
    }
  }
}

class ProducerRun {
 public:
  ProducerRun(const ProduceLoad& load, const ProduceReport& report)
      : load_(load), report_(report), random_(load.seed), value_(load.record_bytes, ' ') {}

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
  void count_failure(rd_kafka_resp_err_t error);
  void wait_for_turn(std::int64_t number);
  Result<> send(std::int64_t number);
  void flush();
  Result<> commit();

  const ProduceLoad& load_;
  const ProduceReport& report_;
  base::SeededRandom random_;
  std::string value_;
  std::string key_;
  std::string statistics_;
  int block_ms_ = 0;
  ProduceResult result_;
  Sent interval_;
  std::int64_t start_us_ = 0;
  std::int64_t interval_start_us_ = 0;
  std::int64_t steady_start_us_ = 0;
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

void ProducerRun::count_failure(rd_kafka_resp_err_t error) {
  ++result_.failed;
  cli::report_client_error(fmt::format("topic {}: {}", load_.topic, rd_kafka_err2str(error)));
}

// A record carries the time at which it was made, so that its wait for room in the buffer counts too.
void ProducerRun::count(const rd_kafka_message_t& message) {
  if (message.err != RD_KAFKA_RESP_ERR_NO_ERROR) return count_failure(message.err);
  const std::int64_t now = now_us();
  const auto made_us = static_cast<std::int64_t>(reinterpret_cast<std::intptr_t>(message._private));
  const auto add_to = [&](Sent& sent) {
    ++sent.records;
    sent.bytes += static_cast<std::int64_t>(message.len);
    sent.latencies.add(now - made_us);
  };
  add_to(result_.all);
  add_to(interval_);
  if (result_.steady && made_us >= steady_start_us_) add_to(*result_.steady);
  interval_.elapsed_us = now - interval_start_us_;
  if (interval_.elapsed_us / 1000 < load_.report_ms) return;
  if (report_) report_(interval_, result_.steady && interval_start_us_ >= steady_start_us_);
  interval_ = {};
  interval_start_us_ = now;
}

// It waits in librdkafka, so that acknowledgements are timed when they come.
void ProducerRun::wait_for_turn(std::int64_t number) {
  if (load_.records_per_second < 0 || number == 0) return;
  const double due_us = static_cast<double>(number) * 1e6 / load_.records_per_second;  // Infinite at rate 0.
  while (!is_interrupted()) {
    const double early_ms = (due_us - static_cast<double>(now_us() - start_us_)) / 1000;
    if (early_ms <= 0) return;
    rd_kafka_poll(producer_.get(), static_cast<int>(std::clamp<double>(early_ms, 1, kWaitMs)));
  }
}

Result<> ProducerRun::send(std::int64_t number) {
  const std::string* value = &value_;
  if (!load_.payloads.empty()) {
    value = &load_.payloads[random_.below(load_.payloads.size())];
  } else if (load_.record_bytes > 0) {
    fill_with_letters(value_, random_);
  } else {
    value_ = std::to_string(number);
  }
  if (load_.keys == Keys::kInTurn) key_ = std::to_string(number % load_.key_range);
  if (load_.keys == Keys::kRandom) key_ = std::to_string(random_.below(load_.key_range));
  std::int64_t made_us = now_us();
  if (number > 0 && number == load_.warmup_records) {
    // Records are told apart by their times, and the last of the warmup may have this very one.
    for (steady_start_us_ = made_us + 1; made_us < steady_start_us_;) made_us = now_us();
    result_.steady.emplace();
  }
  while (rd_kafka_produce(topic_.get(), RD_KAFKA_PARTITION_UA, RD_KAFKA_MSG_F_COPY,
                          const_cast<char*>(value->data()), value->size(),
                          key_.empty() ? nullptr : key_.data(), key_.size(),
                          reinterpret_cast<void*>(static_cast<std::intptr_t>(made_us))) != 0) {
    const rd_kafka_resp_err_t error = rd_kafka_last_error();
    if (error == RD_KAFKA_RESP_ERR__FATAL || error == RD_KAFKA_RESP_ERR__STATE)
      return fail(Errc::kUnavailable, fmt::format("Fatal producer error: {}", rd_kafka_err2str(error)));
    if (is_interrupted()) break;
    // A buffer that is full and empty is smaller than the record.
    const bool is_waiting = error == RD_KAFKA_RESP_ERR__QUEUE_FULL && rd_kafka_outq_len(producer_.get()) > 0;
    if (!is_waiting) {
      count_failure(error);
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
  start_us_ = interval_start_us_ = now_us();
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
  result_.all.elapsed_us = now - start_us_;
  if (result_.steady) result_.steady->elapsed_us = now - steady_start_us_;
  if (load_.wants_metrics) {
    rd_kafka_poll(producer_.get(), 0);
    statistics_.clear();  // Those from before the end.
    while (statistics_.empty() && now_us() - now < kStoppedWaitUs) rd_kafka_poll(producer_.get(), kWaitMs);
    result_.metrics = read_client_metrics(statistics_);
  }
  return result_;
}

}  // namespace

Result<ProduceResult> produce(const ProduceLoad& load, const ProduceReport& report) {
  ProducerRun run(load, report);
  TRY(run.connect());
  TRY(run.wait_for_topic());
  TRY(run.send_all());
  return run.finish();
}

}  // namespace penstock::perf
