// A BackupTarget that uses a broker of a KafkaCluster.
//
// The admin port listens only on the pod's IP address, which `kubectl port-forward` cannot reach. So from
// outside Kubernetes, the target runs this same command in the pod with `kubectl exec`.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "cli/backup/target.h"
#include "operator/kube/client.h"
#include "operator/kube/kubeconfig.h"

namespace penstock::cli::backups {

// With this option, the command exits with 0 whenever it prints a result.
inline constexpr std::string_view kResultOnlyOption = "result-only";
// With this option, a dry run is for an empty cluster like the one that runs it.
inline constexpr std::string_view kNewClusterOption = "new-cluster";

// Runs kubectl with these arguments, passes its standard error through, and returns its standard output.
using Kubectl = std::function<base::Result<std::string>(std::vector<std::string> arguments)>;

struct KubeAccess {
  kube::KubeClient& client;  // It outlives the target.
  kube::Credentials credentials;
  Kubectl kubectl;
};

// It uses the last broker that is ready, after it has passed over `skipped` others.
// ERRORS: kInvalidArgument without spec.objectStorage, kUnavailable if no broker is ready, kOutOfRange if no
// further one is, and the client's.
aio::Task<base::Result<std::unique_ptr<BackupTarget>>> open_pod_target(Runtime runtime, KubeAccess access,
                                                                       Json cluster,
                                                                       const Following& following,
                                                                       std::size_t skipped = 0);

// Returns the arguments of kubectl that call the pod's own broker with `penstock backup WORDS`.
std::vector<std::string> exec_arguments(const Json& pod, const std::vector<std::string>& words);

// ERRORS: kInvalidArgument if the KafkaCluster has no spec.objectStorage.
base::Result<> require_object_storage(const Json& cluster);

}  // namespace penstock::cli::backups
