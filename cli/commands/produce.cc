#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <charconv>
#include <chrono>
#include <cstring>
#include <functional>

#include <fmt/format.h>

#include "base/text.h"
#include "base/text_decoding.h"
#include "cli/client/client_config.h"
#include "cli/client/kafka_tool.h"
#include "cli/client/rdkafka_handle.h"
#include "cli/client/rdkafka_security.h"
#include "cli/client/tool_rules.h"
#include "cli/framework/command.h"
#include "cli/framework/interrupt.h"
#include "cli/framework/output.h"
#include "cli/framework/progress.h"
#include "cli/framework/refuse.h"
#include "cli/records/line_reader.h"
#include "cli/records/record_encoder.h"
#include "cli/records/schema_options.h"

namespace penstock::cli {

namespace {

using base::Errc;
using base::fail;
using base::Properties;
using base::Result;

constexpr OptionSpec kProduceOptions[] = {
    {"topic", "TOPIC", "Topic to produce to, as an alternative to the TOPIC argument."},
    {"key-separator", "TEXT", "Split each line into a key and a value at the first occurrence of this text.",
     'K'},
    {"bootstrap-server", "HOST:PORT",
     "Comma-separated list of brokers to connect to (default localhost:9092)."},
    {"broker-list", "HOST:PORT", "Alias for --bootstrap-server."},
    {"reader-property", "NAME=VALUE",
     "Reader property that controls how lines are parsed, such as parse.key=true. Repeatable.", 0, true},
    {"property", "NAME=VALUE", "Alias for --reader-property.", 0, true},
    {"reader-config", "FILE", "File of reader properties."},
    {"command-property", "NAME=VALUE", "Producer property that overrides --command-config. Repeatable.", 0,
     true},
    {"producer-property", "NAME=VALUE", "Alias for --command-property.", 0, true},
    {"command-config", "FILE", "Properties file for the producer, such as TLS and SASL settings."},
    {"producer.config", "FILE", "Alias for --command-config."},
    {"schema-registry", "URL",
     "Encode each line of JSON with this registry's latest schemas of TOPIC-value and TOPIC-key."},
    kSchemaRegistryConfigOption,
    kSchemaRegistrySecretsOption,
    {"value-subject", "SUBJECT", "Encode values with the latest schema of this subject."},
    {"value-schema-id", "ID",
     "Encode values with this registered schema. With a schema file, write this ID without checking it."},
    {"value-schema", "FILE",
     "Encode values with this Avro, Protobuf or JSON schema. For Avro, repeat the option to give referenced "
     "schemas first.",
     0, true},
    {"value-message", "NAME", "Protobuf message of the values (default: the schema's first)."},
    {"key-subject", "SUBJECT", "Like --value-subject, for keys."},
    {"key-schema-id", "ID", "Like --value-schema-id, for keys."},
    {"key-schema", "FILE", "Like --value-schema, for keys. Repeatable.", 0, true},
    {"key-message", "NAME", "Like --value-message, for keys."},
    {"avro-json", "avro|plain",
     "JSON form of Avro records: avro is Avro's own JSON encoding, and plain is what consume prints "
     "(default)."},
    kProtoPathOption,
    kSchemaFramingOption,
    {"request-required-acks", "ACKS",
     "Acknowledgments required (acks): 0, 1, or -1 for all in-sync replicas (default -1)."},
    {"compression-codec", "CODEC",
     "Compression codec: none, gzip, snappy, lz4 or zstd. Without a value, gzip is used.", 0, false, "gzip"},
    {"sync", "", "Wait for each record to be acknowledged before sending the next."},
    {"batch-size", "BYTES", "Maximum size of a batch for one partition (batch.size)."},
    {"timeout", "MS", "Time to wait for more records to fill a batch, as linger.ms (default 5)."},
    {"request-timeout-ms", "MS", "Timeout of each produce request (request.timeout.ms)."},
    {"message-send-max-retries", "N", "Number of times to retry a failed request (retries)."},
    {"retry-backoff-ms", "MS", "Time to wait before retrying a failed request (retry.backoff.ms)."},
    {"metadata-expiry-ms", "MS", ""},
    {"max-block-ms", "MS", ""},
    {"max-memory-bytes", "BYTES", ""},
    {"max-partition-memory-bytes", "BYTES", ""},
    {"socket-buffer-size", "BYTES", ""},
    {"line-reader", "CLASS", ""},
};

// Options that replace a property, in this order.
constexpr std::pair<std::string_view, const char*> kProperties[] = {
    {"request-required-acks", "acks"},
    {"compression-codec", "compression.type"},
    {"batch-size", "batch.size"},
    {"max-partition-memory-bytes", "batch.size"},
    {"timeout", "linger.ms"},
    {"request-timeout-ms", "request.timeout.ms"},
    {"message-send-max-retries", "retries"},
    {"retry-backoff-ms", "retry.backoff.ms"},
    {"metadata-expiry-ms", "metadata.max.age.ms"},
    {"socket-buffer-size", "send.buffer.bytes"},
    {"max-block-ms", "max.block.ms"},
    {"max-memory-bytes", "buffer.memory"},
};

constexpr std::size_t kRecordBytesMax = 1 << 20;  // Java's max.request.size.

// What became of the lines. Each that was not sent is named, up to a number; then they are only counted.
class Delivery {
 public:
  void fail(std::int64_t line, const std::string& topic, std::optional<std::size_t> key_bytes,
            std::optional<std::size_t> value_bytes, std::string_view why) {
    constexpr std::int64_t kNamedMax = 20;
    if (++failed_ > kNamedMax) return;
    const auto size = [](std::optional<std::size_t> bytes) {
      return bytes ? fmt::format("{} bytes", *bytes) : std::string("null");
    };
    fmt::print(
        stderr,
        "ERROR line {}: Error when sending message to topic {} with key: {}, value: {} with error: {}\n",
        line, topic, size(key_bytes), size(value_bytes), why);
  }
  void succeed() { ++written_; }
  std::int64_t written() const { return written_; }
  // Returns whether all were sent.
  bool finish() const {
    if (failed_ > 0) fmt::print(stderr, "ERROR Lines that were not sent: {}\n", failed_);
    return failed_ == 0;
  }

