#include "cli/client/client_config.h"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <memory>
#include <mutex>
#include <set>

#include <fmt/format.h>

#include "base/properties.h"
#include "base/text_decoding.h"
#include "cli/client/detour.h"
#include "cli/client/kafka_tool.h"
#include "cli/client/rdkafka_handle.h"
#include "kafka/config/providers.h"

namespace penstock::cli {

using base::Errc;
using base::Error;
using base::fail;
using base::Properties;
using base::Result;

namespace {

constexpr std::size_t kFileBytesMax = INT32_MAX;
constexpr std::size_t kStreamBytesMax = 64 << 20;

// A pipe, as of "--command-config <(...)", can be read once, and several look at what it says.
Result<std::string> read_properties_file(const std::string& path) {
  static std::mutex mutex;
  static std::map<std::string, std::string> of_pipes;
  const std::lock_guard lock(mutex);
  if (const auto found = of_pipes.find(path); found != of_pipes.end()) return found->second;
  TRY_ASSIGN(std::string text, read_file_up_to(path, base::kPropertiesBytesMax));
  if (struct stat status{}; ::stat(path.c_str(), &status) == 0 && !S_ISREG(status.st_mode))
    of_pipes[path] = text;
  return text;
}

Result<std::vector<base::PropertyEntry>> read_property_entries(const std::string& path) {
  TRY_ASSIGN(const std::string text, read_properties_file(path));
  auto entries = base::parse_property_entries(text);
  if (!entries) return fail(entries.error().context(path));
  return entries;
}

}  // namespace

Result<std::string> read_file(const std::string& path) { return read_file_up_to(path, kFileBytesMax); }

Result<std::string> read_file_up_to(const std::string& path, std::size_t bytes_max) {
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::fopen(path.c_str(), "rb"), &std::fclose);
  struct stat status{};
  if (!file || ::fstat(::fileno(file.get()), &status) != 0)
    return fail(Error::from_errno(errno, fmt::format("open {}", path)));
  if (!S_ISREG(status.st_mode)) bytes_max = std::min(bytes_max, kStreamBytesMax);
  std::string text;
  char buffer[16384];
  while (const std::size_t size = std::fread(buffer, 1, sizeof buffer, file.get())) {
    if (std::max(text.size() + size, static_cast<std::size_t>(status.st_size)) > bytes_max)
      return fail(Errc::kLimitExceeded,
                  fmt::format("{} is larger than the limit of {} bytes", path, bytes_max));
    text.append(buffer, size);
  }
  if (std::ferror(file.get()) != 0) return fail(Error::from_errno(errno, fmt::format("read {}", path)));
  return text;
}

Result<std::string> read_text_file(const std::string& path, std::size_t bytes_max) {
  TRY_ASSIGN(const std::string bytes, read_file_up_to(path, bytes_max));
  auto text = base::decode_by_byte_order_mark(bytes);
  return text ? text : fail(text.error().context(path));
}

std::optional<std::string> given_bootstrap(const Options& options, const Properties& properties) {
  if (const auto server = options.value("bootstrap-server")) return server;
  // To some tools --broker-list is a list of ids.
  const std::string list = options.value_or("broker-list", "");
  if (list.find_first_not_of("0123456789,- ") != std::string::npos) return list;
  auto found = properties.find("bootstrap.servers");
  if (found == properties.end()) found = properties.find("metadata.broker.list");
  return found == properties.end() ? std::nullopt : std::optional(found->second);
}

Result<std::vector<kafka::Endpoint>> bootstrap_of(const Options& options, const Properties& properties) {
  const auto given = given_bootstrap(options, properties);
  if (const auto tunnel = detour_bootstrap()) {
    if (!given) return kafka::parse_endpoints(*tunnel);
    // Each tool has ways of its own to take properties, and not all are known when the tunnel is opened.
    return fail(Errc::kInvalidArgument,
                fmt::format("the client properties set bootstrap.servers to {}, but a KafkaCluster is also "
                            "selected; remove the property, or pass the address with --bootstrap-server",
                            *given));
  }
  const char* of_machine = std::getenv(kBootstrapVariable);
  return kafka::parse_endpoints(
      given.value_or(of_machine == nullptr ? std::string(kDefaultBootstrap) : of_machine));
}

std::string join(const std::vector<kafka::Endpoint>& endpoints) {
  std::string text;
  for (const kafka::Endpoint& endpoint : endpoints) {
    text += fmt::format("{}{}", text.empty() ? "" : ",", endpoint.to_string());
  }
  return text;
}

Result<Properties> load_properties_file(const std::string& path) {
  static std::mutex mutex;
  static std::set<std::string> read_before;
  TRY_ASSIGN(auto entries, read_property_entries(path));
  const std::lock_guard lock(mutex);
  const bool is_first_read = read_before.insert(path).second;
  Properties properties;
  for (base::PropertyEntry& entry : entries) {
    if (entry.has_utf8 && is_first_read)
      fmt::print(stderr, "WARN {}\n", base::utf8_property_warning(path, entry));
    properties[std::move(entry.key)] = std::move(entry.value);
  }
  return properties;
}

Result<Properties> validated_properties(ClientType client, const Options& options, Properties properties) {
  const auto origin = [&options](const std::string& name, const std::string& value) {
    std::string place;
    for (const char* option :
         {"command-config", "consumer.config", "consumer-config", "producer.config", "admin.config"}) {
      const auto path = options.value(option);
      if (!path) continue;
      for (const auto& entry : read_property_entries(*path).value_or(std::vector<base::PropertyEntry>())) {
        if (entry.key == name && entry.value == value) place = fmt::format("{}: line {}", *path, entry.line);
      }
    }
    return place;
  };
  return validate_client_properties(client, std::move(properties), origin);
}

bool has_security_properties(const Properties& properties) {
  return std::ranges::any_of(properties, [](const auto& one) {
    return one.first == "security.protocol" || one.first.starts_with("sasl.") ||
           one.first.starts_with("ssl.");
  });
}

Result<Properties> properties_of(const Options& options, const std::vector<std::string_view>& file_options,
                                 const std::vector<std::string_view>& pair_options) {
  Properties properties;
  for (const std::string_view name : file_options) {
    for (const std::string& path : options.values(name)) {
      TRY_ASSIGN(Properties parsed, load_properties_file(path));
      for (auto& [key, value] : parsed) properties[key] = std::move(value);
    }
  }
  for (const std::string_view name : pair_options) {
    for (const std::string& pair : options.values(name)) {
      const std::size_t equals = pair.find('=');
      if (equals == std::string::npos && is_kafka_tool_mode()) {
        properties[pair] = "";
        continue;
      }
      if (equals == std::string::npos || equals == 0) {
        return fail(Errc::kInvalidArgument,
                    fmt::format("invalid value '{}' for --{}: expected key=value", pair, name));
      }
      properties[pair.substr(0, equals)] = pair.substr(equals + 1);
    }
  }
  // Configs that are sent to a broker keep their variables.
  if (file_options.empty() || file_options.front() == "add-config-file") return properties;
  TRY_ASSIGN(const kafka::ResolvedConfigs resolved, kafka::resolve_config_providers(properties));
  for (const std::string& warning : resolved.warnings) report_client_error(warning);
  properties.erase("config.providers");
  // Other files, such as that of a mirror's source, must never receive the KafkaUser's credentials.
  if (std::ranges::count(file_options, std::string_view("command-config")) > 0 &&
      !has_security_properties(properties))
    properties.merge(detour_login());
  return properties;
}

}  // namespace penstock::cli
