// Translates the sizes and the placement of the chart's StatefulSets.
#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "cli/import/bitnami/release.h"
#include "cli/import/pod_template.h"
#include "cli/import/pools.h"
#include "operator/kube/object/object.h"

namespace penstock::importer::bitnami {
namespace {

// Each preset lists the requests and then the limits, for CPU and memory. Source: bitnami/common.
Json resources_of(const Release& release, const Field& node) {
  const Field preset = at(node, "resourcesPreset");
  if (at(node, "resources") || release.version < 26) {
    preset.drop(Severity::kNote, "The chart ignores this preset.", kNoAction);
    return translate_resources(at(node, "resources"));
  }
  const auto row = (preset ? preset : preset.with_value(release.version >= 28 ? "small" : "none"))
                       .choice({{"none", ""},
                                {"nano", "100m 128Mi 150m 192Mi"},
                                {"micro", "250m 256Mi 375m 384Mi"},
                                {"small", "500m 512Mi 750m 768Mi"},
                                {"medium", "500m 1024Mi 750m 1536Mi"},
                                {"large", "1 2048Mi 1.5 3072Mi"},
                                {"xlarge", "1 3072Mi 3 6144Mi"},
                                {"2xlarge", "1 3072Mi 6 12288Mi"}});
  const std::vector<std::string> sizes = base::split_words(row.value_or(""), " ");
  if (sizes.empty()) return translate_resources(at(node, "resources"));
  return {{"requests", {{"cpu", sizes[0]}, {"memory", sizes[1]}, {"ephemeral-storage", "50Mi"}}},
          {"limits", {{"cpu", sizes[2]}, {"memory", sizes[3]}, {"ephemeral-storage", "2Gi"}}}};
}

Json storage_of(const Release& release, const Field& persistence) {
  const Field size = at(persistence, "size");
  Json storage = {{"size", size ? config_string(size) : "8Gi"}};
  if (!persistence["enabled"].flag().value_or(true))
    persistence["enabled"].report(
        Severity::kWarning, "Nodes always have a PVC, so the result has one instead of an emptyDir.",
        "Check its size. To delete the PVCs with the cluster, set spec.storage.reclaimPolicy.");
  for (const Field& field : {release.global("defaultStorageClass"), at(persistence, "storageClass"),
                             release.global("storageClass")}) {
    if (field) storage["storageClassName"] = literal_text(field) == "-" ? "" : literal_text(field);
  }
  translate_claim_metadata(persistence, storage);
  return storage;
}

// Adds the rule that a preset such as `podAntiAffinityPreset: soft` stands for.
void add_preset(const Field& type, const std::string& kind, const Json& term, Json& affinity) {
  const auto strength = type.choice({{"soft", "soft"}, {"hard", "hard"}});
  const bool is_for_nodes = kind == "nodeAffinity";
  if (strength == "soft") {
    affinity[kind]["preferredDuringSchedulingIgnoredDuringExecution"].push_back(
        {{"weight", 1}, {is_for_nodes ? "preference" : "podAffinityTerm", term}});
  } else if (strength) {
    Json& required = affinity[kind]["requiredDuringSchedulingIgnoredDuringExecution"];
    (is_for_nodes ? required["nodeSelectorTerms"] : required).push_back(term);
  }
}

Field affinity_of(const NodeGroup& group) {
  const Field& node = group.spec;
  if (at(node, "affinity")) {
    for (const char* key : {"podAffinityPreset", "podAntiAffinityPreset", "nodeAffinityPreset"})
      at(node, key).drop(Severity::kNote, "The chart ignores this preset.", kNoAction);
    return structured(at(node, "affinity"));
  }
  Json affinity;
  Json peers = {{"topologyKey", literal_text(at(node, "topologyKey"), "kubernetes.io/hostname")}};
  peers["labelSelector"]["matchLabels"] = group.old_labels;
  const Field anti = node["podAntiAffinityPreset"];
  add_preset(anti ? anti.unless_empty() : anti.with_value("soft"), "podAntiAffinity", peers, affinity);
  add_preset(at(node, "podAffinityPreset"), "podAffinity", peers, affinity);
  if (const Field preset = at(node, "nodeAffinityPreset"); at(preset, "type")) {
    Json term = {{"key", literal_text(at(preset, "key").required())}, {"operator", "In"}};
    for (const Field& value : at(preset, "values").required().items())
      term["values"].push_back(config_string(value));
    add_preset(preset["type"], "nodeAffinity", {{"matchExpressions", Json::array({term})}}, affinity);
  }
  return node["affinity"].with_value(std::move(affinity));
}

// OpenShift rejects pods with these IDs, so the chart can remove them. With `auto`, the platform is unknown,
// but the default IDs only suit Bitnami's image anyway.
void drop_adapted_ids(const Release& release, Fields& context) {
  constexpr int kBitnamiUserId = 1001;
  const std::string mode = literal_text(release.global("compatibility.openshift.adaptSecurityContext"));
  for (const char* key : {"runAsUser", "runAsGroup", "fsGroup"}) {
    const auto id = context.find(key);
    if (id == context.end() || !(mode == "force" || (mode == "auto" && id->second.peek() == kBitnamiUserId)))
      continue;
    id->second.drop(Severity::kNote, "OpenShift would reject this ID, so the operator's default applies.",
                    kNoAction);
    context.erase(id);
  }
}

Fields context_of(const Release& release, const Field& context) {
  if (!context["enabled"].flag().value_or(true)) {
    context.drop(Severity::kNote, "The new pods have the operator's security context.",
                 "To change it, edit spec.podTemplate.");
    return {};
  }
  Fields fields = fields_of(context);
  std::erase_if(fields, [](const auto& one) { return one.first == "enabled" || !one.second.unless_empty(); });
  for (auto& [key, field] : fields) field = unquoted(field);
  drop_adapted_ids(release, fields);
  return fields;
}

Field pull_secrets_of(const Release& release) {
  Json secrets;
  for (const Field& list : {release.global("imagePullSecrets"), release["image.pullSecrets"]}) {
    for (const Field& item : structured(list).items())
      secrets.push_back(Json{{"name", literal_text(item.peek().is_object() ? item["name"] : item)}});
  }
  return release["image.pullSecrets"].with_value(std::move(secrets));
}

Field pod_labels_of(const Release& release, const Field& node) {
  Json labels;
  for (const Field& set : {release["commonLabels"], at(node, "podLabels")}) {
    for (const auto& [key, value] : structured(set).members()) labels[key] = value.take();
  }
  return node["podLabels"].with_value(std::move(labels));
}

Json chart_pod_template(const Release& release, const NodeGroup& group) {
  const Field& node = group.spec;
  PodSettings pod{pod_labels_of(release, node),
                  structured(at(node, "podAnnotations")),
                  {},
                  context_of(release, at(node, "podSecurityContext")),
                  context_of(release, at(node, "containerSecurityContext")),
                  {}};
  for (const char* key : {"nodeSelector", "tolerations", "topologySpreadConstraints", "hostAliases"})
    pod.spec.emplace(key, structured(at(node, key)));
  for (const char* key : {"priorityClassName", "schedulerName", "runtimeClassName"})
    pod.spec.emplace(key, at(node, key));
  pod.spec.emplace("terminationGracePeriodSeconds", unquoted(at(node, "terminationGracePeriodSeconds")));
  for (const char* key : {"dnsPolicy", "dnsConfig"}) pod.spec.emplace(key, release[key]);
  pod.spec.emplace("affinity", affinity_of(group));
  pod.spec.emplace("imagePullSecrets", pull_secrets_of(release));
  for (const auto& [name, variable] : variables_of(release, node)) {
    if (!name.starts_with("KAFKA_") && structured(variable)) pod.env.push_back(variable);
  }
  return translate_pod_template(release, pod);
}

// `name` is "controller" or "broker", or "kafka" before version 24.
void add_group(Release& release, const std::string& name, const Field& node, std::int64_t default_replicas) {
  const Field count = at(node, "replicaCount");
  const std::int64_t replicas = config_string(count) == "0"
                                    ? 0
                                    : checked_replicas(count, config_count(count).value_or(default_replicas));
  if (replicas == 0) {
    node.drop(Severity::kNote, "There are no such nodes, so the chart ignores these values.", kNoAction);
    return;
  }
  NodeGroup group{name, node, count, at(node, "persistence"), replicas};
  group.has_controllers = name == "controller";
  group.has_brokers = !group.has_controllers || !node["controllerOnly"].flag().value_or(false);
  group.storage = storage_of(release, group.storage_field);
  if (!count || !at(group.storage_field, "size"))
    node.report(
        Severity::kNote,
        fmt::format(
            "The chart's defaults complete the size of these nodes: replicaCount {}, persistence.size {}.",
            replicas, kube::text_at(group.storage, "/size")),
        "If the old cluster differs, import the output of `helm get values --all`.");
  group.resources = resources_of(release, node);
  group.old_labels = {{"app.kubernetes.io/name", release.chart_name},
                      {"app.kubernetes.io/instance", release.helm_name},
                      {"app.kubernetes.io/component", group.has_controllers ? "controller-eligible" : name},
                      {"app.kubernetes.io/part-of", "kafka"}};
  const Field labels = pod_labels_of(release, node);
  labels.take();
  note_template_labels(labels, group);
  release.groups.push_back(std::move(group));
}

}  // namespace

void translate_nodes(Release& release, Json& spec) {
  if (release.has_roles()) {
    if (release.version >= 32 || release["kraft.enabled"].flag().value_or(true)) {
      add_group(release, "controller", release["controller"], 3);
    } else {
      release["controller"].drop(Severity::kNote, "Without KRaft, the chart ignores these values.",
                                 kNoAction);
    }
    add_group(release, "broker", release["broker"], 0);
  } else {
    add_group(release, "kafka", release.values, 1);
  }
  if (std::ranges::none_of(release.groups, &NodeGroup::has_brokers)) {
    release[release.has_roles() ? "broker.replicaCount" : "replicaCount"].report(
        Severity::kError, "The cluster has 0 brokers.", "Set it to at least 1.");
    return;
  }
  assign_pools(release, spec);
  for (NodeGroup& group : release.groups) group.pod_template = chart_pod_template(release, group);
  describe_pools(release, spec);
  const Field rack = either(release["brokerRackAssignment"], release["brokerRackAwareness"]);
  if (rack.peek().is_string() || rack["enabled"].flag().value_or(false)) {
    spec["rack"]["topologyKey"] = "topology.kubernetes.io/zone";
    rack.drop(Severity::kWarning,
              "A broker's rack is now the zone label of its Kubernetes node, which may differ from the "
              "cloud's zone ID.",
              "Check client.rack of the consumers.");
  }
}

}  // namespace penstock::importer::bitnami
