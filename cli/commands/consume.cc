#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstdio>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/config_text.h"
#include "base/text.h"
#include "cli/client/answer.h"
#include "cli/client/client_config.h"
#include "cli/client/kafka_tool.h"
#include "cli/client/tool_rules.h"
#include "cli/framework/command.h"
#include "cli/framework/interrupt.h"
#include "cli/framework/output.h"
#include "cli/framework/refuse.h"
#include "cli/records/record_printer.h"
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
    {"skip-message-on-error", "", ""},
    {"enable-systest-events", "", ""},
    {"formatter", "CLASS", ""},
    {"key-deserializer", "CLASS", ""},
    {"value-deserializer", "CLASS", ""},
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

// Flags replace --command-property, which replaces the file. The group must be the same in all three.
Result<base::Properties> read_consumer_properties(const Options& options) {
  TRY(allow_one(options, "consumer.config,command-config"));
  TRY(allow_one(options, "consumer-property,command-property"));
  std::set<std::string> groups;
  const auto note_group = [&groups](const base::Properties& source) {
    if (source.contains("group.id")) groups.emplace(base::trim_config_value(source.at("group.id")));
  };
  for (const char* option : {"consumer.config", "command-config"}) {
    if (!options.has(option)) continue;
    TRY_ASSIGN(const auto from_file, load_properties_file(*options.value(option)));
    note_group(from_file);
  }
  TRY_ASSIGN(const auto from_pairs, properties_of(options, {}, {"consumer-property", "command-property"}));
  note_group(from_pairs);
  TRY_ASSIGN(auto properties, properties_of(options, {"consumer.config", "command-config"},
                                            {"consumer-property", "command-property"}));
  if (const auto group = options.value("group")) {
    properties["group.id"] = *group;
    note_group(properties);
  }
  if (groups.size() > 1) {
    return refuse(fmt::format(
        "The group ids provided in different places (--group, --command-property and --command-config) do "
        "not match. Detected group ids: '{}'",
        fmt::join(groups, "', '")));
  }
  if (!groups.empty() && options.has("partition"))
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

// Records are printed as their bytes, as Java's default formatter and StringDeserializer print them.
void warn_of_java_classes(const Options& options, const base::Properties& formatting) {
  const auto warn = [](std::string_view name, std::string_view java_class) {
    for (const char* known : {"DefaultMessageFormatter", "StringDeserializer"}) {
      if (java_class.empty() || java_class.ends_with(known)) return;
    }
    fmt::print(stderr, "WARN Ignoring {}: this tool cannot load {}, and prints the raw bytes.\n", name,
               java_class);
  };
  for (const std::string option : {"formatter", "key-deserializer", "value-deserializer"})
    warn("--" + option, options.value_or(option, ""));
  for (const char* name : {"key.deserializer", "value.deserializer", "headers.deserializer"})
    warn(name, base::trim_config_value(property_or(formatting, name, "")));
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
  take_property(request.consumer_properties, "bootstrap.servers");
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
  TRY_ASSIGN(request.messages_max, options.number("max-messages", -1, INT64_MAX));
  if (request.messages_max == -1) request.messages_max.reset();
  TRY_ASSIGN(request.timeout_ms, options.number("timeout-ms", 0, INT32_MAX));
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
Result<> read_and_print(TopicConsumer& consumer, const ConsumeRequest& request, const RecordPrinter& printer,
                        Format format, std::int64_t& count) {
  using Clock = std::chrono::steady_clock;
  constexpr int kPollMs = 200;
  constexpr std::size_t kUnwrittenBytesMax = 64 << 10;
  std::string out;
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
      if (idle >= *request.timeout_ms) {
        TRY(write_out());
        return fail(Errc::kTimedOut, "no record arrived within --timeout-ms");
      }
      wait_ms = static_cast<int>(std::min<std::int64_t>(kPollMs, *request.timeout_ms - idle));
    }
    // Output stays in the buffer only while more records are ready.
    TRY_ASSIGN(const KafkaMessage message, consumer.poll(unwritten_bytes > 0 ? 0 : wait_ms));
    last_record += consumer.take_lookup_time();
    if (!message) {
      TRY(write_out());
      continue;
    }
    out.clear();
    if (format == Format::kTable) {
      printer.append(to_output(*message), out);
    } else {
      out = formatted(record_json(rd_kafka_topic_name(message->rkt), to_output(*message)), format, true);
    }
    write_verbatim(out);
    ++count;
    unwritten_bytes += std::max(out.size(), message->len) + sizeof(*message);
    if (unwritten_bytes >= kUnwrittenBytesMax) TRY(write_out());
    last_record = Clock::now();
  }
  return write_out();
}

Result<int> run_consume(const Options& options) {
  TRY_ASSIGN(const ConsumeRequest request, read_consume_request(options));
  TRY(allow_one(options, "property,formatter-property"));
  TRY_ASSIGN(const auto formatting,
             properties_of(options, {"formatter-config"}, {"property", "formatter-property"}));
  warn_of_java_classes(options, formatting);
  const RecordPrinter printer(formatting);
  TRY_ASSIGN(const Format format, format_of(options));
  if (format != Format::kTable && !formatting.empty())
    return fail(
        Errc::kInvalidArgument,
        "formatter properties apply only to text output; JSON and YAML always contain the whole record");
  catch_interrupts();
  std::int64_t count = 0;
  Result<> done;
  {
    TRY_ASSIGN(TopicConsumer consumer, TopicConsumer::open(request));
    done = read_and_print(consumer, request, printer, format, count);
  }
  // Silence for --timeout-ms is how a bounded read ends, not a failure.
  // So is a closed pipe, as in `kafka-console-consumer.sh | head -1`.
  const bool is_quiet =
      !done && (done.error().code() == Errc::kTimedOut || (is_kafka_tool_mode() && is_output_closed()));
  if (!done && !is_quiet) fmt::print(stderr, "ERROR {}\n", done.error().what());
  fmt::print(stderr, "Processed a total of {} messages\n", count);
  return done || is_quiet ? 0 : 1;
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
        "  penstock consume test --from-beginning --max-messages 10 -o json\n"
        "  kafka-console-consumer.sh --topic test --from-beginning --property print.key=true\n"
        "  kafka-console-consumer.sh --topic test --group readers --timeout-ms 5000",
    .options = kConsumeOptions,
    .run = run_consume,
    .arguments = "[TOPIC]",
};

}  // namespace penstock::cli
