#include "cli/view/configs.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <set>

#include "cli/view/asking.h"
#include "kafka/messages/describe_configs_request.h"
#include "kafka/messages/describe_configs_response.h"

namespace penstock::view {

using aio::Task;

namespace {

// All the configs of so many topics are 3 MB.
constexpr std::size_t kNamesInRequestMax = 2000;

using Found = std::map<std::string, Configs>;

ConfigSource to_source(std::int8_t source) {
  const bool is_known = source > 0 && source <= static_cast<std::int8_t>(ConfigSource::kGroup);
  return is_known ? static_cast<ConfigSource>(source) : ConfigSource::kUnknown;
}

Configs to_configs(kafka::DescribeConfigsResponse::DescribeConfigsResult& result, bool without_defaults) {
  Configs configs{.name = result.resource_name};
  if (result.error_code != 0) configs.error = refusal(result.error_code, result.error_message);
  for (auto& one : result.configs) {
    if (without_defaults && to_source(one.config_source) == ConfigSource::kDefault) continue;
    Config config{{std::move(one.name), std::move(one.value), to_source(one.config_source)},
                  one.is_sensitive,
                  one.read_only,
                  {}};
    for (auto& synonym : one.synonyms)
      config.synonyms.push_back(
          {std::move(synonym.name), std::move(synonym.value), to_source(synonym.source)});
    configs.configs.push_back(std::move(config));
  }
  std::ranges::sort(configs.configs, {}, &Config::name);
  return configs;
}

// The caller owns the references.
Task<> ask_for(kafka::AdminClient& admin, const ConfigQuery& query, std::int32_t broker,
               const std::set<std::string>& names, Found& found) {
  for (auto next = names.begin(); next != names.end();) {
    kafka::DescribeConfigsRequest request;
    request.include_synonyms = query.with_synonyms;
    const auto first = next;
    for (; next != names.end() && request.resources.size() < kNamesInRequestMax; ++next) {
      request.resources.push_back({static_cast<std::int8_t>(query.owner), *next,
                                   query.keys.empty() ? std::nullopt : std::optional(query.keys)});
    }
    auto told = co_await ask(admin, broker, std::move(request), query.patience);
    if (!told) {
      for (auto name = first; name != names.end(); ++name) found[*name] = {*name, {}, told.error()};
      co_return;
    }
    for (auto& result : told->results)
      found[result.resource_name] = to_configs(result, query.without_defaults);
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

Task<std::vector<Configs>> read_configs(kafka::AdminClient& admin, ConfigQuery query) {
  std::map<std::int32_t, std::set<std::string>> by_broker;
  for (const std::string& name : query.names) {
    std::int32_t broker = kAnyBroker;
    if (query.owner == ConfigOwner::kBroker) std::from_chars(name.data(), name.data() + name.size(), broker);
    by_broker[broker].insert(name);
  }
  Found found;
  std::vector<Task<>> tasks;
  for (const auto& [broker, names] : by_broker) tasks.push_back(ask_for(admin, query, broker, names, found));
  co_await all_of(std::move(tasks));
  std::vector<Configs> all;
  for (const std::string& name : query.names) {
    const auto one = found.find(name);
    if (one == found.end()) {
      all.push_back(
          {name,
           {},
           base::Error(base::Errc::kCorrupt, "the DescribeConfigs response has no result for " + name)});
    } else {
      all.push_back(one->second);
    }
  }
  co_return all;
}

}  // namespace penstock::view
