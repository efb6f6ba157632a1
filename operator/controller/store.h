// Everything that the operator has seen: one cache for each kind that it works with.
//
// Threads: one reactor.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "operator/kube/cache.h"
#include "operator/kube/kind.h"
#include "operator/resources/topic/kafka_topic.h"

namespace penstock::reconcile {

// The topic that a KafkaTopic is about, and its KafkaCluster: as recorded in its status, else by its spec.
std::string topic_name_of(const kube::Json& object);
resources::ClusterRef cluster_of(const kube::Json& object);
// All topics of a cluster begin alike, wherever their resources are. Names that Kafka
// cannot tell from each other have the same key.
std::string topic_key(const resources::ClusterRef& cluster, const std::string& topic_name);
// The same of a KafkaUser, by its principal.
std::string user_key(const kube::Json& object);

// The cluster's part of such a key: "NAMESPACE/NAME".
std::string cluster_in(const std::string& topic_key);

struct Store {
  Store();
  Store(const Store&) = delete;
  Store& operator=(const Store&) = delete;

  kube::ObjectCache clusters;
  kube::PackedCache topics;  // By topic_key().
  kube::PackedCache users;   // By user_key().
  kube::ObjectCache backups;
  kube::ObjectCache restores;
  kube::ObjectCache stateful_sets;
  kube::ObjectCache pods;
  kube::ObjectCache services;
  kube::ObjectCache config_maps;
  kube::ObjectCache service_accounts;
  kube::ObjectCache claims;
  kube::ObjectCache disruption_budgets;
  // As trim_node() leaves them; of the whole Kubernetes cluster, so without a namespace.
  kube::ObjectCache nodes;
  // From now on, the store keeps this label of every node that changes.
  void keep_label(const std::string& label);
  // Takes a whole node, whose label was not kept. From now on it is, of every node that changes.
  void learn_label(const kube::Json& node, const std::string& label);
  enum class Sight { kNotYet, kRefused, kWhole };
  Sight of_nodes = Sight::kNotYet;
  bool sees_nodes() const { return of_nodes == Sight::kWhole; }
  // The CRDs of these two kinds, or the permission to list them, may be missing after an upgrade.
  Sight of_backups = Sight::kNotYet;
  Sight of_restores = Sight::kNotYet;

  // This has the partitions that count against a namespace's limit, by the KafkaTopic's "NAMESPACE/NAME". It
  // includes those that are being created, which the status does not show yet.
  std::map<std::string, std::int32_t> granted_partitions;

  // Returns the KafkaRestores of a cluster. The pointers are valid until the store changes.
  std::vector<const kube::Json*> restores_of(const std::string& ns, const std::string& cluster) const;

  // REQUIRES: one of the kinds above or of api::resource_kinds(), and none that is packed.
  kube::ObjectCache& of(kube::Kind kind);
  // REQUIRES: one of api::resource_kinds() that has no member above.
  const kube::ObjectCache& resources_of(kube::Kind kind) const;
  // These also accept the packed kinds.
  kube::ObjectSink& sink_of(kube::Kind kind);
  // REQUIRES: one of api::resource_kinds().
  std::size_t count_of(kube::Kind kind) const;

 private:
  std::map<std::string_view, kube::ObjectCache> other_resources_;  // These kinds have no member above.
  std::set<std::string> node_labels_;                              // That are kept: kNodeLabelsMax at most.
};

}  // namespace penstock::reconcile
