#include "broker/server/container/unprefixed_settings.h"

#include <algorithm>
#include <initializer_list>
#include <string_view>
#include <utility>

#include <fmt/core.h>

#include "base/config_text.h"
#include "base/text.h"
#include "broker/server/container/variables.h"

namespace penstock::server::env {
namespace {

Setting first_setting(const Variables& variables, std::initializer_list<const char*> names) {
  for (const char* name : names) {
    // Compose's list syntax leaves quotes in a value.
    std::string value(base::trim(variables.get(name), " \t\r\n\"'"));
    if (!value.empty()) return {.variable = name, .value = std::move(value)};
  }
  return {};
}

Setting read_zookeeper_setting(const Variables& variables) {
  Setting setting = first_setting(
      variables, {"ZOOKEEPER_CONNECT", "ZOOKEEPER_CONNECTION_STRING", "ZOOKEEPER_HOST", "ZOOKEEPER_IP"});
  if (!setting || setting.variable == "ZOOKEEPER_CONNECT") return setting;
  const Setting port = first_setting(variables, {"ZOOKEEPER_PORT"});
  if (port && !setting.value.contains(':')) setting.value += ":" + port.value;
  setting.value += variables.get("ZOOKEEPER_CHROOT");
  return setting;
}

base::Error invalid_setting(const Setting& setting, std::string_view problem) {
  return {base::Errc::kInvalidArgument,
          fmt::format("variable {}={}: {}", setting.variable, setting.value, problem)};
}

base::Result<> apply_role(const Setting& role, base::Properties& properties) {
  if (!value_of(properties, "process.roles").empty()) return {};
  // Debezium's image takes every other value for `combined`.
  const bool has_one_role = role.value == "broker" || role.value == "controller";
  if (role.value == "broker" && configured_quorum(properties).empty())
    return base::fail(
        invalid_setting(role, "set KAFKA_CONTROLLER_QUORUM_VOTERS to the cluster's controllers"));
  properties["process.roles"] = has_one_role ? role.value : "broker,controller";
  return {};
}

base::Result<> apply_node_id(const Setting& id, bool is_new, base::Properties& properties) {
  if (const std::string configured = configured_node_id(properties); !configured.empty()) {
    if (configured == id.value || !is_new) return {};
    return base::fail(invalid_setting(
        id, fmt::format("KAFKA_NODE_ID or KAFKA_BROKER_ID is {}; remove one of the variables", configured)));
  }
  const auto number = base::parse_config_integer(base::ConfigType::kInt, id.value).value_or(-1);
  if (number < 0) return base::fail(invalid_setting(id, "expected a node ID of 0 or more"));
  const bool has_peers =
      !configured_quorum(properties).empty() || !value_of(properties, "zookeeper.connect").empty();
  if (is_new && number > 1 && !has_peers) {
    return base::fail(
        invalid_setting(id,
                        "no quorum is configured, so this node would become a separate cluster. "
                        "Set KAFKA_CONTROLLER_QUORUM_VOTERS on every node. If this is the only "
                        "node, remove the variable."));
  }
  properties["node.id"] = properties["broker.id"] = id.value;
  return {};
}

}  // namespace

std::vector<std::string> UnprefixedSettings::variables() const {
  std::vector<std::string> names;
  for (const Setting* setting : {&node_id, &role, &zookeeper, &topics, &advertised_host, &advertised_port}) {
    if (*setting) names.push_back(setting->variable);
  }
  for (const Setting* setting : {&host, &port, &controller_port}) {
    if (*setting && !names.empty()) names.push_back(setting->variable);
  }
  return names;
}

UnprefixedSettings read_unprefixed_settings(const Host& host, const base::Properties& properties) {
  const Variables variables(host.variables);
  const bool is_kraft = first_setting(variables, {"CLUSTER_ID", "NODE_ROLE"}) ||
                        !configured_quorum(properties).empty() ||
                        !value_of(properties, "process.roles").empty();
  const bool reads_zookeeper = !is_kraft && value_of(properties, "zookeeper.connect").empty();
  UnprefixedSettings settings{
      .node_id = first_setting(variables, {"NODE_ID", "BROKER_ID"}),
      .role = first_setting(variables, {"NODE_ROLE"}),
      .zookeeper = reads_zookeeper ? read_zookeeper_setting(variables) : Setting(),
      .topics = first_setting(variables, {"CREATE_TOPICS"}),
      .advertised_host = first_setting(variables, {"ADVERTISED_HOST_NAME", "ADVERTISED_HOST"}),
      .advertised_port = first_setting(variables, {"ADVERTISED_PORT"}),
      .host = first_setting(variables, {"HOST_NAME"}),
      .port = first_setting(variables, {"PORT"}),
      .controller_port = first_setting(variables, {"CONTROLLER_PORT"})};
  if (const auto id = base::parse_config_integer(base::ConfigType::kInt, settings.node_id.value))
    settings.node_id.value = std::to_string(*id);
  return settings.variables().empty() ? UnprefixedSettings() : settings;
}

std::vector<std::string> unprefixed_variable_warnings(const Host& host) {
  // Applying a retention that earlier releases ignored would delete records.
  constexpr std::pair<const char*, const char*> kReplacements[] = {
      {"LOG_RETENTION_HOURS", "KAFKA_LOG_RETENTION_HOURS"},
      {"LOG_RETENTION_BYTES", "KAFKA_LOG_RETENTION_BYTES"},
      {"NUM_PARTITIONS", "KAFKA_NUM_PARTITIONS"},
      {"AUTO_CREATE_TOPICS", "KAFKA_AUTO_CREATE_TOPICS_ENABLE"},
      {"LOG_LEVEL", "KAFKA_LOG4J_ROOT_LOGLEVEL"},
      {"KAFKA_DATA", "KAFKA_LOG_DIRS"}};
  std::vector<std::string> warnings;
  for (const auto& [name, replacement] : kReplacements) {
    if (host.variables.contains(name) && !host.variables.contains(replacement))
      warnings.push_back(fmt::format("Ignoring {}. Set {} instead.", name, replacement));
  }
  return warnings;
}

bool was_formatted_without(const UnprefixedSettings& settings, const base::Properties& properties,
                           const Identity& identity) {
  const std::string quorum = configured_quorum(properties);
  // That release took the ID from the only voter, or else used 0. It did not start with several voters.
  const bool is_own_quorum = quorum.empty() || quorum.starts_with(identity.node_id + "@");
  const bool has_default_id = !quorum.contains('@') && identity.node_id == "0";
  if (!value_of(properties, "process.roles").empty() || quorum.contains(',')) return false;
  if (settings.role.value == "controller" && identity.has_partitions) return true;
  if (settings.role.value == "broker" && is_own_quorum) return true;
  // A broker that is configured for ZooKeeper gets a random cluster ID.
  if (settings.zookeeper && identity.cluster_id == kSingleNodeClusterId) return true;
  return settings.node_id && settings.node_id.value != identity.node_id && (is_own_quorum || has_default_id);
}

base::Result<> apply_node_settings(const UnprefixedSettings& settings,
                                   const std::optional<Identity>& identity, base::Properties& properties) {
  TRY(apply_role(settings.role, properties));
  if (settings.zookeeper) properties["zookeeper.connect"] = settings.zookeeper.value;
  if (settings.node_id) return apply_node_id(settings.node_id, !identity, properties);
  // The single broker's defaults take the ID of a sole voter, after checking that it is this node.
  const bool is_sole_voter = is_self_sufficient(properties) && configured_quorum(properties).contains('@');
  if (configured_node_id(properties).empty() && !is_sole_voter)
    properties["node.id"] = properties["broker.id"] = identity ? identity->node_id : kDebeziumNodeId;
  return {};
}

void apply_listener_settings(const Host& host, const UnprefixedSettings& settings,
                             base::Properties& properties) {
  bool has_address = false;
  const auto take = [&](const std::string& key, const Setting& setting, const std::string& fallback) {
    std::string value = value_of(properties, key);
    properties.erase(key);
    if (value.empty()) value = setting.value;
    has_address = has_address || !value.empty();
    return value.empty() ? fallback : value;
  };
  const std::string bound = take("host.name", settings.host, "0.0.0.0");
  const std::string port = take("port", settings.port, "9092");
  if (value_of(properties, "process.roles") == "controller") {
    // Listeners that were derived from the advertised ones are those of a broker.
    if (!host.variables.contains("KAFKA_LISTENERS") && host.variables.contains("KAFKA_ADVERTISED_LISTENERS"))
      properties.erase("listeners");
    return;
  }
  const std::string advertised_host = take("advertised.host.name", settings.advertised_host, "");
  const std::string advertised_port = take("advertised.port", settings.advertised_port, "");
  if (value_of(properties, "listeners").empty()) {
    if (!has_address && is_self_sufficient(properties)) return;
    properties["listeners"] = fmt::format("PLAINTEXT://{}:{}", bound, port);
  }
  if (!value_of(properties, "advertised.listeners").empty()) return;
  for (Endpoint listener : split_endpoints(value_of(properties, "listeners"))) {
    if (listener.name != "PLAINTEXT") continue;
    if (listener.host == "0.0.0.0") listener.host = host.own_address();
    if (!advertised_host.empty()) listener.host = advertised_host;
    if (!advertised_port.empty()) listener.port = advertised_port;
    properties["advertised.listeners"] = join_endpoints({listener});
  }
}

std::string configured_quorum(const base::Properties& properties) {
  const std::string voters = value_of(properties, kVotersKey);
  return voters.empty() ? value_of(properties, kBootstrapKey) : voters;
}

bool is_self_sufficient(const base::Properties& properties) {
  const std::string roles = value_of(properties, "process.roles");
  return roles != "broker" && roles != "controller" && !configured_quorum(properties).contains(',');
}

}  // namespace penstock::server::env
