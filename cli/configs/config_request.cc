#include "cli/configs/config_request.h"

#include <algorithm>
#include <charconv>
#include <set>

#include <fmt/format.h>

#include "base/text.h"
#include "cli/client/admin_command.h"
#include "cli/client/blocking_admin.h"
#include "cli/client/client_config.h"
#include "cli/framework/refuse.h"
#include "kafka/client/admin_client.h"

namespace penstock::cli {

using base::Errc;
using base::fail;
using base::Properties;
using base::Result;

namespace {

constexpr OptionSpec kConfigOptions[] = {
    {"describe", "", "Show the configs of an entity, or of all entities of a type."},
    {"alter", "", "Change the configs of an entity."},
    {"topic", "TOPIC", "Select this topic."},
    {"broker", "ID", "Select this broker."},
    {"broker-defaults", "", "Select the cluster-wide defaults for brokers."},
    {"group", "GROUP", "Select this group."},
    {"client-metrics", "NAME", ""},
    {"broker-logger", "ID", ""},
    {"user", "USER", "Select this user's quotas and SCRAM credentials."},
    {"user-defaults", "", "Select the default quotas for users."},
    {"client", "CLIENT", "Select this client ID's quotas."},
    {"client-defaults", "", "Select the default quotas for client IDs."},
    {"ip", "IP", "Select this IP address's quotas."},
    {"ip-defaults", "", "Select the default quotas for IP addresses."},
    {"entity-type", "TYPE", "Entity type: topics, brokers, broker-loggers, groups, users, clients or ips.", 0,
     true},
    {"entity-name", "NAME", "Name of the entity of --entity-type, such as a topic name or broker ID.", 0,
     true},
    {"entity-default", "", "Select the defaults for --entity-type (brokers, users, clients or ips).", 0,
     true},
    {"all", "", "With --describe, also show inherited and default values."},
    {"add-config", "K=V,K=[V,V]",
     "With --alter, the configs to set. Put a value that contains commas in brackets."},
    {"add-config-file", "FILE", "With --alter, a properties file of configs to set."},
    {"delete-config", "K,K", "With --alter, the configs to reset to their defaults.", 0, true},
    kBootstrapServerOption,
    kBootstrapControllerOption,
    kCommandConfigOption,
};

// In the order in which Kafka's tool names them.
constexpr ConfigEntity kEntities[] = {
    {"broker-loggers", "broker-logger", 8, 6},        {"topics", "topic", kafka::kResourceTopic, 1},
    {"clients", "client", 0, 0, "client-id"},         {"users", "user", 0, 0, "user"},
    {"brokers", "broker", kafka::kResourceBroker, 2}, {"ips", "ip", 0, 0, "ip"},
    {"client-metrics", "client-metrics", 0, 0},       {"groups", "group", kResourceGroup, 8},
};

// What the request is about, by the general options or those with a type of their own.
struct Named {
  std::vector<std::string> types;
  std::vector<std::string> names;
  bool is_mixed = false;
};

Result<Named> read_entity_names(const Options& options) {
  Named named{options.values("entity-type"), {}, false};
  const bool is_general =
      options.has("entity-type") || options.has("entity-name") || options.has("entity-default");
  auto name = options.values("entity-name").begin();
  for (const std::string& option : options.order()) {
    if (option == "entity-name" && name->empty() && options.has("alter"))
      return refuse("--entity-name cannot be empty. Use --entity-default to change the defaults.");
    if (option == "entity-name") named.names.push_back(*name++);
    if (option == "entity-default") named.names.emplace_back();
  }
  bool is_flagged = false;
  for (const ConfigEntity& entity : kEntities) {
    const std::string defaults = fmt::format("{}-defaults", entity.option);
    if (!options.has(entity.option) && !options.has(defaults)) continue;
    is_flagged = true;
    // An unset shell variable must not select all brokers or users.
    if (options.has("alter") && options.value_or(entity.option, "unset").empty())
      return refuse(fmt::format("--{} cannot be empty", entity.option));
    named.types.emplace_back(entity.type);
    named.names.push_back(options.value_or(entity.option, ""));
    if (options.has(entity.option) && options.has(defaults))
      return refuse(fmt::format("Duplicate entity type(s) specified: {}", entity.type));
  }
  named.is_mixed = is_general && is_flagged;
  return named;
}

Result<const ConfigEntity*> find_entity(const std::vector<std::string>& types) {
  std::vector<std::string_view> known;
  for (const ConfigEntity& entity : kEntities) known.push_back(entity.type);
  for (const std::string& type : types) {
    if (std::ranges::find(known, type) != known.end()) continue;
    return refuse(
        fmt::format("Invalid entity type {}, the entity type must be one of {} with a "
                    "--bootstrap-server or --bootstrap-controller argument",
                    type, fmt::join(known, ", ")));
  }
  if (types.empty()) return refuse("At least one entity type must be specified");
  if (std::set(types.begin(), types.end()).size() != types.size())
    return refuse(fmt::format("Duplicate entity type(s) specified: {}", types.back()));
  const std::set<std::string> both = {"users", "clients"};
  if (types.size() > 1 && std::set(types.begin(), types.end()) != both)
    return refuse("Only 'users' and 'clients' entity types may be specified together");
  return &*std::ranges::find(kEntities, types.front(), &ConfigEntity::type);
}

Result<> check_name(const Options& options, const ConfigEntity& entity, const Named& named) {
  const bool is_named = !named.names.empty() && !named.names.front().empty();
  const bool is_default = !named.names.empty() && !is_named;
  const bool has_default = entity.type == "brokers" || !entity.quota_type.empty();
  if (named.names.size() > named.types.size()) return refuse("More entity names specified than entity types");
  if (is_named && entity.type.starts_with("broker")) {
    std::int32_t id = -1;
    const std::string& name = named.names.front();
    const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), id);
    if (error != std::errc() || end != name.data() + name.size()) {
      return refuse(fmt::format("The entity name for {} must be a valid integer broker id, but it is: {}",
                                entity.type, name));
    }
  }
  if (options.has("describe")) {
    if (is_default && !has_default)
      return refuse(fmt::format("--entity-default must not be specified with --describe of {}", entity.type));
    if (!is_named && entity.type == "broker-loggers")
      return refuse("An entity name must be specified with --describe of broker-loggers");
    return {};
  }
  if (has_default && !is_named && !is_default) {
    return refuse(
        "An entity-name or default entity must be specified with --alter of users, clients, brokers "
        "or ips");
  }
  if (!has_default && !is_named)
    return refuse(fmt::format("An entity name must be specified with --alter of {}", entity.type));
  if (named.names.size() < named.types.size())
    return refuse("An entity name must be specified for every entity type");
  return {};
}

