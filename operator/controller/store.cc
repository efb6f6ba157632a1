#include "operator/controller/store.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "base/assert.h"
#include "operator/api/kinds.h"
#include "operator/controller/nodes.h"
#include "operator/kube/object/object.h"
#include "operator/resources/user/user_identity.h"

namespace penstock::reconcile {
namespace {

constexpr std::size_t kNodeLabelsMax = 16;

std::set<std::string> usual_labels() {
  return {"topology.kubernetes.io/zone", "topology.kubernetes.io/region"};
}

}  // namespace

std::string topic_name_of(const kube::Json& object) {
  std::string name = kube::text_at(object, "/status/topicName");
  if (name.empty()) name = kube::text_at(object, "/spec/topicName");
  return name.empty() ? kube::name_of(object) : name;
}

resources::ClusterRef cluster_of(const kube::Json& object) {
  const std::string ns = kube::namespace_of(object);
  if (std::string name = kube::text_at(object, "/status/clusterName"); !name.empty()) {
    // A KafkaUser records even its own namespace, which is the original's after a restore with status.
    const bool is_local_user =
        resources::has_principal(object) && kube::text_at(object, "/spec/clusterRef/namespace", ns) == ns;
    return {is_local_user ? ns : kube::text_at(object, "/status/clusterNamespace", ns), std::move(name)};
  }
  return {kube::text_at(object, "/spec/clusterRef/namespace", ns),
          kube::text_at(object, "/spec/clusterRef/name")};
}

std::string topic_key(const resources::ClusterRef& cluster, const std::string& topic_name) {
  std::string key = cluster.key() + "/" + topic_name + "/";
  // Kafka's metric names put '_' for '.', so it refuses two topics that differ in nothing else.
  std::replace(key.end() - static_cast<std::ptrdiff_t>(topic_name.size()) - 1, key.end(), '.', '_');
  return key;
}

std::string user_key(const kube::Json& object) {
  // No name has a tab: no key is the beginning of another.
  return cluster_of(object).key() + "/" + resources::identity_of(object).principal() + "\t";
}

std::string cluster_in(const std::string& topic_key) {
  return topic_key.substr(0, topic_key.find('/', topic_key.find('/') + 1));
}

Store::Store()
    : topics([](const kube::Json& object) { return topic_key(cluster_of(object), topic_name_of(object)); }),
      users(user_key) {
  node_labels_ = usual_labels();
  nodes.set_trim([this](const kube::Json& node) { return trim_node(node, node_labels_); });
}

void Store::keep_label(const std::string& label) {
  if (node_labels_.contains(label)) return;
  // Of clusters that are gone, or have another one by now. Those that are in use are learnt again.
  if (node_labels_.size() >= kNodeLabelsMax) node_labels_ = usual_labels();
  node_labels_.insert(label);
}

void Store::learn_label(const kube::Json& node, const std::string& label) {
  keep_label(label);
  // It may be the version that is there, without the label.
  nodes.remove(node);
  nodes.put(node);
}

std::vector<const kube::Json*> Store::restores_of(const std::string& ns, const std::string& cluster) const {
  std::vector<const kube::Json*> found = restores.all();
  std::erase_if(found, [&](const kube::Json* restore) {
    return kube::namespace_of(*restore) != ns || kube::text_at(*restore, "/spec/clusterRef/name") != cluster;
  });
  return found;
}

kube::ObjectSink& Store::sink_of(kube::Kind kind) {
  if (kind == kube::kKafkaTopicKind) return topics;
  if (kind == kube::kKafkaUserKind) return users;
  return of(kind);
}

kube::ObjectCache& Store::of(kube::Kind kind) {
  if (kind == kube::kKafkaClusterKind) return clusters;
  if (kind == kube::kKafkaBackupKind) return backups;
  if (kind == kube::kKafkaRestoreKind) return restores;
  if (kind == kube::kStatefulSetKind) return stateful_sets;
  if (kind == kube::kPodKind) return pods;
  if (kind == kube::kServiceKind) return services;
  if (kind == kube::kConfigMapKind) return config_maps;
  if (kind == kube::kServiceAccountKind) return service_accounts;
  if (kind == kube::kPersistentVolumeClaimKind) return claims;
  if (kind == kube::kNodeKind) return nodes;
  if (kind == kube::kPodDisruptionBudgetKind) return disruption_budgets;
  const bool is_packed = kind == kube::kKafkaTopicKind || kind == kube::kKafkaUserKind;
  BASE_ASSERT(api::find_kind(kind.kind) != nullptr && !is_packed, "the store does not cache this kind");
  return other_resources_[kind.kind];
}

std::size_t Store::count_of(kube::Kind kind) const {
  if (kind == kube::kKafkaClusterKind) return clusters.size();
  if (kind == kube::kKafkaTopicKind) return topics.size();
  if (kind == kube::kKafkaUserKind) return users.size();
  if (kind == kube::kKafkaBackupKind) return backups.size();
  if (kind == kube::kKafkaRestoreKind) return restores.size();
  return resources_of(kind).size();
}

const kube::ObjectCache& Store::resources_of(kube::Kind kind) const {
  static const kube::ObjectCache kEmpty;
  const auto found = other_resources_.find(kind.kind);
  return found == other_resources_.end() ? kEmpty : found->second;
}

}  // namespace penstock::reconcile
