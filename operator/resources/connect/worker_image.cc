#include "operator/resources/connect/worker_image.h"

#include <algorithm>
#include <array>

#include <nlohmann/json.hpp>

#include "operator/kube/object/object.h"
#include "operator/resources/schema/pod_template.h"

namespace penstock::resources {
namespace {

constexpr int kStrimziAndDebeziumUserId = 1001;
constexpr const char* kDebeziumEntrypoint = "/docker-entrypoint.sh";
constexpr const char* kDebeziumStartScript = "/kafka/bin/connect-distributed.sh";

// Entrypoints write variables with these prefixes to config files that the workers do not read.
constexpr auto kWorkerConfigVariables = std::to_array<std::string_view>(
    {"CONNECT_", "KAFKA_CONNECT_CONFIGURATION", "BOOTSTRAP_SERVERS", "GROUP_ID", "CONFIG_STORAGE_TOPIC",
     "OFFSET_STORAGE_TOPIC", "STATUS_STORAGE_TOPIC", "KEY_CONVERTER", "VALUE_CONVERTER", "OFFSET_FLUSH_",
     "SHUTDOWN_TIMEOUT"});
// Debezium's entrypoint applies these, and then runs its arguments.
constexpr auto kDebeziumVariables = std::to_array<std::string_view>(
    {"ENABLE_APICURIO_", "ENABLE_DEBEZIUM_", "ENABLE_JFR", "ENABLE_JMX_EXPORTER", "ENABLE_JOLOKIA",
     "ENABLE_OTEL", "HEAP_OPTS", "JMXHOST", "JMXPORT"});

bool command_includes(const Json& connect, const char* word) {
  return std::ranges::any_of(kube::list_at(connect, "/spec/command"),
                             [word](const Json& one) { return one == word; });
}

}  // namespace

int worker_user_id(const Json& connect) {
  const std::string image = "/" + kube::text_at(connect, "/spec/image");
  const bool is_known = image.contains("/strimzi/") || image.contains("/debezium/") ||
                        command_includes(connect, kDebeziumStartScript);
  return is_known ? kStrimziAndDebeziumUserId : kDefaultWorkerUserId;
}

std::vector<FieldError> find_ignored_worker_variables(const Json& connect) {
  const std::string config = kube::object_at(connect, "/spec/config").dump();
  std::string configs;
  std::string switches;
  for (const Json& container : kube::list_at(connect, "/spec/podTemplate/spec/containers")) {
    if (kube::text_at(container, "/name") != kWorkerContainer) continue;
    for (const Json& variable : kube::list_at(container, "/env")) {
      const std::string name = kube::text_at(variable, "/name");
      if (config.contains(":" + name + "}")) continue;
      const auto matches = [&name](std::string_view prefix) { return name.starts_with(prefix); };
      if (std::ranges::any_of(kWorkerConfigVariables, matches))
        configs += (configs.empty() ? "" : ", ") + name;
      if (std::ranges::any_of(kDebeziumVariables, matches)) switches += (switches.empty() ? "" : ", ") + name;
    }
  }
  std::vector<FieldError> ignored;
  if (!configs.empty())
    ignored.push_back(
        {"spec.podTemplate", "the workers take no config from " + configs + ". Use spec.config instead"});
  if (!switches.empty() && !command_includes(connect, kDebeziumEntrypoint)) {
    ignored.push_back({"spec.podTemplate", "only Debezium's entrypoint applies " + switches +
                                               ". Set spec.command to [" + kDebeziumEntrypoint + ", " +
                                               kDebeziumStartScript + "]"});
  }
  return ignored;
}

}  // namespace penstock::resources
