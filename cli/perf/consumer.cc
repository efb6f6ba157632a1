#include "cli/perf/consumer.h"

#include <fmt/format.h>

#include "base/random.h"
#include "cli/framework/interrupt.h"
#include "cli/records/topic_consumer.h"

namespace penstock::perf {

using base::Result;

namespace {

constexpr int kPollMs = 100;  // Between looks at Ctrl-C and the time.
constexpr std::int64_t kCheckpointIntervalUs = 100'000;
constexpr std::int64_t kStatisticsWaitUs = 3'000'000;

// What librdkafka's callbacks have seen.
struct Seen {
  std::int64_t joining_us = 0;
  std::optional<std::int64_t> joins_since_us;  // While it has no partitions.
  std::string statistics;

  std::int64_t joining_until(std::int64_t now) const {
    return joining_us + (joins_since_us ? now - *joins_since_us : 0);
  }
};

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
  properties.try_emplace("check.crcs", "false");  // Kafka's tool does not verify checksums either.
  properties.try_emplace("client.id", "perf-consumer-client");
  // librdkafka pauses for up to a second when its queue is full, which would be measured instead of brokers.
  properties.try_emplace("queued.min.messages", "1000000");
  properties.try_emplace("queued.max.messages.kbytes", "262144");
  // So would a first fetch that is only for an empty partition, and that the others wait behind.
  properties.try_emplace("fetch.wait.max.ms", "10");
  if (load.wants_metrics) properties["statistics.interval.ms"] = kStatisticsIntervalMs;
  request.on_assignment = [&seen](int partition_count) {
    const std::int64_t now = now_us();
    seen.joining_us = seen.joining_until(now);
    seen.joins_since_us = partition_count > 0 ? std::nullopt : std::optional(now);
  };
  request.on_statistics = [&seen](std::string_view text) { seen.statistics = text; };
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
  std::int64_t last_checkpoint_us = start_us;
  ConsumeResult result;
  Received& all = result.all;
  Received reported;
  while (all.records < load.records && !result.has_timed_out && !cli::is_interrupted()) {
    TRY_ASSIGN(const cli::KafkaMessage message, consumer.poll(kPollMs));
    const std::int64_t now = now_us();
    all.elapsed_us = now - start_us;
    all.joining_us = seen.joining_until(now);
    if (now - last_checkpoint_us >= kCheckpointIntervalUs) {
      TRY(consumer.checkpoint());
      last_checkpoint_us = now;
    }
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
  TRY(consumer.checkpoint());
  if (load.wants_metrics) result.metrics = final_metrics(consumer, seen);
  return result;
}

}  // namespace penstock::perf