 private:
  std::int64_t failed_ = 0;
  std::int64_t written_ = 0;
};

// The line's number goes with the record, as librdkafka's opaque pointer.
void* to_opaque(std::int64_t line) { return reinterpret_cast<void*>(static_cast<std::intptr_t>(line)); }

void on_delivery(rd_kafka_t*, const rd_kafka_message_t* message, void* opaque) {
  if (message->err == RD_KAFKA_RESP_ERR_NO_ERROR) return static_cast<Delivery*>(opaque)->succeed();
  const auto size = [](const void* data, std::size_t bytes) {
    return data == nullptr ? std::nullopt : std::optional(bytes);
  };
  const bool is_stopped =
      message->err == RD_KAFKA_RESP_ERR__PURGE_QUEUE || message->err == RD_KAFKA_RESP_ERR__PURGE_INFLIGHT;
  // librdkafka also purges its records after a fatal error, which it reports separately.
  const char* why_stopped = is_interrupted() ? "interrupted before a broker acknowledged the record"
                                             : "the producer has stopped because of the error above";
  static_cast<Delivery*>(opaque)->fail(
      static_cast<std::int64_t>(reinterpret_cast<std::intptr_t>(message->_private)),
      rd_kafka_topic_name(message->rkt), size(message->key, message->key_len),
      size(message->payload, message->len), is_stopped ? why_stopped : rd_kafka_err2str(message->err));
}

Result<Properties> read_producer_properties(const Options& options) {
  TRY(allow_one(options, "command-config,producer.config"));
  TRY(allow_one(options, "command-property,producer-property"));
  TRY_ASSIGN(auto properties, properties_of(options, {"producer.config", "command-config"},
                                            {"producer-property", "command-property"}));
  for (const auto& [option, property] : kProperties) {
    if (const auto value = options.value(option)) properties[property] = *value;
  }
  if (properties.contains("transactional.id"))
    return refuse("transactional.id cannot be set: the console producer does not use transactions");
  return validated_properties(ClientType::kProducer, options, std::move(properties));
}

Result<KafkaHandle> make_producer(const Options& options, Properties properties, Delivery& delivery) {
  TRY_ASSIGN(const auto bootstrap, bootstrap_of(options, properties));
  properties.erase("bootstrap.servers");
  TRY_ASSIGN(properties, secured_for_rdkafka(std::move(properties), join(bootstrap)));
  RdKafkaConfig config;
  TRY(config.set("bootstrap.servers", join(bootstrap)));
  TRY(config.set("client.id", "console-producer"));
  TRY(config.set("message.max.bytes", std::to_string(kRecordBytesMax)));
  TRY(config.set_java(ClientType::kProducer, properties));
  rd_kafka_conf_set_dr_msg_cb(config.raw(), on_delivery);
  rd_kafka_conf_set_opaque(config.raw(), &delivery);
  return config.make(RD_KAFKA_PRODUCER);
}

// How long a line may be, which is how large a record may be: the rest of a longer one need not be kept.
std::size_t line_bytes_max(rd_kafka_t* producer) {
  char text[32];
  std::size_t size = sizeof text;
  std::size_t bytes = kRecordBytesMax;
  if (rd_kafka_conf_get(rd_kafka_conf(producer), "message.max.bytes", text, &size) == RD_KAFKA_CONF_OK) {
    std::from_chars(text, text + std::strlen(text), bytes);
  }
  return bytes;
}

// Returns when the record is in librdkafka's queue, which is bounded. ERRORS: why the record is refused.
Result<> send(rd_kafka_t* producer, const std::string& topic, const InputRecord& record, std::int64_t line,
              std::optional<int> block_ms) {
  const auto start = std::chrono::steady_clock::now();
  const auto data = [](const std::optional<std::string>& text) -> void* {
    return text ? const_cast<char*>(text->data()) : nullptr;
  };
  while (!is_interrupted()) {
    rd_kafka_headers_t* headers = rd_kafka_headers_new(record.headers.size());
    for (const auto& [key, value] : record.headers) {
      rd_kafka_header_add(headers, key.data(), static_cast<ssize_t>(key.size()), data(value),
                          value ? static_cast<ssize_t>(value->size()) : 0);
    }
    rd_kafka_vu_t parts[6]{};
    parts[0].vtype = RD_KAFKA_VTYPE_TOPIC;
    parts[0].u.cstr = topic.c_str();
    parts[1].vtype = RD_KAFKA_VTYPE_MSGFLAGS;
    parts[1].u.i = RD_KAFKA_MSG_F_COPY;
    parts[2].vtype = RD_KAFKA_VTYPE_KEY;
    parts[2].u.mem = {data(record.key), record.key ? record.key->size() : 0};
    parts[3].vtype = RD_KAFKA_VTYPE_VALUE;
    parts[3].u.mem = {data(record.value), record.value ? record.value->size() : 0};
    parts[4].vtype = RD_KAFKA_VTYPE_HEADERS;
    parts[4].u.headers = headers;
    parts[5].vtype = RD_KAFKA_VTYPE_OPAQUE;
    parts[5].u.ptr = to_opaque(line);
    const std::unique_ptr<rd_kafka_error_t, RdKafkaFree<rd_kafka_error_t, rd_kafka_error_destroy>> error(
        rd_kafka_produceva(producer, parts, std::size(parts)));
    if (!error) return {};
    rd_kafka_headers_destroy(headers);
    if (rd_kafka_error_code(error.get()) != RD_KAFKA_RESP_ERR__QUEUE_FULL) {
      return fail(Errc::kInvalidArgument, rd_kafka_error_string(error.get()));
    }
    if (rd_kafka_outq_len(producer) == 0)
      return fail(Errc::kLimitExceeded, "the record is larger than buffer.memory");
    if (block_ms && std::chrono::steady_clock::now() - start >= std::chrono::milliseconds(*block_ms))
      return fail(Errc::kTimedOut,
                  fmt::format("the producer buffer was still full after {} ms (max.block.ms)", *block_ms));
    rd_kafka_poll(producer, 100);
  }
  return fail(Errc::kCancelled, "interrupted before a broker acknowledged the record");
}

// Returns nothing for a blank line between lines of JSON. ERRORS: the line cannot be parsed or encoded.
Result<std::optional<InputRecord>> record_of_line(const LineSplitter::Line& line, LineReader& reader,
                                                  const RecordEncoder& encoder) {
  const auto invalid = [number = reader.line_number() + 1](std::string_view why) {
    return refuse(fmt::format("line {}: {}", number, why));
  };
  std::string_view text = line.text;
  if (line.size > text.size()) return invalid(fmt::format("The line is longer than {} bytes", text.size()));
  if (encoder.has_schema() && text.starts_with(base::kByteOrderMark))
    text.remove_prefix(base::kByteOrderMark.size());
  if (encoder.has_schema() && base::trim(text).empty()) {
    reader.skip();
    return std::nullopt;
  }
  TRY_ASSIGN(InputRecord record, reader.read(text));
  const Result<> encoded = encoder.encode(record);
  if (encoded) return record;
  const std::string& why = encoded.error().what();
  if (why.contains("invalid literal")) return invalid(why + "; put a string in double quotes");
  return invalid(why.contains("end of input") ? why + "; put each record on one line, as jq -c does" : why);
}

struct Sender {
  rd_kafka_t* producer;
  const std::string& topic;
  LineReader& reader;
  const RecordEncoder& encoder;
  Delivery& delivery;
  bool is_sync;
  std::size_t line_bytes_max;
  std::optional<int> block_ms;  // max.block.ms. Without it, a record waits until its delivery times out.
  bool has_metadata = false;

