// `penstock configs VERB`.
#include <fmt/format.h>

#include "cli/client/answer.h"
#include "cli/configs/config_admin.h"
#include "cli/framework/columns.h"
#include "cli/framework/config_table.h"
#include "cli/framework/verbs.h"
#include "cli/framework/words.h"
#include "cli/kube/names.h"
#include "cli/view/json.h"

namespace penstock::cli {

namespace {

using aio::Task;
using base::Errc;
using base::fail;
using base::Result;
using nlohmann::json;
using view::ConfigOwner;
using view::ConfigSource;

struct Owner {
  ConfigOwner kind;
  ConfigSource own;  // The source of what is set for it.
  std::string name;

  std::string title() const {
    return own == ConfigSource::kCluster ? "cluster" : fmt::format("{}/{}", view::source_name(own), name);
  }
};

Result<Owner> read_owner(const std::string& text) {
  if (text == "cluster") return Owner{ConfigOwner::kBroker, ConfigSource::kCluster, ""};
  const std::size_t slash = text.find('/');
  std::string kind = text.substr(0, slash);
  if (kind.ends_with('s')) kind.pop_back();
  const std::string name = slash == std::string::npos ? "" : text.substr(slash + 1);
  const bool is_id = name.size() < 10 && name.find_first_not_of("0123456789") == std::string::npos;
  if (!name.empty() && kind == "topic") return Owner{ConfigOwner::kTopic, ConfigSource::kTopic, name};
  if (!name.empty() && kind == "group") return Owner{ConfigOwner::kGroup, ConfigSource::kGroup, name};
  if (!name.empty() && kind == "broker" && is_id)
    return Owner{ConfigOwner::kBroker, ConfigSource::kBroker, name};
  return fail(Errc::kInvalidArgument,
              fmt::format("invalid OWNER '{}': expected topic/NAME, broker/ID, group/NAME or cluster", text));
}

ConfigSource own_source(ConfigOwner kind, const std::string& name) {
  if (kind == ConfigOwner::kBroker) return name.empty() ? ConfigSource::kCluster : ConfigSource::kBroker;
  return kind == ConfigOwner::kTopic ? ConfigSource::kTopic : ConfigSource::kGroup;
}

Names keys_of(const view::Configs& configs) {
  Names keys;
  for (const view::Config& config : configs.configs) keys.push_back(config.name);
  return keys;
}

Task<Result<view::Configs>> read_one(Asked asked, Owner owner) {
  if (owner.own == ConfigSource::kBroker) {
    const Names ids = co_await names_in(asked.admin, "BROKER");
    if (!ids.empty() && std::ranges::find(ids, owner.name) == ids.end())
      co_return fail(co_await no_such(asked.admin, "BROKER", owner.name));
  }
  view::ConfigQuery query{owner.kind, {owner.name}, {}, true, asked.patience};
  view::Configs configs = std::move((co_await view::read_configs(asked.admin, std::move(query))).front());
  if (!configs.error) co_return configs;
  if (owner.own == ConfigSource::kTopic && configs.error->code() == Errc::kNotFound)
    co_return fail(co_await no_such(asked.admin, "TOPIC", owner.name));
  co_return fail(configs.error->context(owner.title()));
}

base::Error no_such_key(const Owner& owner, const view::Configs& configs, const std::string& key) {
  return {Errc::kNotFound, fmt::format("{} has no config '{}'.{}\nSee {}.", owner.title(), key,
                                       did_you_mean(key, keys_of(configs)),
                                       command_line("configs describe --all", owner.title()))};
}

Task<Result<Answer>> list_configs(Asked asked) {
  CO_TRY_ASSIGN(const view::Cluster cluster,
                co_await view::read_cluster(asked.admin, {.patience = asked.patience}));
  view::ConfigQuery of_brokers{.owner = ConfigOwner::kBroker, .names = {""}, .patience = asked.patience};
  view::ConfigQuery of_topics{.patience = asked.patience};
  for (const view::Broker& broker : cluster.brokers) of_brokers.names.push_back(std::to_string(broker.id));
  for (const view::Topic& topic : cluster.topics) of_topics.names.push_back(topic.name);
  Answer answer{.json = {{"configs", json::array()}}};
  Columns table({"OWNER", "CONFIG", "VALUE"});
  view::ConfigQuery of_groups{.owner = ConfigOwner::kGroup, .patience = asked.patience};
  const auto groups = co_await list_configured_groups(asked.admin);
  if (!groups) view::add_gap(answer.gaps, {"configs of groups", {}, groups.error()});
  if (groups && *groups) of_groups.names = **groups;
  for (view::ConfigQuery* query : {&of_brokers, &of_topics, &of_groups}) {
    query->without_defaults = true;
    for (const view::Configs& configs : co_await view::read_configs(asked.admin, *query)) {
      const Owner owner{query->owner, own_source(query->owner, configs.name), configs.name};
      const std::string kind = query == &of_topics ? "topics" : "groups";
      const std::string what = "configs of " + (query == &of_brokers ? owner.title() : kind);
      if (configs.error) view::add_gap(answer.gaps, {what, {}, *configs.error});
      for (const view::Config& config : configs.configs) {
        if (config.source != owner.own) continue;
        table.add({owner.title(), config.name, value_text(config)});
        json one = view::json_of(config);
        one["owner"] = owner.title();
        answer.json["configs"].push_back(std::move(one));
      }
    }
  }
  answer.text = table.text();
  co_return answer;
}

Task<Result<Answer>> describe_configs_verb(Asked asked, Owner owner) {
  CO_TRY_ASSIGN(view::Configs configs, co_await read_one(asked, owner));
  const auto keys = std::span(asked.options.positional()).subspan(1);
  for (const std::string& key : keys) {
    if (configs.find(key) == nullptr) co_return fail(no_such_key(owner, configs, key));
  }
  Answer answer;
  if (!keys.empty()) {
    std::erase_if(configs.configs,
                  [&](const view::Config& one) { return std::ranges::find(keys, one.name) == keys.end(); });
  } else if (!asked.options.has("all")) {
    std::erase_if(configs.configs,
                  [](const view::Config& one) { return one.source == ConfigSource::kDefault; });
  }
  if (configs.configs.empty()) answer.hint = "No configs are overridden. Use --all to show the defaults.";
  if (!configs.configs.empty()) answer.text = config_section(configs).substr(1);
  answer.json = {{"owner", owner.title()}, {"configs", configs_json(configs)}};
  co_return answer;
}

// New values are not written out: they may be secrets.
Task<Result<Answer>> change(Asked asked, Owner owner, ConfigRequest request) {
  const auto read = co_await read_one(asked, owner);
  // Who may change them need not be allowed to see them.
  if (!read && read.error().code() != Errc::kPermissionDenied) co_return fail(read.error());
  const view::Configs before = read.value_or(view::Configs());
  Names keys = request.to_delete;
  for (const std::string& key : keys) {
    if (read && before.find(key) == nullptr) co_return fail(no_such_key(owner, before, key));
  }
  for (const auto& [key, value] : request.to_set) keys.push_back(key);
  request.name = owner.name;
  if (const auto done = co_await alter_configs(asked.admin, std::to_underlying(owner.kind), request); !done) {
    std::string near;
    for (const std::string& key : keys)
      near += before.find(key) == nullptr ? did_you_mean(key, keys_of(before)) : "";
    co_return fail(done.error().code(), fmt::format("{}: {}{}", owner.title(), done.error().what(), near));
  }
  Answer answer{.json = {{"owner", owner.title()}}};
  for (const std::string& key : keys) {
    const view::Config* old = before.find(key);
    answer.text += fmt::format(
        "{}: {} is {}{}.\n", printable(owner.title()), key, request.to_delete.empty() ? "set" : "unset",
        old == nullptr || !old->value
            ? ""
            : fmt::format("; it was {} ({})", printable(value_text(*old)), view::source_name(old->source)));
    answer.json["changed"].push_back(
        {{"name", key}, {"before", old == nullptr ? json() : view::json_of(*old)}});
  }
  co_return answer;
}

Result<int> run_describe(const Options& options) {
  TRY_ASSIGN(const Owner owner, read_owner(options.positional().front()));
  return run_answer(options, "reading configs",
                    [&](Asked asked) { return describe_configs_verb(asked, owner); });
}

Result<int> run_change(const Options& options, bool sets) {
  TRY_ASSIGN(const Owner owner, read_owner(options.positional().front()));
  ConfigRequest request;
  for (const std::string& word : std::span(options.positional()).subspan(1)) {
    const std::size_t equals = word.find('=');
    if (sets != (equals != std::string::npos) || equals == 0)
      return fail(Errc::kInvalidArgument, fmt::format("invalid argument '{}': expected {}", word,
                                                      sets ? "KEY=VALUE" : "a key without a value"));
    if (sets) request.to_set[word.substr(0, equals)] = word.substr(equals + 1);
    if (!sets) request.to_delete.push_back(word);
  }
  return run_answer(options, "changing configs", [&](Asked asked) { return change(asked, owner, request); });
}

constexpr OptionSpec kListConfigsOptions[] = {PENSTOCK_SHOW_OPTIONS};
constexpr OptionSpec kDescribeOptions[] = {
    {"all", "", "Also show configs that have their default value.", 'a'}, PENSTOCK_SHOW_OPTIONS};
constexpr OptionSpec kChangeOptions[] = {PENSTOCK_CHANGE_OPTIONS};

constexpr Verb kConfigVerbs[] = {
    {"list", "", "List the dynamic configs of the cluster, brokers, topics and groups.", "",
     kListConfigsOptions,
     [](const Options& options) { return run_answer(options, "reading configs", list_configs); }},
    {"describe", "OWNER [KEY...]", "Show config values and their sources.",
     "OWNER is topic/NAME, broker/ID, group/NAME, or cluster for the cluster-wide broker defaults.\n"
     "SOURCE is where the value is set: topic, broker, group, cluster, file (server.properties) or default.",
     kDescribeOptions, run_describe},
    {"set", "OWNER KEY=VALUE...", "Set dynamic configs.",
     "OWNER is topic/NAME, broker/ID, group/NAME or cluster. If a KafkaTopic or KafkaCluster sets the "
     "config,\n"
     "the operator reverts changes made here. Edit that resource instead.\n\n"
     "example:\n"
     "  penstock configs set topic/orders retention.ms=3600000 cleanup.policy=compact,delete",
     kChangeOptions, [](const Options& options) { return run_change(options, true); }},
    {"unset", "OWNER KEY...", "Remove dynamic configs, so that the inherited or default values apply.",
     "OWNER is topic/NAME, broker/ID, group/NAME or cluster.", kChangeOptions,
     [](const Options& options) { return run_change(options, false); }},
};

}  // namespace

std::span<const Verb> config_verbs() { return kConfigVerbs; }

}  // namespace penstock::cli
