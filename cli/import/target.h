// A Target describes an old cluster and the KafkaCluster that replaces it, in terms that all sources share.
//
// Lifetime: the Sources of its Fields outlive it.
// Threads: one.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "cli/import/source.h"

namespace penstock::importer {

// A group of nodes of the old cluster that are all alike, such as a KafkaNodePool or a StatefulSet.
struct NodeGroup {
  std::string name;
  // Findings about the group, its roles and its volumes are reported at these fields.
  Field spec;
  Field roles_field;
  Field storage_field;
  std::int64_t replicas = 0;
  bool has_brokers = false;
  bool has_controllers = false;
  std::vector<std::int64_t> old_ids{};
  std::map<std::string, std::string> old_labels{};  // The new pods do not inherit these labels.
  // These have the form of a KafkaCluster's fields.
  Json storage = Json::object();
  Json resources = Json::object();
  Json pod_template = Json::object();
  // assign_pools() sets these. The default brokers have no pool name.
  std::string pool{};
  std::int64_t first_id = 0;
};

// An empty namespace is decided by `kubectl apply`.
struct Target {
  std::string old_name;
  std::string old_namespace;
  std::string name;
  std::string ns;
  ImportOptions options;
  std::vector<NodeGroup> groups{};
  // These stay 0 if the input has only the cluster's topics or users.
  std::int64_t brokers = 0;
  std::int64_t default_replication_factor = 0;

  bool changes_namespace() const { return ns != old_namespace; }
};

inline Target target_for(const std::string& name, const std::string& ns, const ImportOptions& options) {
  return {name, ns, options.new_name.empty() ? name : options.new_name,
          options.new_namespace.empty() ? ns : options.new_namespace, options};
}

}  // namespace penstock::importer
