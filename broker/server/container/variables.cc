#include "broker/server/container/variables.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/core.h>

#include "base/config_text.h"
#include "base/text.h"

namespace penstock::server::env {
namespace {

// In the order in which the JVM reads them: the last definition of a system property wins.
constexpr std::array<std::string_view, 14> kJvmOptionVariables = {
    "JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "KAFKA_HEAP_OPTS",  "KAFKA_JVM_PERFORMANCE_OPTS",
    "KAFKA_GC_LOG_OPTS", "KAFKA_JMX_OPTS",   "KAFKA_LOG4J_OPTS", "KAFKA_OPTS",
    "EXTRA_ARGS",        "_JAVA_OPTIONS",    "JMX_PORT",         "KAFKA_TOOLS_LOG4J_LOGLEVEL",
    "HEAP_OPTS",         "JMXPORT"};

// Returns "KAFKA_UI" for KAFKA_UI_SERVICE_HOST or KAFKA_UI_PORT=tcp://10.0.0.1:8080, and otherwise nothing.
std::string_view linked_service(std::string_view name, std::string_view value) {
  const bool is_address =
      value.starts_with("tcp://") || value.starts_with("udp://") || value.starts_with("sctp://");
  const std::string_view suffix = is_address ? "_PORT" : "_SERVICE_HOST";
  return name.ends_with(suffix) ? name.substr(0, name.size() - suffix.size()) : "";
}

}  // namespace

Variables::Variables(Map all) : map_(std::move(all)) {
  std::vector<std::string> services;
  for (const auto& [name, value] : map_) {
    if (const std::string_view service = linked_service(name, value); !service.empty())
      services.emplace_back(service);
  }
  for (const std::string& service : services) {
    for (const char* suffix : {"_PORT", "_SERVICE_HOST", "_SERVICE_PORT"}) {
      map_.erase(service + suffix);
      for (const std::string& name : names(service + suffix + "_")) map_.erase(name);
    }
  }
}

std::string Variables::get(std::string_view name) const {
  const auto found = map_.find(name);
  return found == map_.end() ? "" : found->second;
}

std::optional<std::string> Variables::take(std::string_view name) {
  const auto found = map_.find(name);
  if (found == map_.end()) return std::nullopt;
  return std::move(map_.extract(found).mapped());
}

std::string Variables::take_or(std::string_view name, std::string_view fallback) {
  const std::string value = take(name).value_or("");
  return value.empty() ? std::string(fallback) : value;
}

std::vector<std::string> Variables::names(std::string_view prefix) const {
  std::vector<std::string> found;
  for (auto at = map_.lower_bound(prefix); at != map_.end() && at->first.starts_with(prefix); ++at)
    found.push_back(at->first);
  return found;
}

JvmSettings take_jvm_settings(Variables& variables) {
  std::vector<std::string> names(kJvmOptionVariables.begin(), kJvmOptionVariables.end());
  for (const char* prefix : {"KAFKA_JMX_", "KAFKA_JVM_", "KAFKA_LOG4J_"}) {
    for (std::string& name : variables.names(prefix)) names.push_back(std::move(name));
  }
  JvmSettings settings;
  for (const std::string& name : names) {
    bool has_ignored_option = false;
    bool has_jaas_file = false;
    for (const std::string& option : base::split_words(variables.take_or(name), " \t\r\n")) {
      if (option.starts_with("-D")) settings.system_properties += option + " ";
      (option.starts_with(kJaasFileOption) ? has_jaas_file : has_ignored_option) = true;
    }
    if (has_ignored_option)
      settings.ignored.push_back(has_jaas_file ? name + " (except its JAAS file)" : name);
  }
  std::ranges::sort(settings.ignored);
  return settings;
}

base::Result<std::string> property_value(std::string_view variable, std::string_view text) {
  while (text.ends_with('\n') || text.ends_with('\r')) text.remove_suffix(1);
  // The later lines of a private key or a JAAS entry must not become keys, which the broker would log.
  std::string line = "value=";
  bool is_escaped = false;
  for (const char c : base::replace_all(std::string(text), "\r\n", "\n")) {
    if (!is_escaped && (c == '\n' || c == '\r')) {
      line += c == '\n' ? "\\n" : "\\r";
    } else {
      line += c;
    }
    is_escaped = c == '\\' && !is_escaped;
  }
  auto parsed = base::parse_properties(line);
  if (parsed) return std::move((*parsed)["value"]);
  return base::fail(
      base::Errc::kInvalidArgument,
      fmt::format("variable {}: malformed \\uXXXX escape; write \\\\ for a backslash", variable));
}

base::Result<std::optional<base::Properties>> read_properties_file(const Host& host,
                                                                   const std::string& path) {
  const auto content = host.read_file(path);
  if (!content && content.error().code() == base::Errc::kNotFound) return std::nullopt;
  if (!content) return base::fail(content.error());
  auto properties = base::parse_properties(*content);
  if (!properties) return base::fail(properties.error().context(path));
  return std::move(*properties);
}

base::Result<std::string> read_secret_file(const Host& host, std::string_view variable,
                                           const std::string& path) {
  auto content = host.read_file(path);
  // The path is left out of the message, because it is often the password itself, given by mistake.
  if (!content) {
    return base::fail(content.error().code(),
                      fmt::format("variable {}: failed to read the file that it names ({})", variable,
                                  base::errc_name(content.error().code())));
  }
  while (content->ends_with('\n') || content->ends_with('\r')) content->pop_back();
  return content;
}

bool file_exists(const Host& host, const std::string& path) {
  const auto content = host.read_file(path);
  return content || content.error().code() != base::Errc::kNotFound;
}

std::string value_of(const base::Properties& properties, std::string_view key) {
  const auto found = properties.find(key);
  return found == properties.end() ? "" : std::string(base::trim_config_value(found->second));
}

std::string configured_node_id(const base::Properties& properties) {
  return value_of(properties, value_of(properties, "node.id").empty() ? "broker.id" : "node.id");
}

std::vector<Endpoint> split_endpoints(std::string_view list) {
  std::vector<Endpoint> endpoints;
  for (const std::string& entry : base::split_config_list(list)) {
    const std::size_t scheme = entry.find("://");
    const std::size_t colon = entry.rfind(':');
    if (scheme == std::string::npos || colon == scheme) continue;
    endpoints.push_back({.name = base::to_upper(entry.substr(0, scheme)),
                         .host = entry.substr(scheme + 3, colon - scheme - 3),
                         .port = entry.substr(colon + 1)});
  }
  return endpoints;
}

std::string join_endpoints(const std::vector<Endpoint>& endpoints) {
  std::string list;
  for (const Endpoint& endpoint : endpoints)
    list += fmt::format("{}{}://{}:{}", list.empty() ? "" : ",", endpoint.name, endpoint.host, endpoint.port);
  return list;
}

}  // namespace penstock::server::env