  Result<> enqueue(const InputRecord& record) {
    if (block_ms && !has_metadata) TRY(await_topic_metadata(producer, topic, *block_ms));
    has_metadata = true;
    return send(producer, topic, record, reader.line_number(), block_ms);
  }

  // A line that cannot be sent costs the others nothing. ERRORS: a line that cannot be read or encoded.
  Result<> take(const LineSplitter::Line& line) {
    if (line.size > line_bytes_max && !encoder.has_schema()) {
      reader.skip();
      delivery.fail(reader.line_number(), topic, std::nullopt, line.size,
                    fmt::format("the line is longer than {} bytes (max.request.size)", line_bytes_max));
      return {};
    }
    TRY_ASSIGN(const auto record, record_of_line(line, reader, encoder));
    if (!record) return {};
    const auto sent = enqueue(*record);
    if (!sent) {
      const auto size = [](const std::optional<std::string>& text) {
        return text ? std::optional(text->size()) : std::nullopt;
      };
      delivery.fail(reader.line_number(), topic, size(record->key), size(record->value), sent.error().what());
    }
    while (is_sync && !is_interrupted() && rd_kafka_outq_len(producer) > 0) rd_kafka_poll(producer, 100);
    return {};
  }
};

Result<> for_each_input_line(rd_kafka_t* producer, std::size_t line_limit,
                             const std::function<Result<>(const LineSplitter::Line&)>& take) {
  constexpr std::size_t kReadBytes = 64 << 10;
  const bool prompts = ::isatty(STDIN_FILENO) == 1 && ::isatty(STDOUT_FILENO) == 1;
  std::string buffer(kReadBytes, '\0');
  LineSplitter lines(line_limit);
  for (bool is_end = false; !is_end && !is_interrupted();) {
    if (prompts) {
      print_out(">");
      (void)flush_output();
    }
    const ssize_t size = ::read(STDIN_FILENO, buffer.data(), buffer.size());
    if (size < 0 && errno == EINTR) continue;
    if (size < 0) return fail(base::Error::from_errno(errno, "Failed to read standard input"));
    is_end = size == 0;
    lines.add(std::string_view(buffer).substr(0, static_cast<std::size_t>(size)));
    while (const auto line = lines.next(is_end)) TRY(take(*line));
    rd_kafka_poll(producer, 0);
  }
  return {};
}

// Encodes a regular file without sending it, and rewinds it. A pipe can be read only once, and may never end.
Result<> check_input_file(const Sender& sender) {
  struct stat status{};
  if (::fstat(STDIN_FILENO, &status) != 0 || !S_ISREG(status.st_mode)) return {};
  const off_t start = ::lseek(STDIN_FILENO, 0, SEEK_CUR);
  LineReader reader = sender.reader;
  TRY(for_each_input_line(sender.producer, sender.line_bytes_max,
                          [&](const LineSplitter::Line& line) -> Result<> {
                            TRY(record_of_line(line, reader, sender.encoder));
                            return {};
                          }));
  if (is_interrupted()) return fail(Errc::kCancelled, "Interrupted while checking standard input");
  if (::lseek(STDIN_FILENO, start, SEEK_SET) < 0)
    return fail(base::Error::from_errno(errno, "Failed to rewind standard input"));
  return {};
}

Result<> read_and_send(Sender& sender) {
  if (sender.encoder.has_schema()) TRY(check_input_file(sender));
  return for_each_input_line(sender.producer, sender.line_bytes_max,
                             [&](const LineSplitter::Line& line) { return sender.take(line); });
}

// What was read is sent, however long it takes: librdkafka gives each record up in its own time. Who stops
// the command does not wait for that.
void wait_for_brokers(rd_kafka_t* producer) {
  constexpr int kWaitMs = 100;
  constexpr int kWaitStoppedMs = 3000;
  int stopped_ms = 0;
  Progress progress("waiting for the brokers");
  while (rd_kafka_flush(producer, kWaitMs) == RD_KAFKA_RESP_ERR__TIMED_OUT) {
    progress.set(
        fmt::format("waiting for the brokers to acknowledge {} records", rd_kafka_outq_len(producer)));
    if (!is_interrupted()) continue;
    stopped_ms += kWaitMs;
    if (stopped_ms >= kWaitStoppedMs)
      rd_kafka_purge(producer, RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_INFLIGHT);
  }
}

Result<int> run_produce(const Options& options) {
  auto topic = options.value("topic");
  if (!topic && !options.positional().empty()) topic = options.positional().front();
  if (!topic) return fail(Errc::kInvalidArgument, "Missing required argument \"[topic]\"");
  TRY(allow_one(options, "reader-property,property"));
  if (const auto name = options.value("line-reader"); name && !name->ends_with("LineMessageReader"))
    fmt::print(stderr, "WARN Ignoring --line-reader: this tool cannot load {}.\n", *name);
  TRY_ASSIGN(Properties reader_properties,
             properties_of(options, {"reader-config"}, {"property", "reader-property"}));
  if (const auto separator = options.value("key-separator")) {
    reader_properties["parse.key"] = "true";
    reader_properties["key.separator"] = *separator;
  }
  TRY_ASSIGN(LineReader reader, LineReader::make(reader_properties));
  const auto chosen = RecordEncoder::of(options, *topic, reader.parses_key());
  // A registry that is down is not a usage error.
  if (!chosen && (chosen.error().code() == Errc::kTimedOut || chosen.error().code() == Errc::kUnavailable)) {
    fmt::print(stderr, "ERROR {}\n", chosen.error().what());
    return 1;
  }
  if (!chosen) return fail(chosen.error());
  const RecordEncoder& encoder = *chosen;
  Delivery delivery;
  TRY_ASSIGN(const Properties properties, read_producer_properties(options));
  TRY_ASSIGN(const KafkaHandle producer, make_producer(options, properties, delivery));
  catch_interrupts();
  const auto block_ms = integer_property(properties, "max.block.ms").transform([](std::int64_t ms) {
    return static_cast<int>(std::min<std::int64_t>(ms, INT32_MAX));
  });
  // JSON may be much longer than the record that it becomes.
  const std::size_t line_limit =
      encoder.has_schema() ? decode::kDecodedBytesMax : line_bytes_max(producer.get());
  Sender sender{producer.get(), *topic, reader, encoder, delivery, options.has("sync"), line_limit, block_ms};
  const auto done = read_and_send(sender);
  if (!done) fmt::print(stderr, "ERROR {}\n", done.error().what());
  wait_for_brokers(producer.get());
  if (!done && encoder.has_schema())
    fmt::print(stderr, "ERROR Records written before the command stopped: {}\n", delivery.written());
  return delivery.finish() && done ? 0 : 1;
}

}  // namespace

extern const Command produce_command;
const Command produce_command = {
    .name = "produce",
    .tool_name = "kafka-console-producer",
    .summary = "Produce each line of standard input as a record.",
    .synopsis = "TOPIC | --topic TOPIC  [options]",
    .details =
        "reader properties: parse.key, key.separator (default tab), parse.headers, headers.delimiter "
        "(default tab),\n"
        "headers.separator (default ','), headers.key.separator (default ':'), null.marker, ignore.error.\n"
        "With parse.headers=true and parse.key=true, a line has the form h1:v1,h2:v2<tab>key<tab>value.\n\n"
        "examples:\n"
        "  echo 'id7:hello' | penstock produce test -K :\n"
        "  echo '{\"id\": 7}' | penstock produce orders --schema-registry http://localhost:8081\n"
        "  echo 'id7:hello' | kafka-console-producer.sh --topic test --property parse.key=true \\\n"
        "      --property key.separator=:",
    .options = kProduceOptions,
    .run = run_produce,
    .arguments = "[TOPIC]",
};

}  // namespace penstock::cli
