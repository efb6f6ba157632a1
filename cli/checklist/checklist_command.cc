#include "cli/checklist/checklist_command.h"

#include <algorithm>

#include <fmt/format.h>

#include "cli/framework/output.h"
#include "cli/framework/refuse.h"
#include "cli/kube/kube_command.h"
#include "cli/kube/operator_presence.h"
#include "operator/doctor/rules/words.h"
#include "operator/resources/desired/desired.h"

namespace penstock::cli::checklist {
namespace {

constexpr kube::Kind kStorageClassKind{"storage.k8s.io", "v1", "StorageClass", "storageclasses"};
constexpr kube::Kind kPrometheusRuleKind{"monitoring.coreos.com", "v1", "PrometheusRule", "prometheusrules"};

aio::Task<base::Result<>> read_checklist_inputs(InKube kube, std::string name, Inputs& inputs) {
  CO_TRY_ASSIGN(inputs.cluster, co_await find_cluster(kube, std::move(name)));
  const kube::Selection own{kube.ns,
                            fmt::format("{}={}", resources::kClusterLabel, kube::name_of(inputs.cluster))};
  const kube::Selection all{};
  inputs.pvcs = co_await kube.client.list(kube::kPersistentVolumeClaimKind, own);
  inputs.storage_classes = co_await kube.client.list(kStorageClassKind, all);
  inputs.prometheus_rules = co_await kube.client.list(kPrometheusRuleKind, all);
  inputs.is_operator_stopped = co_await is_operator_running(kube.client) == false;
  co_return base::Result<>();
}

const char* item_state_name(State state) {
  if (state == State::kMet) return "met";
  return state == State::kMissing ? "missing" : "unknown";
}

void print_checklist_json(const std::string& cluster, const std::vector<CheckedItem>& items) {
  kube::Json report;
  report["cluster"] = cluster;
  for (const CheckedItem& item : items) {
    report["checklist"].push_back({{"item", item.name},
                                   {"state", item_state_name(item.state)},
                                   {"detail", diagnosis::printable(item.detail)},
                                   {"action", item.action}});
  }
  print_out("{}\n", report.dump(2));
}

void print_checklist_text(const std::string& cluster, const std::vector<CheckedItem>& items) {
  print_out("KafkaCluster {} meets {} of {} items of the production checklist.\n\n", cluster,
            std::ranges::count(items, State::kMet, &CheckedItem::state), items.size());
  for (const CheckedItem& item : items) {
    print_out("{:<9}{}{}{}\n", item_state_name(item.state), item.name, item.detail.empty() ? "" : ": ",
              diagnosis::printable(item.detail));
    if (item.state == State::kMissing) print_out("{:<9}> {}\n", "", item.action);
  }
  print_out(
      "\nNot checked: the settings of individual topics, whether producers use acks=all, whether consumers "
      "set client.rack, and whether you have rehearsed a restore.\n");
}

}  // namespace

int checklist_exit_status(const std::vector<CheckedItem>& items) {
  if (std::ranges::count(items, State::kMissing, &CheckedItem::state) > 0) return 3;
  return std::ranges::count(items, State::kUnknown, &CheckedItem::state) > 0 ? 1 : 0;
}

base::Result<int> run_checklist(const Options& options, bool is_json) {
  for (const char* option : {"bootstrap-server", "command-config", "kafka-user", "patience", "timeout"}) {
    if (options.has(option))
      return refuse(
          fmt::format("--production does not connect to brokers, and cannot be combined with --{}", option));
  }
  const std::string name = options.positional().empty() ? "" : options.positional().front();
  Inputs inputs;
  if (!run_in_kube(options,
                   [&](InKube kube) { return read_checklist_inputs(std::move(kube), name, inputs); }))
    return 1;
  const std::string cluster = kube::read_meta(inputs.cluster).key();
  const auto items = check_items(inputs);
  if (!items) {
    fmt::print(stderr, "error: KafkaCluster {} is invalid: {}\n", cluster, items.error().what());
    return 1;
  }
  if (is_json) {
    print_checklist_json(cluster, *items);
  } else {
    print_checklist_text(cluster, *items);
  }
  return checklist_exit_status(*items);
}

}  // namespace penstock::cli::checklist
