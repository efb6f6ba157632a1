// Records in which namespace a cluster's objects were created, and which clusters it is a restored copy of
// (docs/adr/0020-restored-copies.md).
//
// Threads: values and pure functions.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "operator/kube/object/object.h"

namespace penstock::resources {

// On a PVC: the namespace of the cluster that uses the volume. A backup carries it to other namespaces.
inline constexpr const char* kNamespaceAnnotation = "penstock.dev/namespace";
// On the PVCs of an activated copy: "NAMESPACE/CLUSTER_ID,...", with the oldest original first.
inline constexpr const char* kCopyOfAnnotation = "penstock.dev/copy-of";
// On a KafkaCluster: activates a restored copy. The value must be the copy's own namespace, so that a backup
// of an activated copy waits again.
inline constexpr const char* kActivateCopyAnnotation = "penstock.dev/activate-copy";
// Brokers that cannot separate a copy from its original reject this option and do not start.
inline constexpr const char* kFormerClusterIdOption = "--former-cluster-id";
// A copy of a copy remembers this many originals, for the volumes of brokers that were scaled down.
inline constexpr std::size_t kOriginalsMax = 8;

struct Original {
  std::string ns;
  std::string cluster_id;

  friend bool operator==(const Original&, const Original&) = default;
};

// Both members are empty for a cluster that is not a copy.
struct Lineage {
  std::string cluster_id{};  // The ID that the copy got when it was activated.
  std::vector<Original> originals{};
};

Lineage read_lineage(const kube::Json& claim);
// Returns the annotations that each PVC of a cluster in the namespace `ns` must have.
kube::Json lineage_annotations(const std::string& ns, const Lineage& lineage);

// Each returns the namespace that the object was restored from, or an empty string if it was created in its
// current namespace or does not say.
std::string origin_of_claim(const kube::Json& claim);
std::string origin_of_first_start(const kube::Json& config_map);
std::string origin_of_workload(const kube::Json& stateful_set_or_pod);

// Returns the values of kFormerClusterIdOption in the pod template.
std::vector<std::string> former_cluster_ids_of(const kube::Json& stateful_set);

}  // namespace penstock::resources
