#include <fmt/format.h>

#include "cli/client/answer.h"
#include "cli/framework/columns.h"
#include "cli/framework/config_table.h"
#include "cli/framework/words.h"
#include "cli/kube/names.h"
#include "cli/view/json.h"

namespace penstock::cli {

namespace {

using aio::Task;
using base::Result;
using nlohmann::json;

Task<Result<view::Cluster>> read_brokers(Asked asked) {
  return view::read_cluster(asked.admin,
                            {.with_sizes = true, .with_quorum = true, .patience = asked.patience});
}

std::string state_of(const view::Broker& broker) {
  return broker.is_fenced ? "down" : broker.answers == false ? "unreachable" : "up";
}

std::string role_of(const view::Cluster& cluster, std::int32_t id) {
  if (!cluster.quorum) return {};
  if (cluster.quorum->leader == id) return "leader";
  const auto node = std::ranges::find(cluster.quorum->nodes, id, &view::QuorumNode::id);
  return node != cluster.quorum->nodes.end() && node->is_voter ? "voter" : "observer";
}

std::optional<std::int64_t> percent_used(const view::LogDir& dir) {
  if (dir.total_bytes.value_or(0) == 0 || !dir.usable_bytes) return std::nullopt;
  return static_cast<std::int64_t>(100.5 - 100.0 * static_cast<double>(*dir.usable_bytes) /
                                               static_cast<double>(*dir.total_bytes));
}

std::string percent_text(std::optional<std::int64_t> percent) {
  return percent ? fmt::format("{}%", *percent) : "";
}

Answer brokers_overview(const view::Cluster& cluster, const std::vector<const view::Broker*>& brokers) {
  Answer answer{.json = {{"clusterId", cluster.id}, {"brokers", json::array()}}, .gaps = cluster.gaps};
  answer.json["quorum"] = cluster.quorum ? view::json_of(*cluster.quorum) : json();
  Columns table(
      {"ID", "ADDRESS", "RACK", "STATE", "QUORUM", "LEADERS", "REPLICAS", "OUT-OF-SYNC", "SIZE", "DISK"});
  for (const view::Broker* broker : brokers) {
    std::optional<std::int64_t> fullest;
    for (const view::LogDir& dir : broker->log_dirs) fullest = std::max(fullest, percent_used(dir));
    table.add({std::to_string(broker->id), broker->address(), broker->rack, state_of(*broker),
               role_of(cluster, broker->id), std::to_string(broker->leaders),
               std::to_string(broker->replicas), std::to_string(broker->replicas_out_of_sync),
               size_text(broker->bytes()), percent_text(fullest)});
    answer.json["brokers"].push_back(view::json_of(*broker));
    if (state_of(*broker) != "up")
      answer.hint =
          fmt::format("Run {} to see the affected topics.", command_line("topics list --unhealthy"));
  }
  answer.text = table.text();
  return answer;
}

Task<Result<Answer>> list_brokers(Asked asked) {
  CO_TRY_ASSIGN(const view::Cluster cluster, co_await read_brokers(asked));
  std::vector<const view::Broker*> all;
  for (const view::Broker& broker : cluster.brokers) all.push_back(&broker);
  co_return brokers_overview(cluster, all);
}

Task<Result<Answer>> describe_brokers(Asked asked) {
  const std::string& id = asked.options.positional().front();
  CO_TRY_ASSIGN(const view::Cluster cluster, co_await read_brokers(asked));
  const auto broker =
      std::ranges::find(cluster.brokers, id, [](const view::Broker& one) { return std::to_string(one.id); });
  if (broker == cluster.brokers.end()) co_return base::fail(co_await no_such(asked.admin, "BROKER", id));
  Answer answer = brokers_overview(cluster, {&*broker});
  Columns dirs({"DIRECTORY", "SIZE", "FREE", "OF", "ERROR"});
  for (const view::LogDir& dir : broker->log_dirs)
    dirs.add({dir.path, size_text(dir.bytes), size_text(dir.usable_bytes), size_text(dir.total_bytes),
              dir.error == kafka::ErrorCode::kNone ? "" : std::string(kafka::error_message(dir.error))});
  if (!broker->log_dirs.empty()) answer.text += "\n" + dirs.text();
  if (state_of(*broker) != "up") co_return answer;
  view::ConfigQuery query{.owner = view::ConfigOwner::kBroker,
                          .names = {id},
                          .patience = asked.patience,
                          .without_defaults = true};
  const auto configs = co_await view::read_configs(asked.admin, std::move(query));
  if (configs[0].error) answer.gaps.push_back({"configs", broker->id, *configs[0].error});
  answer.text += config_section(configs[0]);
  answer.json["brokers"][0]["configs"] = configs_json(configs[0]);
  co_return answer;
}

constexpr OptionSpec kBrokersOptions[] = {PENSTOCK_SHOW_OPTIONS};

constexpr Verb kBrokersVerbs[] = {
    {"list", "", "List brokers with their state and disk usage.",
     "STATE is down if the controller has fenced the broker, and unreachable if the broker does not respond "
     "at its\n"
     "advertised address. QUORUM is its role in the metadata quorum, where the leader is the active "
     "controller.",
     kBrokersOptions,
     [](const Options& options) { return run_answer(options, "reading brokers", list_brokers); }},
    {"describe", "BROKER", "Show a broker's log directories and configs.", "", kBrokersOptions,
     [](const Options& options) { return run_answer(options, "reading brokers", describe_brokers); }},
};

}  // namespace

extern const Command brokers_command;
const Command brokers_command = {
    .name = "brokers",
    .summary = "List and describe brokers.",
    .verbs = kBrokersVerbs,
};

}  // namespace penstock::cli
