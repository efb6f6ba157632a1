#include "cli/records/console_consumer.h"

#include <cstdio>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/config_text.h"
#include "cli/client/client_config.h"
#include "cli/client/kafka_tool.h"
#include "cli/client/tool_rules.h"
#include "cli/framework/output.h"
#include "cli/framework/refuse.h"

namespace penstock::cli {

base::Result<base::Properties> read_console_properties(const Options& options,
                                                       std::string_view former_file_option) {
  TRY(allow_one(options, fmt::format("{},command-config", former_file_option)));
  TRY(allow_one(options, "consumer-property,command-property"));
  std::set<std::string> groups;
  const auto note_group = [&groups](const base::Properties& source) {
    if (source.contains("group.id")) groups.emplace(base::trim_config_value(source.at("group.id")));
  };
  for (const std::string_view option : {former_file_option, std::string_view("command-config")}) {
    if (!options.has(option)) continue;
    TRY_ASSIGN(const auto from_file, load_properties_file(*options.value(option)));
    note_group(from_file);
  }
  TRY_ASSIGN(const auto from_pairs, properties_of(options, {}, {"consumer-property", "command-property"}));
  note_group(from_pairs);
  TRY_ASSIGN(auto properties, properties_of(options, {former_file_option, "command-config"},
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
  return properties;
}

base::Result<ConsoleLimits> read_console_limits(const Options& options) {
  ConsoleLimits limits;
  TRY_ASSIGN(limits.messages_max, options.number("max-messages", -1, INT64_MAX));
  if (limits.messages_max == -1) limits.messages_max.reset();
  TRY_ASSIGN(limits.timeout_ms, options.number("timeout-ms", -1, INT32_MAX));
  if (limits.timeout_ms == -1) limits.timeout_ms.reset();
  return limits;
}

int finish_console_consumer(const base::Result<>& done, std::int64_t count) {
  // A closed pipe, as in `kafka-console-consumer.sh | head -1`, is not a failure.
  const bool is_failure = !done && !(is_kafka_tool_mode() && is_output_closed());
  if (!done && !is_output_closed()) fmt::print(stderr, "ERROR {}\n", done.error().what());
  fmt::print(stderr, "Processed a total of {} messages\n", count);
  return is_failure ? 1 : 0;
}

}  // namespace penstock::cli
