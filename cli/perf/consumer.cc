#include "cli/perf/consumer.h"

#include <fmt/format.h>

#include "base/random.h"
#include "cli/framework/interrupt.h"
#include "cli/records/topic_consumer.h"

namespace penstock::perf {

using base::Result;

namespace {

constexpr int kPollMs = 100;  // Between looks at Ctrl-C and the time.
constexpr std::int64_t kStatisticsWaitUs = 3'000'000;

// What librdkafka's callbacks have seen.
struct Seen {
  std::int64_t joining_us = 0;
  std::optional<std::int64_t> joins_since_us;  // While it has no partitions.
  int partitions = 0;
  std::string statistics;

  std::int64_t joining_until(std::int64_t now) const {
    return joining_us + (joins_since_us ? now - *joins_since_us : 0);
  }
};

void on_rebalance(rd_kafka_t* consumer, rd_kafka_resp_err_t what, rd_kafka_topic_partition_list_t* partitions,
                  void* opaque) {
  Seen& seen = *static_cast<Seen*>(opaque);
  const bool is_given = what == RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS;
  if (std::string_view(rd_kafka_rebalance_protocol(consumer)) == "COOPERATIVE") {
    rd_kafka_error_t* error = is_given ? rd_kafka_incremental_assign(consumer, partitions)
                                       : rd_kafka_incremental_unassign(consumer, partitions);
    if (error != nullptr) cli::report_client_error(rd_kafka_error_string(error));
    rd_kafka_error_destroy(error);
    seen.partitions += is_given ? partitions->cnt : -partitions->cnt;
  } else {
    rd_kafka_assign(consumer, is_given ? partitions : nullptr);
    seen.partitions = is_given ? partitions->cnt : 0;
  }
  const std::int64_t now = now_us();
  seen.joining_us = seen.joining_until(now);
  seen.joins_since_us = seen.partitions > 0 ? std::nullopt : std::optional(now);
}

int on_statistics(rd_kafka_t*, char* text, std::size_t size, void* opaque) {
  static_cast<Seen*>(opaque)->statistics.assign(text, size);
  return 0;
}

cli::ConsumeRequest request_of(const ConsumeLoad& load, Seen& seen) {
  cli::ConsumeRequest request;
  request.topic = load.topic;
  request.is_pattern = load.is_pattern;
  request.bootstrap = load.bootstrap;
  request.group = load.group.empty() ? fmt::format("perf-consumer-{}", base::SystemRandom().below(UINT32_MAX))
                                     : load.group;
  base::Properties& properties = request.consumer_properties = load.properties;
  properties.erase("bootstrap.servers");
  // As in Kafka's tool, options and their defaults replace these properties.
  for (const auto& [name, value] :
       base::Properties{{"group.id", *request.group},
                        {"auto.offset.reset", load.is_from_latest ? "latest" : "earliest"},
                        {"receive.buffer.bytes", std::to_string(load.socket_bytes)},
                        {"max.partition.fetch.bytes", std::to_string(load.fetch_bytes)}}) {
    if (cli::property_or(properties, name, value) != value)
      cli::warn_ignored_property(name, fmt::format("this tool sets it to {}", value));
    properties[name] = value;
  }
  properties["enable.auto.offset.store"] = "true";
  properties.try_emplace("client.id", "perf-consumer-client");
  // librdkafka pauses for up to a second when its queue is full, which would be measured instead of brokers.
  properties.try_emplace("queued.min.messages", "1000000");
  properties.try_emplace("queued.max.messages.kbytes", "262144");
  // So would a first fetch that is only for an empty partition, and that the others wait behind.
  properties.try_emplace("fetch.wait.max.ms", "10");
  if (load.wants_metrics) properties["statistics.interval.ms"] = kStatisticsIntervalMs;
  request.prepare = [&seen](rd_kafka_conf_t* config) {
    rd_kafka_conf_set_rebalance_cb(config, on_rebalance);
    rd_kafka_conf_set_stats_cb(config, on_statistics);
    rd_kafka_conf_set_opaque(config, &seen);
  };
  return request;
}

Received elapsed_since(const Received& before, const Received& now) {
  return {{now.records - before.records, now.bytes - before.bytes, now.elapsed_us - before.elapsed_us},
          now.joining_us - before.joining_us};
}

// Statistics come only to who polls; paused, that reads no record which would then be committed.
ClientMetrics final_metrics(cli::TopicConsumer& consumer, Seen& seen) {
  const std::int64_t start_us = now_us();
  seen.statistics.clear();
  while (seen.statistics.empty() && now_us() - start_us < kStatisticsWaitUs) {
    consumer.pause();
    if (!consumer.poll(kPollMs)) break;
  }
  return read_client_metrics(seen.statistics);
}

}  // namespace

Result<ConsumeResult> consume(const ConsumeLoad& load, const ConsumeReport& report) {
  Seen seen;
  const cli::ConsumeRequest request = request_of(load, seen);
  TRY_ASSIGN(auto consumer, cli::TopicConsumer::open(request));
  const std::int64_t start_us = now_us();
  seen.joins_since_us = start_us;
  std::int64_t last_record_us = start_us;
  ConsumeResult result;
  Received& all = result.all;
  Received reported;
  while (all.records < load.records && !result.has_timed_out && !cli::is_interrupted()) {
    TRY_ASSIGN(const cli::KafkaMessage message, consumer.poll(kPollMs));
    const std::int64_t now = now_us();
    all.elapsed_us = now - start_us;
    all.joining_us = seen.joining_until(now);
    if (!message) {
      result.has_timed_out = (now - last_record_us) / 1000 > load.timeout_ms;
      continue;
    }
    last_record_us = now;
    ++all.records;
    all.bytes += static_cast<std::int64_t>(message->key_len + message->len);
    if ((all.elapsed_us - reported.elapsed_us) / 1000 < load.report_ms) continue;
    if (report) report(elapsed_since(reported, all), all);
    reported = all;
  }
  if (load.wants_metrics) result.metrics = final_metrics(consumer, seen);
  return result;
}

}  // namespace penstock::perf
