#include "cli/checklist/checklist.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "base/quantity_words.h"
#include "base/text.h"
#include "operator/doctor/rules/cluster_state.h"
#include "operator/kube/object/conditions.h"
#include "operator/resources/cluster/fault_tolerance.h"
#include "operator/resources/cluster/kafka_cluster.h"
#include "operator/resources/cluster/safeguards.h"
#include "operator/resources/desired/build_json.h"
#include "operator/resources/schema/pod_template.h"
#include "operator/resources/values/quantity.h"

namespace penstock::cli::checklist {
namespace {

using kube::Json;
using resources::KafkaCluster;
using resources::Pool;

struct ItemOutcome {
  State state = State::kMet;
  std::string detail{};
};

ItemOutcome missing_unless(bool is_met, std::string detail) {
  return is_met ? ItemOutcome() : ItemOutcome{State::kMissing, std::move(detail)};
}

ItemOutcome unreadable_input(std::string_view what, const base::Error& error) {
  return {State::kUnknown, fmt::format("failed to read {}: {}", what, error.what())};
}

ItemOutcome outcome_of_condition(const Inputs& inputs, const std::string& type) {
  const Json& condition = kube::find_condition(inputs.cluster, type);
  const std::string status = kube::text_at(condition, "/status");
  if (status == "True") return {};
  if (status == "False") return {State::kMissing, type + " is False: " + kube::text_at(condition, "/reason")};
  return {State::kUnknown, kube::text_at(condition, "/message", "the status lacks the condition " + type)};
}

bool json_list_has(const Json& list, const Json& value) {
  return std::ranges::any_of(list, [&](const Json& one) { return one == value; });
}

// Returns the labels of a pool's pods, merged with the pod templates of the spec.
Json requested_pod(const KafkaCluster& cluster, const Pool& pool) {
  Json pod;
  pod["metadata"]["namespace"] = cluster.meta.ns;
  pod["metadata"]["labels"] = resources::labels_of(cluster, resources::kBrokerComponent);
  if (!pool.name.empty()) pod["metadata"]["labels"][resources::kPoolLabel] = pool.name;
  cluster.inherited.add_to(pod);
  pod["spec"]["containers"][0]["name"] = resources::kBrokerContainer;
  if (pool.inherits_pod_template && !cluster.pod_template_json.empty())
    resources::merge_pod_template(Json::parse(cluster.pod_template_json), pod);
  if (!pool.pod_template_json.empty())
    resources::merge_pod_template(Json::parse(pool.pod_template_json), pod);
  return pod;
}

bool label_selector_matches(const Json& selector, const Json& pod) {
  if (!selector.is_object()) return false;
  const Json& labels = kube::object_at(pod, "/metadata/labels");
  for (const auto& [key, value] : kube::object_at(selector, "/matchLabels").items()) {
    if (labels.value(key, Json()) != value) return false;
  }
  return std::ranges::all_of(kube::list_at(selector, "/matchExpressions"), [&](const Json& expression) {
    const Json value = labels.value(kube::text_at(expression, "/key"), Json());
    const std::string operation = kube::text_at(expression, "/operator");
    if (operation == "Exists") return !value.is_null();
    if (operation == "DoesNotExist") return value.is_null();
    return json_list_has(kube::list_at(expression, "/values"), value) == (operation == "In");
  });
}

// A namespaceSelector is assumed to match, because the namespace's labels are not among the inputs.
bool term_covers_namespace(const Json& term, const std::string& ns) {
  const Json& namespaces = kube::list_at(term, "/namespaces");
  return namespaces.empty() || json_list_has(namespaces, Json(ns)) || term.contains("namespaceSelector");
}

bool avoids_node_of(const Json& pod, const Json& other) {
  return std::ranges::any_of(
      kube::list_at(pod, "/spec/affinity/podAntiAffinity/requiredDuringSchedulingIgnoredDuringExecution"),
      [&](const Json& term) {
        // Pods in different zones are also on different nodes.
        const std::string key = kube::text_at(term, "/topologyKey");
        return (key == "kubernetes.io/hostname" || key == "topology.kubernetes.io/zone") &&
               term_covers_namespace(term, kube::namespace_of(other)) &&
               label_selector_matches(kube::value_at(term, "/labelSelector"), other);
      });
}

// Most other items read the spec, which proves nothing until the operator has applied it.
ItemOutcome ready_item(const KafkaCluster& cluster, const Inputs& inputs) {
  if (cluster.is_suspended) return {State::kMissing, "spec.suspend is true"};
  if (kube::number_at(inputs.cluster, "/status/observedGeneration", 0) < cluster.meta.generation)
    return {State::kMissing, "the operator has not observed the current spec"};
  const diagnosis::Verdict verdict = diagnosis::judge(
      diagnosis::state_in_status(kube::object_at(inputs.cluster, "/status"), inputs.is_operator_stopped));
  if (inputs.is_operator_stopped) return {State::kUnknown, verdict.statements.front()};
  if (verdict.level > diagnosis::Level::kUnknown) return {State::kMissing, verdict.statements.front()};
  return missing_unless(kube::is_condition_true(inputs.cluster, "Ready"), "the cluster is not Ready");
}

ItemOutcome brokers_item(const KafkaCluster& cluster, const Inputs&) {
  std::int32_t controllers = 0;
  for (const Pool& pool : cluster.pools) controllers += pool.controllers;
  return missing_unless(cluster.brokers() >= 3 && controllers >= 3,
                        fmt::format("the spec has {} and {}", base::counted(cluster.brokers(), "broker"),
                                    base::counted(controllers, "controller")));
}

ItemOutcome replication_item(const KafkaCluster& cluster, const Inputs&) {
  const std::int32_t replicas = cluster.default_replication_factor(cluster.brokers());
  const std::int32_t min_isr = cluster.default_min_in_sync_replicas(cluster.brokers());
  return missing_unless(
      min_isr >= 2 && replicas > min_isr,
      fmt::format("replicationFactor is {} and minInSyncReplicas is {}", replicas, min_isr));
}

ItemOutcome separate_nodes_item(const KafkaCluster& cluster, const Inputs&) {
  std::vector<Json> pods;
  for (const Pool& pool : cluster.pools) {
    if (pool.has_brokers && pool.replicas > 0) pods.push_back(requested_pod(cluster, pool));
  }
  for (const Json& pod : pods) {
    for (const Json& other : pods) {
      if (!avoids_node_of(pod, other) && !avoids_node_of(other, pod))
        return {State::kMissing, "no required podAntiAffinity selects all brokers"};
    }
  }
  return {};
}

ItemOutcome zones_item(const KafkaCluster&, const Inputs& inputs) {
  const auto status = resources::FaultTolerance::of_cluster(inputs.cluster);
  if (!status) return {State::kUnknown, "the status lacks faultTolerance"};
  const resources::DomainLoss& zones = status->zones;
  if (zones.domains < resources::DomainLoss::kDomainsMin)
    return {State::kMissing, "the brokers are in " + base::counted(zones.domains, "rack")};
  return missing_unless(!zones.stops_anything(), zones.describe("zone"));
}

// Whether the consumers set client.rack is not among the inputs.
ItemOutcome zone_reads_item(const KafkaCluster& cluster, const Inputs& inputs) {
  const auto selector = cluster.config.find("replica.selector.class");
  if (selector != cluster.config.end() && selector->second.ends_with("LeaderSelector"))
    return {State::kMissing, "replica.selector.class makes all consumers read from the leader"};
  if (!cluster.client_zones) return {};
  const auto status = resources::ClientZonesStatus::of_cluster(inputs.cluster);
  if (!status) return {State::kUnknown, "the status lacks clientZones"};
  return missing_unless(status->state == resources::ClientZonesStatus::kApplied,
                        "the state of spec.clientZones is " + status->state);
}

ItemOutcome volume_expansion_item(const KafkaCluster& cluster, const Inputs& inputs) {
  if (!inputs.pvcs) return unreadable_input("PVCs", inputs.pvcs.error());
  if (!inputs.storage_classes) return unreadable_input("StorageClasses", inputs.storage_classes.error());
  const Json& pvcs = kube::list_at(*inputs.pvcs, "/items");
  if (pvcs.empty()) return {State::kUnknown, "the cluster has no PVCs"};
  std::set<std::string> expandable;
  for (const Json& one : kube::list_at(*inputs.storage_classes, "/items")) {
    if (kube::flag_at(one, "/allowVolumeExpansion")) expandable.insert(kube::name_of(one));
  }
  for (const Json& pvc : pvcs) {
    if (!expandable.contains(kube::text_at(pvc, "/spec/storageClassName")))
      return {State::kMissing,
              "PVC " + kube::name_of(pvc) + " has no StorageClass with allowVolumeExpansion"};
  }
  for (const Pool& pool : cluster.pools) {
    if (pool.has_brokers && pool.replicas > 0 &&
        resources::parse_size_bytes(pool.max_volume_size).value_or(0) <=
            resources::parse_size_bytes(pool.volume_size).value_or(0))
      return {State::kMissing, pool.max_volume_size_field + " is not above " + pool.storage_field + ".size"};
  }
  return {};
}

ItemOutcome resources_item(const KafkaCluster& cluster, const Inputs&) {
  for (const Pool& pool : cluster.pools) {
    if (pool.replicas == 0) continue;
    const std::string& text = pool.resources_json.empty() ? cluster.resources_json : pool.resources_json;
    const Json given = text.empty() ? Json() : Json::parse(text);
    for (const char* name : {"cpu", "memory"}) {
      // Kubernetes uses the limit if there is no request.
      if (!kube::object_at(given, "/requests").contains(name) &&
          !kube::object_at(given, "/limits").contains(name))
        return {State::kMissing, fmt::format("the spec requests no {} for StatefulSet {}", name,
                                             resources::set_name(cluster.meta, pool.name))};
    }
  }
  return {};
}

ItemOutcome version_item(const KafkaCluster& cluster, const Inputs& inputs) {
  if (cluster.image.empty()) {
    const std::string version = kube::text_at(inputs.cluster, "/spec/version");
    if (version.empty()) return {State::kMissing, "neither spec.version nor spec.image is set"};
    return missing_unless(version != "latest", "spec.version is latest, which is not a fixed tag");
  }
  const std::string name = cluster.image.substr(cluster.image.rfind('/') + 1);
  return missing_unless(name.contains(':') && !name.ends_with(":latest"),
                        "spec.image has no fixed tag or digest");
}

ItemOutcome topic_creation_item(const KafkaCluster& cluster, const Inputs&) {
  const auto found = cluster.config.find("auto.create.topics.enable");
  return missing_unless(found != cluster.config.end() && base::to_lower(found->second) == "false",
                        "spec.config does not disable automatic topic creation");
}

ItemOutcome require_of_listeners(const KafkaCluster& cluster, auto has_feature, std::string_view feature) {
  const auto& listeners = cluster.security.listeners;
  if (listeners.empty()) return {State::kMissing, fmt::format("the default listener has no {}", feature)};
  const auto lacking = std::ranges::find_if_not(listeners, has_feature);
  if (lacking == listeners.end()) return {};
  return {State::kMissing, fmt::format("listener {} has no {}", lacking->name, feature)};
}

ItemOutcome tls_item(const KafkaCluster& cluster, const Inputs&) {
  return require_of_listeners(cluster, &resources::Listener::has_tls, "TLS");
}

ItemOutcome authentication_item(const KafkaCluster& cluster, const Inputs&) {
  return require_of_listeners(cluster, &resources::Listener::authenticates, "authentication");
}

ItemOutcome authorization_item(const KafkaCluster& cluster, const Inputs&) {
  return missing_unless(cluster.security.has_authorizer, "spec.authorization is not set");
}

ItemOutcome network_policy_item(const KafkaCluster& cluster, const Inputs& inputs) {
  if (cluster.has_network_policy == false) return {State::kUnknown, "spec.networkPolicy is None"};
  return outcome_of_condition(inputs, resources::kNetworkPolicyEnforced);
}

ItemOutcome deletion_protection_item(const KafkaCluster&, const Inputs& inputs) {
  if (!kube::flag_at(inputs.cluster, "/spec/deletionProtection"))
    return {State::kMissing, "spec.deletionProtection is not true"};
  return outcome_of_condition(inputs, resources::kDeletionProtected);
}

// Without the PrometheusRule CRD the result is unknown, because Prometheus may load the alerts from a file.
ItemOutcome alerts_item(const KafkaCluster&, const Inputs& inputs) {
  if (!inputs.prometheus_rules) return unreadable_input("PrometheusRules", inputs.prometheus_rules.error());
  for (const Json& object : kube::list_at(*inputs.prometheus_rules, "/items")) {
    for (const Json& group : kube::list_at(kube::object_at(object, "/spec"), "/groups")) {
      for (const Json& rule : kube::list_at(group, "/rules")) {
        if (kube::text_at(rule, "/alert").starts_with("Penstock")) return {};
      }
    }
  }
  return {State::kMissing, "no PrometheusRule has a Penstock alert"};
}

ItemOutcome backups_item(const KafkaCluster& cluster, const Inputs& inputs) {
  if (!cluster.backups || cluster.backups->schedule.empty())
    return {State::kMissing, "spec.backups.schedule is not set"};
  return outcome_of_condition(inputs, "BackupsHealthy");
}

struct ChecklistItem {
  std::string_view name;
  ItemOutcome (*check)(const KafkaCluster&, const Inputs&);
  std::string_view action;
};

// A unit test compares this list with the table in docs/operations/production.md.
constexpr ChecklistItem kChecklistItems[] = {
    {"ready", ready_item,
     "Wait until the cluster is Ready. If that does not happen, run the doctor without --production."},
    {"brokers", brokers_item, "Run at least three brokers, and a quorum of at least three controllers."},
    {"replication", replication_item,
     "Set replicationFactor: 3 and minInSyncReplicas: 2 in spec.topicDefaults."},
    {"separate-nodes", separate_nodes_item, "Require a separate node for each broker in spec.podTemplate."},
    {"zones", zones_item,
     "Spread the brokers and each partition across three zones, so that the loss of one stops nothing."},
    {"zone-reads", zone_reads_item,
     "Let consumers read in their own zone: keep the default replica.selector.class, and set client.rack or "
     "a working spec.clientZones."},
    {"volume-expansion", volume_expansion_item,
     "Choose a StorageClass that allows expansion, and set spec.storage.maxSize."},
    {"resources", resources_item, "Request CPU and memory in spec.resources."},
    {"version", version_item, "Pin spec.version or spec.image."},
    {"topic-creation", topic_creation_item,
     "Create topics explicitly, and set auto.create.topics.enable: false in spec.config."},
    {"tls", tls_item, "Enable TLS on every listener."},
    {"authentication", authentication_item, "Require authentication on every listener."},
    {"authorization", authorization_item, "Enforce ACLs with spec.authorization."},
    {"network-policy", network_policy_item, "Use a network plugin that enforces NetworkPolicies."},
    {"deletion-protection", deletion_protection_item,
     "Set spec.deletionProtection, and install its admission policy."},
    {"alerts", alerts_item, "Install the alerts."},
    {"backups", backups_item, "Schedule backups, and check that they complete."},
};

}  // namespace

base::Result<std::vector<CheckedItem>> check_items(const Inputs& inputs) {
  // A newer operator may write a status that this program's schema rejects.
  Json manifest = inputs.cluster;
  manifest.erase("status");
  TRY_ASSIGN(const KafkaCluster cluster, KafkaCluster::parse(manifest));
  std::vector<CheckedItem> items;
  for (const ChecklistItem& item : kChecklistItems) {
    ItemOutcome outcome = item.check(cluster, inputs);
    items.push_back({item.name, item.action, outcome.state, std::move(outcome.detail)});
  }
  return items;
}

}  // namespace penstock::cli::checklist
