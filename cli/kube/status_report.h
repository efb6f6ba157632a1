// What `penstock status` shows, made from the objects that the API server has.
//
// The JSON of `status -o json` is a contract; fields are only ever added:
//   {"clusters": [{"namespace", "name", "clusterId", "ready": bool, "bootstrapServers", "replicas",
//                  "readyReplicas", "generation", "observedGeneration", "conditions": [...],
//                  "controllerId", "voters": [id], "fencedBrokers", "underReplicatedPartitions",
//                  "underMinISRPartitions", "offlinePartitions", "lastFailover": {"milliseconds",
//                  "brokerId", "time"}, "rollout": {...}, "balancing": {...},
//                  "brokers": [{"id", "pod", "pid", "address", "phase", "ready": bool, "fenced",
//                  "restarts", "mendedSegments", "damagedSegments", "damage": [{"partition", "firstOffset",
//                  "lastOffset", "reason"}], "throttled": [{"quota", "user", "client"}]}],
//                  "controllers": [{"id", "pod", "pid", "phase", "ready": bool, "restarts"}],
//                  "deletedTopics": [{"topicName", "resource", "deletionTime"}]}],
//    "topics":   [{"namespace", "name", "topicName", "topicId", "cluster", "clusterNamespace",
//                  "ready": bool, "partitions", "replicationFactor", "reassignment": {"partitionsTotal",
//                  "partitionsRemaining"}, "generation", "observedGeneration", "conditions": [...]}],
//    "resources": [{"kind", "namespace", "name", "cluster", "clusterNamespace", "ready": bool,
//                  "generation", "observedGeneration", "conditions": [...]}],
//    "forbiddenKinds": ["kind"], "refusedManifests": ["text"], "operatorSilentSeconds"}
// conditions are {"type", "status", "reason", "message", "lastTransitionTime"}. What is not known is null.
// A broker or controller whose Kubernetes node appears to be down has that node's name in `downNode`.
// `controllers` are those that are nothing else. `deletedTopics` can still be kept, until `deletionTime`.
// `refusedManifests` are there only when the local runtime has some: what is wrong with the files that it
// keeps applied.
// `bootstrapServers` is the address for clients where the command runs, if the Service has one there; else
// the name within the cluster. `pid` is known where the local runtime runs the pods. Threads: pure functions.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <nlohmann/json_fwd.hpp>

namespace penstock::cli {

// The lists as KubeClient::list() returns them.
nlohmann::json status_report(const nlohmann::json& clusters, const nlohmann::json& topics,
                             const nlohmann::json& pods, const nlohmann::json& services);

// Adds `deletedTopics` to the report's clusters. `marks`: the ConfigMaps of topics whose resources were
// deleted.
void add_deleted_topics(nlohmann::json& report, const nlohmann::json& clusters, const nlohmann::json& marks);

// Appends the items of `list` to the report's `resources`. REQUIRES: `kind` is in api::resource_kinds().
void add_resources(nlohmann::json& report, std::string_view kind, const nlohmann::json& list);

// Adds `refusedManifests`. `problems`: the ConfigMap resources::kProblemsName.
void add_refused_manifests(nlohmann::json& report, const nlohmann::json& problems);

// Adds `operatorRunning` and each cluster's `verdict`. If no operator is running, no cluster is ready.
void add_verdicts(nlohmann::json& report, std::optional<bool> is_operator_running);

// The same for people.
std::string status_text(const nlohmann::json& report);

// The same for scripts: 0 when all is well, 2 when a resource other than a job is not ready, there is no
// cluster or a manifest is not applied, 3 when all are ready and a cluster is degraded. A cluster that is
// hibernated is not ready here.
int status_code(const nlohmann::json& report);

// Returns why a resource is not ready. A condition that describes an earlier spec is ignored.
std::string not_ready_text(const nlohmann::json& object);

}  // namespace penstock::cli
