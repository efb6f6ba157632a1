// The conditions that say whether Kubernetes enforces what protects a cluster, and the request that tests the
// deletion protection. manifests/operator/deletion_protection.yaml has the same values.
#pragma once

namespace penstock::resources {

inline constexpr const char* kDeletionProtected = "DeletionProtected";
inline constexpr const char* kNetworkPolicyEnforced = "NetworkPolicyEnforced";

// A dry run that sets a KafkaCluster's status.observedGeneration to this value is denied with this word.
inline constexpr int kProtectionProbeGeneration = -1;
inline constexpr const char* kProtectionProbeDenial = "DeletionProtectionProbe";

}  // namespace penstock::resources
