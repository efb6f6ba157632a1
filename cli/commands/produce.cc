#include <fmt/format.h>

#include "cli/client/client_config.h"
#include "cli/client/client_properties.h"
#include "cli/client/kafka_tool.h"
#include "cli/client/tool_rules.h"
#include "cli/framework/command.h"
#include "cli/framework/interrupt.h"
#include "cli/framework/refuse.h"
#include "cli/producer/batch_sender.h"
#include "cli/records/record_input.h"
#include "cli/records/schema_options.h"

namespace penstock::cli {

namespace {

using base::Errc;
using base::fail;
using base::Properties;
using base::Result;

constexpr OptionSpec kProduceOptions[] = {
    {"topic", "TOPIC", "Topic to produce to, as an alternative to the TOPIC argument."},
    {"input", "text|json",
     "Input format: text has one value per line, and json is what consume -o json prints (default text).",
     'i'},
    {"key", "KEY", "Key of every record.", 'k'},
    {"header", "NAME=VALUE", "Header to add to every record. Repeatable.", 'H', true},
    {"partition", "N", "Partition to produce to (default: chosen by the key).", 'p'},
    {"keep-partitions", "", "With --input json, produce each record to the partition that its line names."},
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

Result<std::unique_ptr<producer::RecordProducer>> open_producer(const Options& options,
                                                                producer::LineOutcomes& outcomes) {
  TRY_ASSIGN(Properties properties, read_producer_properties(options));
  properties.try_emplace("client.id", "console-producer");
  TRY_ASSIGN(const auto bootstrap, bootstrap_of(options, properties));
  TRY_ASSIGN(const auto property, producer::property_for_librdkafka(properties));
  const auto open = property ? producer::open_rdkafka_producer : producer::open_batching_producer;
  return open(
      {.bootstrap = join(bootstrap), .properties = std::move(properties), .is_sync = options.has("sync")},
      outcomes);
}

Result<int> run_produce(const Options& options) {
  auto topic = options.value("topic");
  if (!topic && !options.positional().empty()) topic = options.positional().front();
  if (!topic) return fail(Errc::kInvalidArgument, "Missing required argument \"[topic]\"");
  if (const auto name = options.value("line-reader"); name && !name->ends_with("LineMessageReader"))
    fmt::print(stderr, "WARN Ignoring --line-reader: this tool cannot load {}.\n", *name);
  auto input = RecordInput::of(options, *topic);
  // A registry that is down is not a usage error.
  if (!input && (input.error().code() == Errc::kTimedOut || input.error().code() == Errc::kUnavailable)) {
    fmt::print(stderr, "ERROR {}\n", input.error().what());
    return 1;
  }
  TRY(input);
  producer::LineOutcomes outcomes(*topic);
  TRY_ASSIGN(const auto sender, open_producer(options, outcomes));
  catch_interrupts();
  const Result<> read = input->send_all(*sender, outcomes);
  if (!read) fmt::print(stderr, "ERROR {}\n", read.error().what());
  const Result<> sent = sender->flush();
  if (!sent)
    fmt::print(stderr, "ERROR Stopped without sending the rest of the input: {}\n", sent.error().what());
  if ((!read || !sent) && (input->is_json() || !is_kafka_tool_mode()))
    fmt::print(stderr, "ERROR Records written before the command stopped: {}\n", outcomes.written_count());
  if (outcomes.failed_count() > 1) {
    fmt::print(stderr,
               "ERROR Line {} is the first that was not acknowledged. Later lines may have been written.\n",
               outcomes.first_failed_line());
  }
  if (outcomes.failed_count() > 0)
    fmt::print(stderr, "ERROR Lines that were not sent: {}\n", outcomes.failed_count());
  return read && sent && outcomes.failed_count() == 0 ? 0 : 1;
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
        "  echo hello | penstock produce test --key id7 --header source=shell\n"
        "  penstock consume orders --since 2h --until 1h -o json | penstock produce replay --input json\n"
        "  echo '{\"id\": 7}' | penstock produce orders --schema-registry http://localhost:8081\n"
        "  echo 'id7:hello' | kafka-console-producer.sh --topic test --property parse.key=true \\\n"
        "      --property key.separator=:",
    .options = kProduceOptions,
    .run = run_produce,
    .arguments = "[TOPIC]",
};

}  // namespace penstock::cli