kafka::QuotaOwner owner_of(const Named& named) {
  kafka::QuotaOwner owner;
  for (std::size_t i = 0; i < named.types.size(); ++i) {
    const ConfigEntity& entity = *std::ranges::find(kEntities, named.types[i], &ConfigEntity::type);
    owner.emplace(entity.quota_type, i < named.names.size() ? std::optional(named.names[i]) : std::nullopt);
  }
  return owner;
}

Result<> read_changes(const Options& options, ConfigRequest& request) {
  if (options.has("add-config") && options.has("add-config-file"))
    return refuse("Only one of --add-config or --add-config-file must be specified");
  if (!options.has("add-config") && !options.has("add-config-file") && !options.has("delete-config")) {
    return refuse(
        "At least one of --add-config, --add-config-file, or --delete-config must be specified with --alter");
  }
  if (const auto text = options.value("add-config")) {
    TRY_ASSIGN(request.to_set, parse_added_configs(*text));
  }
  TRY_ASSIGN(const auto from_file, properties_of(options, {"add-config-file"}, {}));
  request.to_set.insert(from_file.begin(), from_file.end());
  for (const auto& [key, value] : request.to_set) {
    const bool is_valid = std::ranges::all_of(key, [](char c) {
      return std::isalnum(static_cast<unsigned char>(c)) != 0 || std::string_view("$._-").contains(c);
    });
    if (!is_valid) return refuse(fmt::format("Invalid character found for config key: {}", key));
  }
  for (const std::string& list : options.values("delete-config"))
    std::ranges::move(base::split_list(list), std::back_inserter(request.to_delete));
  return {};
}

}  // namespace

std::span<const OptionSpec> config_options() { return kConfigOptions; }

Result<Properties> parse_added_configs(std::string_view text) {
  // Whether what follows is not in brackets.
  const auto is_outside = [&](std::size_t place) {
    const std::size_t bracket = text.find_first_of("[]", place);
    return bracket == std::string_view::npos || text[bracket] == '[';
  };
  const auto invalid = [] {
    return refuse(
        "Invalid entity config: all configs to be added must be in the format \"key=val\" or  "
        "\"key=[val1,val2]\" to group values which contain commas.");
  };
  Properties configs;
  for (std::size_t begin = 0; begin < text.size();) {
    std::size_t equals = std::string_view::npos;
    std::size_t end = begin;
    for (; end < text.size() && !(text[end] == ',' && is_outside(end + 1)); ++end) {
      if (text[end] != '=' || !is_outside(end + 1)) continue;
      if (equals != std::string_view::npos) return invalid();
      equals = end;
    }
    if (equals == std::string_view::npos) return invalid();
    std::string value(text.substr(equals + 1, end - equals - 1));
    std::erase_if(value, [](char c) { return c == '[' || c == ']'; });
    configs[std::string(base::trim(text.substr(begin, equals - begin), " \t"))] = base::trim(value, " \t");
    begin = end + 1;
  }
  return configs;
}

Result<ConfigRequest> read_config_request(const Options& options) {
  ConfigRequest request;
  request.alters = options.has("alter");
  if (request.alters == options.has("describe"))
    return refuse("Command must include exactly one action: --describe, --alter");
  if (!options.positional().empty())
    return refuse(fmt::format("unexpected argument '{}'", options.positional()[0]));
  for (const std::string_view option : {"add-config", "add-config-file", "delete-config"}) {
    if (!request.alters && options.has(option))
      return refuse(fmt::format("Option \"[describe]\" can't be used with option \"[{}]\"", option));
  }
  TRY_ASSIGN(const Named named, read_entity_names(options));
  TRY_ASSIGN(request.entity, find_entity(named.types));
  if (named.is_mixed)
    return refuse(
        "--entity-{type,name,default} should not be used in conjunction with specific entity flags");
  if (request.entity->resource_type == 0 && request.entity->quota_type.empty()) {
    return fail(Errc::kUnsupported, fmt::format("--entity-type {} is not supported", request.entity->type));
  }
  TRY(check_name(options, *request.entity, named));
  if (!named.names.empty()) request.name = named.names.front();
  if (!request.entity->quota_type.empty()) request.owner = owner_of(named);
  request.shows_all = options.has("all");
  if (request.alters) TRY(read_changes(options, request));
  return request;
}

}  // namespace penstock::cli
