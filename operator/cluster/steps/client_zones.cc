// Keeps the broker config penstock.client.zones equal to spec.clientZones and the Nodes' pod CIDRs.
//
// A change of a Node does not trigger this step. The periodic reconcile picks it up, so an autoscaler that
// adds many Nodes causes few writes to the metadata log.
#include "operator/resources/cluster/client_zones.h"

#include <algorithm>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "operator/cluster/client_settings.h"
#include "operator/controller/logger.h"
#include "operator/controller/nodes.h"

namespace penstock::reconcile {
namespace {

using resources::ClientZonesStatus;
using resources::kClientZonesConfig;

constexpr std::string_view kClientZonesField = "spec.clientZones";

struct PodRanges {
  resources::ZoneRanges ranges;
  std::int64_t nodes_without_range = 0;
};

bool knows_label_of_all_nodes(const Store& store, const std::string& key) {
  return std::ranges::all_of(store.nodes.all(), [&key](const Json* node) {
    return kube::object_at(*node, "/metadata/labels").contains(key);
  });
}

// The store keeps only the labels that are in use, so the Nodes are listed once for a new one.
aio::Task<base::Result<>> learn_label_of_all_nodes(Deps& deps, std::string key) {
  Store& store = deps.store;
  store.keep_label(key);
  const kube::PageCallback learn = [&store, &key](const Json& nodes, bool) {
    for (const Json& node : nodes) {
      // The watch may have deleted, replaced or updated the Node since the list began.
      const std::string name = kube::name_of(node);
      const Json& stored = store.nodes.find("", name);
      if (stored.is_object() && kube::uid_of(stored) == kube::uid_of(node) &&
          !is_label_known(store, name, key))
        store.learn_label(node, key);
    }
  };
  const kube::Selection all_nodes{.page_items = kNodesPerPage};
  CO_TRY(co_await deps.kube.list_pages(kube::kNodeKind, all_nodes, learn));
  co_return base::Result<>();
}

PodRanges collect_pod_ranges(const Store& store, const std::string& key) {
  PodRanges found;
  for (const Json* node : store.nodes.all()) {
    const std::string zone = kube::label_of(*node, key);
    bool has_range = false;
    for (const Json& text : kube::list_at(*node, "/spec/podCIDRs")) {
      const auto cidr = resources::Cidr::parse(kube::text_at(text, ""));
      if (!cidr || zone.empty()) continue;
      has_range = true;
      // The zone of a range that Nodes in two zones claim is unknown.
      if (std::string& known = found.ranges.emplace(*cidr, zone).first->second; known != zone) known.clear();
    }
    if (!has_range) ++found.nodes_without_range;
  }
  return found;
}

// Returns nullopt if the Nodes are not all known yet, and an error if they cannot be read.
aio::Task<base::Result<std::optional<PodRanges>>> read_pod_ranges(ClusterContext& context) {
  const Store& store = context.deps.store;
  const std::string& key = context.cluster.rack_topology_key;
  if (store.sees_nodes() && !knows_label_of_all_nodes(store, key))
    CO_TRY(co_await learn_label_of_all_nodes(context.deps, key));
  if (store.of_nodes == Store::Sight::kRefused)
    co_return base::fail(base::Errc::kPermissionDenied, "the watch of Nodes is failing");
  if (!store.sees_nodes() || !knows_label_of_all_nodes(store, key)) co_return std::optional<PodRanges>();
  co_return std::optional(collect_pod_ranges(store, key));
}

// Brokers of the previous release would store the config, but neither use it nor return its value.
aio::Task<base::Result<bool>> brokers_support_client_zones(const ClusterContext& context, TopicAdmin& admin) {
  const std::vector<const Json*> pods = context.pods();
  const auto ready = std::ranges::find_if(pods, [](const Json* pod) { return is_pod_ready(*pod); });
  if (ready == pods.end()) co_return base::fail(base::Errc::kUnavailable, "no broker is ready");
  const std::int32_t broker = context.node_id_of(**ready);
  CO_TRY_ASSIGN(const ConfigKinds kinds, co_await admin.describe_kinds(broker));
  co_return kinds.contains(kClientZonesConfig) && !kinds.at(kClientZonesConfig).is_read_only;
}

aio::Task<base::Result<>> write_client_zones(const ClusterContext& context, TopicAdmin& admin,
                                             std::string text) {
  ConfigChanges changes;
  changes[kClientZonesConfig] = text.empty() ? std::nullopt : std::optional(text);
  CO_TRY(co_await admin.alter_defaults(std::move(changes)));
  log.info("{} the config {} of KafkaCluster {}", text.empty() ? "Removed" : "Updated", kClientZonesConfig,
           context.cluster.meta.key());
  co_return base::Result<>();
}

std::int64_t count_zone_ranges(const std::string& text) { return std::ranges::count(text, '='); }

Finding client_zones_problem(std::string reason, std::string_view message) {
  return {Severity::kDegraded, std::move(reason), fmt::format("{}: {}", kClientZonesField, message)};
}

struct ClientZonesPlan {
  std::string text;
  bool is_pending = false;  // The Nodes are not all known yet.
  std::int64_t nodes_without_range = 0;
  std::optional<Finding> problem{};
};

// `current` is the value that the brokers have.
aio::Task<ClientZonesPlan> plan_client_zones(ClusterContext& context, resources::ZoneRanges listed,
                                             std::string current) {
  ClientZonesPlan plan{.text = resources::build_client_zones(listed, {}).text};
  if (!context.cluster.client_zones->uses_pod_cidrs) co_return plan;
  auto read = co_await read_pod_ranges(context);
  if (!read || !*read) {
    if (!current.empty()) plan.text = std::move(current);
    plan.is_pending = read.has_value();
    if (plan.is_pending) co_return plan;
    log.debug("Failed to read the pod CIDRs for KafkaCluster {}: {}", context.cluster.meta.key(),
              read.error().what());
    plan.problem = client_zones_problem(
        "NodesUnreadable",
        "the operator cannot read Nodes, so the brokers keep the ranges that they have. If it lacks the RBAC "
        "permission, apply manifests/nodes.yaml. Otherwise check its log, or remove fromPodCIDRs");
    co_return plan;
  }
  PodRanges& pods = **read;
  plan.nodes_without_range = pods.nodes_without_range;
  if (pods.ranges.empty()) {
    plan.problem = client_zones_problem(
        "NoPodCIDRs", fmt::format("no Node has both spec.podCIDRs and the label {}. List the subnets of each "
                                  "zone in ranges, and remove fromPodCIDRs",
                                  context.cluster.rack_topology_key));
  }
  resources::ClientZonesValue value =
      resources::build_client_zones(std::move(listed), std::move(pods.ranges));
  plan.text = std::move(value.text);
  if (value.omitted_ranges > 0) {
    plan.problem = client_zones_problem(
        "TooManyClientRanges",
        fmt::format("the Nodes' pod CIDRs do not all fit in the {} characters of {}, so consumers on some "
                    "Nodes read from the leader. Set client.rack in the consumers, or list wider ranges",
                    resources::kClientZonesBytesMax, kClientZonesConfig));
  }
  co_return plan;
}

StepResult apply_client_zones(ClusterContext& context, TopicAdmin& admin, std::string current) {
  auto listed = context.cluster.client_zones->parse_ranges();
  // The spec is reported as invalid, and the brokers keep their value.
  if (!listed) co_return StepOutcome::go_on();
  ClientZonesPlan plan = co_await plan_client_zones(context, std::move(*listed), current);
  if (plan.text != current) {
    CO_TRY_ASSIGN(const bool is_supported, co_await brokers_support_client_zones(context, admin));
    if (is_supported) {
      CO_TRY(co_await write_client_zones(context, admin, plan.text));
    } else {
      plan = {.text = current,
              .problem = client_zones_problem("ClientZonesUnsupported",
                                              "the brokers' version does not support it. Upgrade them")};
    }
  }
  if (plan.is_pending) co_return StepOutcome::go_on().again_in(base::seconds(2));
  context.client_zones = {.state = plan.problem ? plan.problem->reason : ClientZonesStatus::kApplied,
                          .ranges = count_zone_ranges(plan.text),
                          .nodes_without_range = plan.nodes_without_range};
  if (plan.problem) co_return StepOutcome::go_on().with(std::move(*plan.problem));
  co_return StepOutcome::go_on();
}

}  // namespace

StepResult reconcile_client_zones(ClusterContext& context) {
  const auto admin = admin_for_client_settings(context);
  if (!admin) co_return StepOutcome::go_on();
  const bool is_declared = context.cluster.client_zones.has_value();
  auto defaults = co_await admin->describe_defaults();
  // A later step reports unreachable brokers.
  if (!defaults && !is_declared) co_return StepOutcome::go_on();
  if (!defaults) co_return client_setting_failed(context, kClientZonesField, defaults.error());
  const std::string current = (*defaults)[kClientZonesConfig];
  if (is_declared) {
    auto outcome = co_await apply_client_zones(context, *admin, current);
    if (!outcome) co_return client_setting_failed(context, kClientZonesField, outcome.error());
    co_return outcome;
  }
  if (current.empty()) co_return StepOutcome::go_on();
  const auto removed = co_await write_client_zones(context, *admin, "");
  if (!removed) co_return client_setting_failed(context, kClientZonesField, removed.error());
  co_return StepOutcome::go_on();
}

void add_client_zones_status(const ClusterContext& context, Json& status) {
  if (context.client_zones) status["clientZones"] = context.client_zones->to_json();
  if (context.has_valid_fields && !context.cluster.client_zones) status.erase("clientZones");
}

}  // namespace penstock::reconcile
