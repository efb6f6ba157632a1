#include "broker/server/container/zookeeper_mode.h"

#include <algorithm>
#include <optional>
#include <string_view>

#include <fmt/core.h>

#include "base/config_text.h"
#include "broker/server/container/variables.h"

namespace penstock::server::env {
namespace {

constexpr std::int64_t kConnectionTimeoutMs = 18'000;
constexpr std::int64_t kConnectionTimeoutMsMax = 60'000;
// Compose files count their brokers from 0 or 1. A larger ID, such as 101, says nothing about their number.
constexpr std::int64_t kCountedBrokerIdMax = 9;

std::optional<std::int64_t> integer_of(const base::Properties& properties, std::string_view key) {
  return base::parse_config_integer(base::ConfigType::kInt, value_of(properties, key));
}

std::string take_config(base::Properties& properties, const std::string& key) {
  std::string value = value_of(properties, key);
  properties.erase(key);
  return value;
}

base::Result<> check_single_broker(const base::Properties& properties,
                                   const std::vector<InitialTopic>& topics, const ConfigName& name_of) {
  for (const char* key :
       {"default.replication.factor", "offsets.topic.replication.factor", "min.insync.replicas",
        "transaction.state.log.replication.factor", "transaction.state.log.min.isr"}) {
    if (const std::int64_t count = integer_of(properties, key).value_or(1); count > 1)
      return base::fail(several_brokers_error(fmt::format("{} is {}", name_of(key), count)));
  }
  for (const InitialTopic& topic : topics) {
    if (topic.replication_factor <= 1) continue;
    return base::fail(several_brokers_error(
        fmt::format("KAFKA_CREATE_TOPICS gives {} {} replicas", topic.name, topic.replication_factor)));
  }
  const std::int64_t id = integer_of(properties, "broker.id").value_or(0);
  if (id > 1 && id <= kCountedBrokerIdMax)
    return base::fail(several_brokers_error(fmt::format("{} is {}", name_of("broker.id"), id)));
  return {};
}

// wurstmeister/kafka evaluates these in a shell, to find the broker's ID and address.
base::Result<> check_no_commands(const Host& host, const base::Properties& properties) {
  const Variables variables(host.variables);
  const auto is_used = [&](const std::string& name) {
    if (name == "BROKER_ID_COMMAND") return value_of(properties, "broker.id").empty();
    const bool has_address = properties.contains("listeners") || properties.contains("advertised.host.name");
    const auto refers_to_it = [&](const auto& config) { return config.second.contains("_{" + name + "}"); };
    return (name == "HOSTNAME_COMMAND" && !has_address) || std::ranges::any_of(properties, refers_to_it);
  };
  for (const char* name : {"BROKER_ID_COMMAND", "HOSTNAME_COMMAND", "PORT_COMMAND"}) {
    if (variables.get(name).empty() || !is_used(name)) continue;
    return base::fail(base::Errc::kUnsupported,
                      fmt::format("variable {}: shell commands are not run. Set KAFKA_BROKER_ID and "
                                  "KAFKA_ADVERTISED_LISTENERS to fixed values instead.",
                                  name));
  }
  return {};
}

// Kafka before 3.0 builds its listeners from these four configs, unless the newer ones are set.
void convert_host_and_port(base::Properties& properties) {
  const std::string host = take_config(properties, "host.name");
  const std::string advertised_host = take_config(properties, "advertised.host.name");
  const std::string advertised_port = take_config(properties, "advertised.port");
  std::string port = take_config(properties, "port");
  if (port.empty()) port = "9092";
  if (value_of(properties, "listeners").empty())
    properties["listeners"] = fmt::format("PLAINTEXT://{}:{}", host, port);
  if (!value_of(properties, "advertised.listeners").empty()) return;
  if (advertised_host.empty() && advertised_port.empty()) return;
  properties["advertised.listeners"] =
      fmt::format("PLAINTEXT://{}:{}", advertised_host.empty() ? host : advertised_host,
                  advertised_port.empty() ? port : advertised_port);
}

}  // namespace

base::Error several_brokers_error(const std::string& evidence) {
  return {base::Errc::kUnsupported,
          fmt::format("Refusing to run: this broker is configured for ZooKeeper mode and appears to be one "
                      "of several, because {}. Penstock runs only in KRaft mode, so each broker would become "
                      "a separate cluster. For several brokers, set process.roles and "
                      "controller.quorum.voters on each. If this is the only broker, remove "
                      "zookeeper.connect (KAFKA_ZOOKEEPER_CONNECT or its equivalent) or the cause above.",
                      evidence)};
}

base::Result<ZooKeeperEnsemble> convert_zookeeper_config(const Host& host,
                                                         const std::vector<InitialTopic>& topics,
                                                         const ConfigName& name_of,
                                                         base::Properties& properties) {
  TRY(check_single_broker(properties, topics, name_of));
  TRY(check_no_commands(host, properties));
  convert_host_and_port(properties);
  // -1 asks ZooKeeper for an ID.
  if (integer_of(properties, "broker.id") == -1 || value_of(properties, "broker.id").empty()) {
    properties.erase("broker.id");
    properties.erase("node.id");
  }
  const std::string authorizer = value_of(properties, "authorizer.class.name");
  if (authorizer == "kafka.security.authorizer.AclAuthorizer" ||
      authorizer == "kafka.security.auth.SimpleAclAuthorizer")
    properties["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
  const std::int64_t timeout_ms =
      integer_of(properties, "zookeeper.connection.timeout.ms").value_or(kConnectionTimeoutMs);
  properties.erase("zookeeper.connection.timeout.ms");
  return ZooKeeperEnsemble{
      .connect = take_config(properties, "zookeeper.connect"),
      .connection_timeout_ms = std::clamp<std::int64_t>(timeout_ms, 0, kConnectionTimeoutMsMax),
      .broker_id = integer_of(properties, "broker.id").value_or(-1)};
}

}  // namespace penstock::server::env
