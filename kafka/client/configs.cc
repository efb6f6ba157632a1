#include "kafka/client/configs.h"

#include <algorithm>
#include <charconv>
#include <map>

#include "base/config_text.h"
#include "kafka/client/asking.h"
#include "kafka/client/messages.h"

namespace penstock::view {

using aio::Task;

namespace {

// All the configs of so many topics are 3 MB.
constexpr std::size_t kNamesInRequestMax = 2000;

// The caller owns the references.
Task<> ask_for(kafka::AdminClient& admin, ConfigQuery query, std::int32_t broker,
               std::map<std::string, Configs>& found) {
  const std::vector<std::string> names = std::move(query.names);
  base::Result<kafka::DescribeConfigsResponse> told;
  for (std::span left(names); !left.empty(); left = left.subspan(query.names.size())) {
    query.names.assign(left.begin(),
                       left.begin() + static_cast<std::ptrdiff_t>(std::min(left.size(), kNamesInRequestMax)));
    // After a failure, the other names get the same error.
    if (told) told = co_await ask(admin, broker, configs_request(query), query.patience);
    for (Configs& configs : to_configs(query, told)) found[configs.name] = std::move(configs);
  }
}

}  // namespace

std::string_view source_name(ConfigSource source) {
  constexpr std::string_view kNames[] = {"unknown", "topic",  "broker",         "cluster", "file",
                                         "default", "logger", "client-metrics", "group"};
  return kNames[static_cast<std::size_t>(source)];
}

const Config* Configs::find(std::string_view key) const {
  const auto found = std::ranges::lower_bound(configs, key, {}, &Config::name);
  return found != configs.end() && found->name == key ? &*found : nullptr;
}

std::string Configs::text(std::string_view key) const {
  const Config* config = find(key);
  return config == nullptr ? "" : config->value.value_or("");
}

std::optional<std::int64_t> Configs::number(std::string_view key) const {
  return base::parse_config_integer(base::ConfigType::kLong, text(key));
}

std::map<std::string, std::string> Configs::values(std::optional<ConfigSource> source) const {
  std::map<std::string, std::string> set;
  for (const Config& config : configs) {
    if (config.value && (!source || config.source == *source)) set[config.name] = *config.value;
  }
  return set;
}

Task<base::Result<std::vector<Configs>>> describe_configs(kafka::AdminClient& admin, ConfigQuery query) {
  CO_TRY_ASSIGN(auto response, co_await admin.describe_configs(configs_request(query)));
  co_return to_configs(query, std::move(response));
}

Task<std::vector<Configs>> read_configs(kafka::AdminClient& admin, ConfigQuery query) {
  const std::vector<std::string> names = std::exchange(query.names, {});
  std::map<std::int32_t, ConfigQuery> by_broker;
  for (const std::string& name : std::set(names.begin(), names.end())) {
    std::int32_t broker = kAnyBroker;
    if (query.owner == ConfigOwner::kBroker) std::from_chars(name.data(), name.data() + name.size(), broker);
    by_broker.try_emplace(broker, query).first->second.names.push_back(name);
  }
  std::map<std::string, Configs> found;
  std::vector<Task<>> tasks;
  for (auto& [broker, part] : by_broker) tasks.push_back(ask_for(admin, std::move(part), broker, found));
  co_await all_of(std::move(tasks));
  std::vector<Configs> all;
  for (const std::string& name : names) all.push_back(found.at(name));
  co_return all;
}

}  // namespace penstock::view
