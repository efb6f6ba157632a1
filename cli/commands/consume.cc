#include <algorithm>
#include <charconv>
#include <chrono>
#include <csignal>
#include <tuple>

#include <fmt/format.h>

#include "base/clock.h"
#include "base/random.h"
#include "base/text.h"
#include "cli/client/client_config.h"
#include "cli/client/kafka_tool.h"
#include "cli/framework/command.h"
#include "cli/framework/interrupt.h"
#include "cli/framework/output.h"
#include "cli/framework/refuse.h"
#include "cli/records/console_consumer.h"
#include "cli/records/console_formatter.h"
#include "cli/records/group_protocol_consumer.h"
#include "cli/records/schema_options.h"
#include "cli/records/topic_consumer.h"

namespace penstock::cli {

namespace {

using base::Errc;
using base::fail;
using base::Result;

constexpr OptionSpec kConsumeOptions[] = {
    {"topic", "TOPIC", "Topic to consume from, as an alternative to the TOPIC argument."},
    {"output", "text|json|yaml",
     "Output format: text prints values; json (one per line) and yaml print whole records (default text).",
     'o'},
    {"include", "REGEX", "Consume from all topics that match this regular expression."},
    {"whitelist", "REGEX", "Alias for --include."},
    {"bootstrap-server", "HOST:PORT",
     "Comma-separated list of brokers to connect to (default localhost:9092)."},
    {"broker-list", "HOST:PORT", "Alias for --bootstrap-server."},
    {"from-beginning", "", "Start at the earliest offset if there is no committed offset."},
    {"group", "GROUP", "Join this consumer group and commit offsets."},
    {"partition", "N", "Consume only from this partition."},
    {"offset", "OFFSET",
     "With --partition, the offset to start at: a number, earliest or latest (default latest)."},
    {"last", "N", "Start at the last N records of the topic, or of --partition."},
    {"since", "TIME", "Start at this time, such as 2026-01-31T09:00:00Z, or this long ago, such as 15m."},
    {"until", "TIME", "Stop before the first record at or after this time. Implies --exit-at-end."},
    {"exit-at-end", "", "Exit at the current end of the topic. By default, this starts at the beginning."},
    {"key", "KEY", "Print only records that have exactly this key.", 'k'},
    {"search", "TEXT",
     "Print only records that have this text, in any case, in their key, value or headers."},
    {"where", "PATH=VALUE",
     "Print only records whose value is JSON with this field, as in address.city=Paris."},
    {"raw", "", "Print the bytes of keys and values, and decode them only for --key, --search and --where."},
    {"max-messages", "N", "Exit after consuming this many records."},
    {"timeout-ms", "MS", "Exit if no record arrives for this many milliseconds."},
    {"isolation-level", "LEVEL",
     "Isolation level: read_committed or read_uncommitted (default read_uncommitted)."},
    {"formatter-property", "NAME=VALUE",
     "Formatter property that controls text output, such as print.key=true. Repeatable.", 0, true},
    {"property", "NAME=VALUE", "Alias for --formatter-property.", 0, true},
    {"formatter-config", "FILE", "File of formatter properties."},
    {"command-property", "NAME=VALUE", "Consumer property that overrides --command-config. Repeatable.", 0,
     true},
    {"consumer-property", "NAME=VALUE", "Alias for --command-property.", 0, true},
    {"command-config", "FILE", "Properties file for the consumer, such as TLS and SASL settings."},
    {"consumer.config", "FILE", "Alias for --command-config."},
    kSchemaRegistryOption,
    kSchemaRegistryConfigOption,
    kSchemaRegistrySecretsOption,
    kKeySchemaOption,
    kValueSchemaOption,
    kProtoPathOption,
    kSchemaFramingOption,
    {"key-deserializer", "CLASS", "Like --value-deserializer, for keys."},
    {"value-deserializer", "CLASS",
     "Print values as Short, Integer, Long, Float or Double, or undecoded as String. Kafka's class names "
     "work too."},
    {"skip-message-on-error", "", "Exit with status 0 even if some records could not be decoded."},
    {"enable-systest-events", "", ""},
    {"formatter", "CLASS", ""},
};

std::optional<std::string> take_property(base::Properties& properties, std::string_view name) {
  const auto found = properties.find(name);
  if (found == properties.end()) return std::nullopt;
  std::string value = std::move(found->second);
  properties.erase(found);
  return value;
}

Result<std::int64_t> read_start(const Options& options) {
  const auto text = options.value("offset");
  if (options.has("from-beginning") && text) {
    return fail(Errc::kInvalidArgument, "Options from-beginning and offset cannot be specified together.");
  }
  if (text && !options.has("partition")) {
    return fail(Errc::kInvalidArgument, "The partition is required when offset is specified.");
  }
  if (!text) return options.has("from-beginning") ? RD_KAFKA_OFFSET_BEGINNING : RD_KAFKA_OFFSET_END;
  const std::string lower = base::to_lower(*text);
  if (lower == "earliest") return RD_KAFKA_OFFSET_BEGINNING;
  if (lower == "latest") return RD_KAFKA_OFFSET_END;
  std::int64_t offset = -1;
  const auto [end, error] = std::from_chars(text->data(), text->data() + text->size(), offset);
  if (error != std::errc() || end != text->data() + text->size() || offset < 0) {
    return fail(
        Errc::kInvalidArgument,
        fmt::format(
            "The provided offset value '{}' is incorrect. Valid values are 'earliest', 'latest', or a "
            "non-negative long.",
            *text));
  }
  return offset;
}

Result<base::Properties> read_consumer_properties(const Options& options) {
  TRY_ASSIGN(auto properties, read_console_properties(options, "consumer.config"));
  if (properties.contains("group.id") && options.has("partition"))
    return refuse("Options group and partition cannot be specified together.");
  if (const auto level = options.value("isolation-level")) properties["isolation.level"] = *level;
  TRY_ASSIGN(properties, validated_properties(ClientType::kConsumer, options, std::move(properties)));
  if (!options.has("from-beginning")) return properties;
  const std::string reset = properties.try_emplace("auto.offset.reset", "earliest").first->second;
  if (reset == "earliest") return properties;
  return refuse(fmt::format(
      "Can't simultaneously specify --from-beginning and 'auto.offset.reset={}', please remove one option",
      reset));
}

// Returns nothing for a request that librdkafka serves: a group, a pattern, or one of Kafka's tool.
Result<std::optional<RecordRange>> read_range(const Options& options, const ConsumeRequest& request) {
  const std::int64_t now_ms = base::SystemClock().wall_ms();
  TRY_ASSIGN(std::optional<RecordRange> range, read_record_range(options, now_ms));
  const bool has_filter = options.has("key") || options.has("search") || options.has("where");
  if (range && (request.group || request.is_pattern))
    return refuse("--last, --since, --until and --exit-at-end cannot be combined with a group or --include");
  // A group would commit the offsets of records that were not printed.
  if (has_filter && request.group)
    return refuse("--key, --search and --where cannot be combined with a group");
  if (!range && (request.group || request.is_pattern || is_kafka_tool_mode())) return std::nullopt;
  if (!range) {
    range =
        RecordRange{.starts_at_end = request.start_offset == RD_KAFKA_OFFSET_END, .waits_for_topic = true};
    if (range->starts_at_end && !options.has("offset")) {
      if (property_or(request.consumer_properties, "auto.offset.reset", "") == "none") return std::nullopt;
      if (const auto age_ms = offset_reset_duration_ms(request.consumer_properties))
        range->since_ms = std::max<std::int64_t>(now_ms - *age_ms, 0);
      range->starts_at_end = !range->since_ms;
    }
  }
  range->partition = request.partition;
  if (options.has("offset")) range->starts_at_end = request.start_offset == RD_KAFKA_OFFSET_END;
  if (request.start_offset >= 0) range->start_offset = request.start_offset;
  return range;
}

Result<ConsumeRequest> read_consume_request(const Options& options) {
  ConsumeRequest request;
  request.flush = flush_output;
  for (const std::string_view name : {"topic", "include", "whitelist"}) {
    if (!options.has(name)) continue;
    if (!request.topic.empty()) {
      return fail(Errc::kInvalidArgument, "Exactly one of --topic and --include is needed, not both.");
    }
    request.topic = *options.value(name);
    request.is_pattern = name != "topic";
  }
  if (request.topic.empty() && !options.positional().empty()) request.topic = options.positional().front();
  if (request.topic.empty()) return fail(Errc::kInvalidArgument, "Missing required argument \"[topic]\"");
  TRY_ASSIGN(request.consumer_properties, read_consumer_properties(options));
  TRY_ASSIGN(const auto bootstrap, bootstrap_of(options, request.consumer_properties));
  request.bootstrap = join(bootstrap);
  request.group = take_property(request.consumer_properties, "group.id");
  TRY_ASSIGN(request.start_offset, read_start(options));
  // With --partition, Kafka's tool starts at the end whatever the property says. `penstock consume` honors
  // it.
  if (!is_kafka_tool_mode() && !options.has("offset") &&
      property_or(request.consumer_properties, "auto.offset.reset", "") == "earliest")
    request.start_offset = RD_KAFKA_OFFSET_BEGINNING;
  TRY_ASSIGN(const auto partition, options.number("partition", 0, INT32_MAX));
  if (partition && request.is_pattern) {
    return fail(Errc::kInvalidArgument, "The topic is required when partition is specified.");
  }
  if (partition) request.partition = static_cast<std::int32_t>(*partition);
  TRY_ASSIGN(const ConsoleLimits limits, read_console_limits(options));
  request.messages_max = limits.messages_max;
  request.timeout_ms = limits.timeout_ms;
  return request;
}

OutputRecord to_output(const rd_kafka_message_t& message) {
  OutputRecord record;
  record.partition = message.partition;
  record.offset = message.offset;
  rd_kafka_timestamp_type_t type = RD_KAFKA_TIMESTAMP_NOT_AVAILABLE;
  const std::int64_t timestamp = rd_kafka_message_timestamp(&message, &type);
  if (type != RD_KAFKA_TIMESTAMP_NOT_AVAILABLE) record.timestamp = timestamp;
  record.is_log_append_time = type == RD_KAFKA_TIMESTAMP_LOG_APPEND_TIME;
  const auto text = [](const void* data, std::size_t size) -> std::optional<std::string_view> {
    if (data == nullptr) return std::nullopt;
    return std::string_view(static_cast<const char*>(data), size);
  };
  record.key = text(message.key, message.key_len);
  record.value = text(message.payload, message.len);
  rd_kafka_headers_t* headers = nullptr;
  if (rd_kafka_message_headers(&message, &headers) == RD_KAFKA_RESP_ERR_NO_ERROR) {
    const char* name = nullptr;
    const void* value = nullptr;
    std::size_t size = 0;
    for (std::size_t i = 0;
         rd_kafka_header_get_all(headers, i, &name, &value, &size) == RD_KAFKA_RESP_ERR_NO_ERROR; ++i) {
      record.headers.emplace_back(name, text(value, size));
    }
  }
  return record;
}

// Reads until an end is met. `count` is what was written out, also when it fails.
Result<> read_and_print(TopicConsumer& consumer, const ConsumeRequest& request, ConsoleFormatter& formatter,
                        std::int64_t& count) {
  using Clock = std::chrono::steady_clock;
  constexpr int kPollMs = 200;
  constexpr std::size_t kUnwrittenBytesMax = 64 << 10;
  std::size_t unwritten_bytes = 0;  // This much is printed, but may still be buffered.
  const auto write_out = [&] {
    unwritten_bytes = 0;
    return consumer.checkpoint();
  };
  auto last_record = Clock::now();
  while (!is_interrupted() && (!request.messages_max || count < *request.messages_max)) {
    int wait_ms = kPollMs;
    if (request.timeout_ms) {
      const auto idle =
          std::chrono::duration_cast<std::chrono::milliseconds>(Clock::now() - last_record).count();
      if (idle >= *request.timeout_ms) break;
      wait_ms = static_cast<int>(std::min<std::int64_t>(kPollMs, *request.timeout_ms - idle));
    }
    // Output stays in the buffer only while more records are ready.
    TRY_ASSIGN(const KafkaMessage message, consumer.poll(unwritten_bytes > 0 ? 0 : wait_ms));
    last_record += consumer.take_lookup_time();
    if (!message) {
      TRY(write_out());
      continue;
    }
    const std::string_view topic = rd_kafka_topic_name(message->rkt);
    OutputRecord record = to_output(*message);
    const bool is_selected = formatter.selects(topic, record);
    const std::size_t printed_bytes = is_selected ? formatter.print(topic, std::move(record)) : 0;
    count += is_selected ? 1 : 0;
    unwritten_bytes += std::max(printed_bytes, message->len) + sizeof(*message);
    if (unwritten_bytes >= kUnwrittenBytesMax) TRY(write_out());
    if (request.timeout_ms) last_record = Clock::now();
  }
  TRY(write_out());
  return formatter.check_decoded();
}

// As in Kafka's tool, a consumer without a group joins one of its own, and by default commits nothing.
Result<int> run_own_consumer(const Options& options, ConsumeRequest request,
                             const std::optional<RecordRange>& range) {
  consumer::Settings settings;
  settings.group =
      request.group.value_or(fmt::format("console-consumer-{}", base::SystemRandom().below(UINT32_MAX)));
  settings.commits = request.group.has_value();
  settings.topic = request.topic;
  settings.is_pattern = request.is_pattern;
  return run_group_protocol_consumer(options, std::move(settings), std::move(request.consumer_properties),
                                     "console-consumer", range);
}

Result<int> consume_records(const Options& options, ConsumeRequest request) {
  TRY_ASSIGN(const auto range, read_range(options, request));
  const bool has_new_protocol = take_property(request.consumer_properties, "group.protocol") == "consumer";
  if (range || (has_new_protocol && !request.partition))
    return run_own_consumer(options, std::move(request), range);
  if (has_new_protocol) {
    // With --partition, the consumer joins no group, so the protocol makes no difference.
    request.consumer_properties.erase("group.remote.assignor");
  }
  request.consumer_properties.erase("bootstrap.servers");
  TRY_ASSIGN(ConsoleFormatter formatter, ConsoleFormatter::of(options));
  catch_interrupts();
  std::int64_t count = 0;
  Result<> done;
  {
    TRY_ASSIGN(TopicConsumer consumer, TopicConsumer::open(request));
    done = read_and_print(consumer, request, formatter, count);
  }
  return finish_console_consumer(done, count);
}

Result<int> run_consume(const Options& options) {
  TRY_ASSIGN(ConsumeRequest request, read_consume_request(options));
  if (!request.group) return consume_records(options, std::move(request));
  // A member that a closed pipe ended at once would block its group until its session expires.
  const auto on_closed_pipe = std::signal(SIGPIPE, SIG_IGN);
  Result<int> status = consume_records(options, std::move(request));
  std::ignore = std::signal(SIGPIPE, on_closed_pipe);
  if (is_output_closed()) std::ignore = std::raise(SIGPIPE);
  return status;
}

}  // namespace

extern const Command consume_command;
const Command consume_command = {
    .name = "consume",
    .tool_name = "kafka-console-consumer",
    .summary = "Consume records from a topic and print them to standard output.",
    .synopsis = "TOPIC | --topic TOPIC  [options]",
    .details =
        "formatter properties: print.key, print.value (default true), print.headers, print.partition, "
        "print.offset,\n"
        "print.timestamp, key.separator (default tab), line.separator (default newline),\n"
        "headers.separator (default ','), null.literal.\n\n"
        "In JSON and YAML, a key, value or header that is not valid UTF-8 is printed as keyBase64 or "
        "valueBase64.\n\n"
        "examples:\n"
        "  penstock consume orders --last 10 --exit-at-end --schema-registry http://localhost:8081\n"
        "  penstock consume orders --since 2h --until 1h --value-schema order.proto\n"
        "  penstock consume orders --exit-at-end --key id7 --where status=failed -o json\n"
        "  penstock consume test --from-beginning --max-messages 10 -o json\n"
        "  kafka-console-consumer.sh --topic test --from-beginning --property print.key=true\n"
        "  kafka-console-consumer.sh --topic test --group readers --timeout-ms 5000\n"
        "  kafka-console-consumer.sh --topic test --group readers --command-property group.protocol=consumer",
    .options = kConsumeOptions,
    .run = run_consume,
    .arguments = "[TOPIC]",
};

}  // namespace penstock::cli
