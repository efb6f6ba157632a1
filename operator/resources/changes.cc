#include "operator/resources/changes.h"

#include <nlohmann/json.hpp>

#include "base/config_text.h"
#include "kafka/own_topic_configs.h"
#include "operator/resources/diff.h"
#include "operator/resources/move_marks.h"
#include "operator/resources/pod_template.h"

namespace penstock::resources {
namespace {

// The fields of `wanted` that `live` does not have so.
void add_fields(const Json& wanted, const Json& live, std::vector<std::string>& names) {
  for (const auto& [name, value] : wanted.items()) {
    // Volumes and containers are looked into.
    if (name == "volumes" || name == "containers") continue;
    if (!live.contains(name) || !is_covered(value, live[name])) names.push_back(name);
  }
}

const Json& container_of(const Json& pod_spec, const std::string& name) {
  static const Json kNone = Json::object();
  for (const Json& container : kube::list_at(pod_spec, "/containers"))
    if (kube::text_at(container, "/name") == name) return container;
  return kNone;
}

// Reassignments append their own entries to the lists of throttled replicas.
bool is_same_but_for_moves(const std::string& name, const std::string& wanted, const std::string& live) {
  const bool is_list = name == kLeaderMarks || name == kFollowerMarks;
  return base::is_same_config_value(wanted, is_list ? MoveMarks::parse(live).foreign : live);
}

}  // namespace

Configs own_configs(const Json& kafka_topic, const Configs& live) {
  const Json& status = kube::object_at(kafka_topic, "/status");
  Configs own;
  for (const char* record : {kSetRecord, kPendingRecord}) {
    for (const auto& [name, value] : kube::text_map(kube::object_at(status, std::string("/") + record))) {
      const auto found = live.find(name);
      if (found != live.end() && is_same_but_for_moves(name, value, found->second)) own[name] = value;
    }
  }
  return own;
}

ConfigChanges config_changes(const Configs& wanted, const Configs& live, const Configs& own,
                             bool is_exclusive) {
  ConfigChanges changes;
  for (const auto& [name, value] : wanted) {
    const auto found = live.find(name);
    if (found == live.end() || !is_same_but_for_moves(name, value, found->second)) changes[name] = value;
  }
  // Replicas that are being moved are throttled by marks that are not the resource's.
  for (const auto& [name, value] : is_exclusive ? live : own) {
    if (kafka::is_own_topic_config(name) && name != kafka::kForceAcksAllConfig && !own.contains(name))
      continue;
    if (!wanted.contains(name) && !(is_exclusive && is_of_move(name, live))) changes[name] = std::nullopt;
  }
  return changes;
}

void defer_until_promotion(ConfigChanges& changes) {
  std::erase_if(changes, [](const auto& change) {
    const auto& [name, value] = change;
    // The broker checks these against the retention, which is still the source's.
    const bool depends_on_retention =
        name.starts_with("local.retention.") || name.starts_with("remote.copy.lag.");
    return kafka::is_mirrored_config(name) || depends_on_retention ||
           (value && name == kafka::kReadOnlyConfig);
  });
}

std::string lowered_min_isr(const Configs& configs) {
  const auto marks = configs.find(kLeaderMarks);
  const auto live = configs.find(kMinIsr);
  if (marks == configs.end() || live == configs.end()) return {};
  return marks->second.ends_with("," + live->second + std::string(kLoweredFor)) ? live->second : "";
}

bool is_of_move(std::string_view config, const Configs& configs) {
  return config == kLeaderMarks || config == kFollowerMarks ||
         (config == kMinIsr && !lowered_min_isr(configs).empty());
}

std::string mounted_config(const Json& pod_spec) {
  for (const Json& volume : kube::list_at(pod_spec, "/volumes"))
    if (kube::text_at(volume, "/name") == "config") return kube::text_at(volume, "/configMap/name");
  return {};
}

std::vector<std::string> outdated_properties(const base::Properties& started, const base::Properties& wanted,
                                             const Configs& live) {
  std::vector<std::string> names;
  for (const auto& [name, value] : wanted) {
    const auto found = started.find(name);
    const bool is_same = found != started.end() && found->second == value;
    if (!is_same && !live.contains(name)) names.push_back(name);
  }
  for (const auto& [name, value] : started) {
    if (!wanted.contains(name)) names.push_back(name);
  }
  return names;
}

std::vector<std::string> changed_fields(const Json& pod_template, const Json& pod) {
  std::vector<std::string> names;
  const Json& wanted = kube::value_at(pod_template, "/spec");
  const Json& live = kube::value_at(pod, "/spec");
  for (const Json& container : kube::list_at(wanted, "/containers"))
    add_fields(container, container_of(live, kube::text_at(container, "/name")), names);
  if (wanted.is_object() && live.is_object()) add_fields(wanted, live, names);
  Json annotations = kube::object_at(pod_template, "/metadata/annotations");
  annotations.erase(kPodRevisionAnnotation);
  annotations.erase(kRestartedAtAnnotation);
  // Pods that an earlier release created lack it, and do not restart for it.
  if (kube::annotation_of(pod, kDefaultContainerAnnotation).empty())
    annotations.erase(kDefaultContainerAnnotation);
  if (!is_covered(annotations, kube::object_at(pod, "/metadata/annotations")))
    names.emplace_back("annotations");
  Json labels = kube::object_at(pod_template, "/metadata/labels");
  labels.erase(kVersionLabel);  // It follows the image.
  if (!is_covered(labels, kube::object_at(pod, "/metadata/labels"))) names.emplace_back("labels");
  return names;
}

bool wants_node_tls(const KafkaCluster& cluster, const ClusterIdentity& identity) {
  return cluster.security.is_asked || cluster.security.has_node_tls.value_or(identity.is_guarded);
}

}  // namespace penstock::resources
