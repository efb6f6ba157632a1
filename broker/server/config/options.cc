#include "broker/server/config/options.h"

#include <algorithm>
#include <charconv>

#include <fmt/core.h>

#include "base/argument_reader.h"
#include "base/disk.h"
#include "base/log.h"
#include "base/properties.h"
#include "broker/server/config/config.h"
#include "broker/server/config/config_providers.h"

namespace penstock::server {

using base::Errc;
using base::fail;

namespace {

// Options that are handed on to the formatter as they are.
bool is_format_option(std::string_view name) {
  return name == "--cluster-id" || name == "--directory-id" || name == "--initial-controllers" ||
         name == "--feature" || name == "--release-version" || name == "--first-start";
}
bool is_format_switch(std::string_view name) {
  return name == "--standalone" || name == "--no-initial-controllers";
}

base::Result<std::int32_t> parse_int(std::string_view option, std::string_view text) {
  std::int32_t value = 0;
  const auto [end, code] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (code != std::errc{} || end != text.data() + text.size()) {
    return fail(Errc::kInvalidArgument, fmt::format("option {}: '{}' is not a number", option, text));
  }
  return value;
}

base::Result<> take_override(const std::string& text, Options& options) {
  const std::size_t equals = text.find('=');
  if (equals == std::string::npos || equals == 0) {
    return fail(Errc::kInvalidArgument, fmt::format("option --override: '{}': expected key=value", text));
  }
  options.overrides[text.substr(0, equals)] = text.substr(equals + 1);
  return {};
}

base::Result<base::Properties> read_properties(std::string_view option, const std::string& path,
                                               bool warns_about_utf8) {
  base::PosixDisk disk;
  auto content = base::read_file(disk, path, base::kPropertiesBytesMax);
  if (!content) return fail(content.error().context(option));
  auto properties = base::parse_properties(base::as_text(*content));
  if (!properties) return fail(properties.error().context(path));
  TRY_ASSIGN(const auto entries, base::parse_property_entries(base::as_text(*content)));
  for (const base::PropertyEntry& entry : entries) {
    if (entry.has_utf8 && warns_about_utf8)
      base::write_log(base::LogLevel::kWarn, "server", base::utf8_property_warning(path, entry));
  }
  return properties;
}

base::Result<> check_combination(const Options& options) {
  if (options.from_environment) {
    if (options.config_path.empty() && !options.format_if_empty && options.format_arguments.empty())
      return {};
    return fail(
        Errc::kInvalidArgument,
        "option --from-environment cannot be combined with --config, --format-if-empty or format options");
  }
  if (options.wants_config)
    return fail(Errc::kInvalidArgument, "option --print-config requires --from-environment");
  if (options.config_path.empty() && !options.wants_help && !options.wants_version) {
    return fail(Errc::kInvalidArgument, "option --config is missing");
  }
  if (!options.format_arguments.empty() && !options.format_if_empty) {
    return fail(Errc::kInvalidArgument,
                fmt::format("option {} requires --format-if-empty", options.format_arguments.front()));
  }
  return {};
}

}  // namespace

base::Result<Options> parse_options(const std::vector<std::string>& arguments) {
  Options options;
  for (base::ArgumentReader reader(arguments); reader.next();) {
    const std::string name(reader.name());
    if (name == "--help" || name == "-h") {
      options.wants_help = true;
    } else if (name == "--version") {
      options.wants_version = true;
    } else if (name == "--from-environment") {
      TRY_ASSIGN(options.from_environment, reader.switch_value());
    } else if (name == "--print-config") {
      TRY_ASSIGN(options.wants_config, reader.switch_value());
    } else if (name == "--format-if-empty") {
      TRY_ASSIGN(options.format_if_empty, reader.switch_value());
    } else if (is_format_switch(name)) {
      TRY_ASSIGN(const bool is_on, reader.switch_value());
      if (is_on) options.format_arguments.push_back(name);
    } else if (is_format_option(name)) {
      TRY_ASSIGN(std::string text, reader.take_value());
      options.format_arguments.push_back(name);
      options.format_arguments.push_back(std::move(text));
    } else if (name == "--config") {
      TRY_ASSIGN(options.config_path, reader.take_value());
    } else if (name == "--override") {
      TRY_ASSIGN(const std::string text, reader.take_value());
      TRY(take_override(text, options));
    } else if (name == "--node-id-from-pod-name") {
      TRY_ASSIGN(options.pod.pod_name, reader.take_value());
    } else if (name == "--node-id-base" || name == "--controllers") {
      TRY_ASSIGN(const std::string text, reader.take_value());
      TRY_ASSIGN(const std::int32_t number, parse_int(name, text));
      if (name == "--controllers") options.pod.controllers = number;
      if (name == "--node-id-base") options.pod.node_id_base = number;
    } else if (name == "--addresses") {
      TRY_ASSIGN(options.pod.addresses_path, reader.take_value());
    } else if (name == "--former-cluster-id") {
      TRY_ASSIGN(options.pod.former_cluster_ids.emplace_back(), reader.take_value());
    } else if (name == "--port-by-ordinal") {
      TRY_ASSIGN(options.pod.ports_by_ordinal.emplace_back(), reader.take_value());
    } else if (!name.starts_with("-") && options.config_path.empty()) {
      options.config_path = name;
      options.has_kafka_syntax = true;
    } else {
      return fail(Errc::kInvalidArgument, fmt::format("unknown option {}", name));
    }
  }
  TRY(check_combination(options));
  return options;
}

std::string usage() {
  return R"(penstock-broker: a Kafka broker

Usage:
  penstock-broker --config server.properties [--override key=value]...
  penstock-broker --from-environment [--override key=value]...
  penstock-broker format --config server.properties --cluster-id ID --standalone
  penstock-broker check --config server.properties
                                 List what prevents Penstock from replacing this node, without writing.
  penstock-broker configs        Print the config reference as Markdown.
  penstock-broker metrics        Print the metric reference as Markdown.

Options:
  --config FILE                  Read the configuration from this Kafka server.properties file.
  --from-environment             Read the configuration from KAFKA_* and KAFKA_CFG_* variables, as the images
                                 apache/kafka, confluentinc/cp-kafka and bitnami/kafka do, and format the data
                                 directory if it is empty.
  --print-config                 With --from-environment, print the resulting configs, including passwords,
                                 as a properties file and exit.
  --override KEY=VALUE           Override a config. Can be repeated.
  --node-id-from-pod-name NAME   Set node.id to the ordinal at the end of this pod name plus --node-id-base.
  --node-id-base N               Add N to the pod ordinal to get node.id (default 0).
  --controllers N                Run pods with an ordinal below N as both broker and controller, and the other
                                 pods as brokers only.
  --port-by-ordinal LISTENER     Add the pod ordinal to this listener's advertised port. Can be repeated.
  --addresses FILE               Replace each {KEY} in advertised.listeners with the value of KEY in this
                                 properties file.
  --format-if-empty              Format the data directory before starting if it is empty. Accepts the options
                                 of `penstock-broker format`.
  --first-start FILE             With --format-if-empty, decide from this properties file whether the node
                                 bootstraps the quorum or joins it. The node bootstraps it if it is listed in
                                 `initial.controllers` (ID@HOST:PORT:DIRECTORY,...), its ID is not listed in
                                 `formatted`, and the file has no `cluster.id`.
  --former-cluster-id ID         With --first-start, in a cluster restored from a copy, change a data directory
                                 that has this cluster ID to the current cluster ID. Can be repeated.
  --version                      Print the version.
  --help                         Print this help.

Format the data directory before the first start. See `penstock-broker format --help`.
)";
}

static base::Result<> apply_options(const Options& options, base::Properties& properties) {
  for (const auto& [key, text] : options.overrides) properties[key] = text;
  if (options.is_for_format)
    std::erase_if(properties, [](const auto& entry) { return entry.first.ends_with("sasl.jaas.config"); });
  TRY(apply_config_providers(properties));
  if (const std::string& path = options.pod.addresses_path; !path.empty()) {
    TRY_ASSIGN(const base::Properties addresses,
               read_properties("--addresses", path, !options.is_for_format));
    TRY(fill_addresses(addresses, properties));
  }
  TRY(apply_ordinal(options.pod, properties));
  return settle_node_id(properties);
}

base::Result<base::Properties> load_properties(const Options& options) {
  TRY_ASSIGN(base::Properties properties,
             read_properties("--config", options.config_path, !options.is_for_format));
  TRY(apply_options(options, properties));
  return properties;
}

base::Result<env::Translation> load_environment(const Options& options, const env::Host& host) {
  TRY_ASSIGN(env::Translation translation, env::translate(host, [&](base::Properties& properties) {
               return apply_options(options, properties);
             }));
  TRY(settle_node_id(translation.properties));  // The translation may have added a default node.id.
  return translation;
}

}  // namespace penstock::server
