#include <string>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/config_text.h"
#include "base/text.h"
#include "cli/client/client_config.h"
#include "cli/client/tool_rules.h"
#include "cli/framework/command.h"
#include "cli/framework/refuse.h"
#include "cli/records/group_protocol_consumer.h"

namespace penstock::cli {

namespace {

constexpr OptionSpec kShareConsumeOptions[] = {
    {"topic", "TOPIC", "Topic to consume from."},
    {"bootstrap-server", "HOST:PORT",
     "Comma-separated list of brokers to connect to (default localhost:9092)."},
    {"group", "GROUP", "Share group to join (default console-share-consumer)."},
    {"release", "", "Release each printed record, so that it is delivered again."},
    {"reject", "", "Reject each printed record."},
    {"reject-message-on-error", "", "Reject a record that cannot be read or decoded, instead of exiting."},
    {"max-messages", "N", "Exit after consuming this many records."},
    {"timeout-ms", "MS", "Exit if no record arrives for this many milliseconds."},
    {"formatter-property", "NAME=VALUE", "Formatter property, such as print.delivery=true. Repeatable.", 0,
     true},
    {"property", "NAME=VALUE", "Alias for --formatter-property.", 0, true},
    {"formatter-config", "FILE", "File of formatter properties."},
    {"command-property", "NAME=VALUE", "Consumer property that overrides --command-config. Repeatable.", 0,
     true},
    {"consumer-property", "NAME=VALUE", "Alias for --command-property.", 0, true},
    {"command-config", "FILE", "Properties file for the consumer, such as TLS and SASL settings."},
    {"consumer-config", "FILE", "Alias for --command-config."},
    {"enable-systest-events", "", ""},
    {"formatter", "CLASS", ""},
    {"key-deserializer", "CLASS", ""},
    {"value-deserializer", "CLASS", ""},
};

// The group's configs or its coordinator decide these. The order is that of Kafka's message.
constexpr std::string_view kNotForShareGroups =
    "auto.offset.reset,enable.auto.commit,group.instance.id,isolation.level,partition.assignment.strategy,"
    "interceptor.classes,session.timeout.ms,heartbeat.interval.ms,group.protocol,group.remote.assignor";

base::Result<base::Properties> read_share_properties(const Options& options) {
  TRY_ASSIGN(base::Properties properties, read_console_properties(options, "consumer-config"));
  std::vector<std::string> refused = base::split_config_list(kNotForShareGroups);
  std::erase_if(refused, [&](const std::string& name) { return !properties.contains(name); });
  if (!refused.empty()) {
    return refuse(fmt::format("{} cannot be set when using a share group.{}", fmt::join(refused, ", "),
                              properties.contains("auto.offset.reset")
                                  ? " Set the group's share.auto.offset.reset with kafka-configs.sh."
                                  : ""));
  }
  const std::string given_mode = property_or(properties, "share.acquire.mode", "batch_optimized");
  const std::string mode = base::to_lower(base::trim_config_value(given_mode));
  if (mode != "batch_optimized" && mode != "record_limit") {
    return refuse(fmt::format(
        "Invalid value '{}' for configuration share.acquire.mode: Expected batch_optimized or record_limit",
        given_mode));
  }
  // As in Kafka's tool, acknowledgements are always explicit.
  for (const char* name : {"share.acknowledgement.mode", "share.acquire.mode"}) properties.erase(name);
  TRY_ASSIGN(properties, validated_properties(ClientType::kConsumer, options, std::move(properties)));
  properties["share.acquire.mode"] = mode;
  return properties;
}

base::Result<int> run_share_consume(const Options& options) {
  constexpr std::string_view kDefaultName = "console-share-consumer";
  TRY(allow_no_words(options));
  if (options.value_or("topic", "").empty()) return refuse("--topic is a required argument");
  if (options.has("reject") && options.has("release"))
    return refuse("At most one of --reject and --release may be specified.");
  TRY_ASSIGN(base::Properties properties, read_share_properties(options));
  consumer::Settings settings;
  settings.type = consumer::GroupType::kShare;
  settings.group = property_or(properties, "group.id", kDefaultName);
  settings.topic = options.value_or("topic", "");
  if (options.has("reject")) settings.acknowledge_type = consumer::AcknowledgeType::kReject;
  if (options.has("release")) settings.acknowledge_type = consumer::AcknowledgeType::kRelease;
  settings.rejects_on_error = options.has("reject-message-on-error");
  return run_group_protocol_consumer(options, std::move(settings), std::move(properties), kDefaultName);
}

}  // namespace

extern const Command share_consume_command;
const Command share_consume_command = {
    .name = "kafka-console-share-consumer",
    .tool_name = "kafka-console-share-consumer",
    .summary = "Consume records in a share group and print them.",
    .synopsis = "--topic TOPIC [options]",
    .details =
        "Each record is accepted after it is printed. A new group starts at the end of the topic, unless "
        "its\n"
        "config share.auto.offset.reset says otherwise. The formatter properties are those of\n"
        "kafka-console-consumer.sh, and print.delivery prints the delivery count.\n\n"
        "examples:\n"
        "  kafka-console-share-consumer.sh --topic jobs --group workers\n"
        "  kafka-console-share-consumer.sh --topic jobs --release --formatter-property print.delivery=true",
    .options = kShareConsumeOptions,
    .run = run_share_consume,
};

}  // namespace penstock::cli
