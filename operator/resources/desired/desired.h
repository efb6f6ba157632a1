// The objects that a KafkaCluster stands on, as they should be. Pure: same cluster, plan, identity and
// options, same JSON.
//
// Every object carries our labels, an owner reference, and an annotation with the hash of what we asked for,
// so that a field that we no longer set is noticed too. Threads: pure functions.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "operator/resources/cluster/kafka_cluster.h"
#include "operator/resources/desired/plan.h"
#include "operator/resources/desired/pod_defaults.h"
#include "operator/resources/schema/reserved_names.h"

namespace penstock::resources {

inline constexpr const char* kClusterLabel = "penstock.dev/cluster";
inline constexpr const char* kManagedByLabel = "app.kubernetes.io/managed-by";
inline constexpr const char* kManagedByValue = "penstock-operator";
inline constexpr const char* kComponentLabel = "app.kubernetes.io/component";
inline constexpr const char* kProtectionLabel = "penstock.dev/deletion-protection";
// This marks the namespaces, and the pods in the cluster's own, that may read the brokers' metrics.
inline constexpr const char* kCollectorLabel = "penstock.dev/collects-metrics";
inline constexpr const char* kVersionLabel = "app.kubernetes.io/version";
inline constexpr const char* kHashAnnotation = "penstock.dev/desired-hash";
inline constexpr const char* kPodRevisionAnnotation = "penstock.dev/pod-revision";
inline constexpr const char* kClusterIdAnnotation = "penstock.dev/cluster-id";
inline constexpr const char* kNodeIdBaseAnnotation = "penstock.dev/node-id-base";
inline constexpr const char* kDirectoryIdsAnnotation = "penstock.dev/directory-ids";
// "controllers-1000", where the first voters are not of the pool without a name.
inline constexpr const char* kFirstVoterAnnotation = "penstock.dev/first-voter";
// "true", or not there: ClusterIdentity::is_guarded.
inline constexpr const char* kGuardedAnnotation = "penstock.dev/guarded";
// ClusterIdentity::controller_port. It is omitted for kControllerPort.
inline constexpr const char* kControllerPortAnnotation = "penstock.dev/controller-port";
// It holds ClusterIdentity::pod_defaults, and is absent if there are none.
inline constexpr const char* kPodDefaultsAnnotation = "penstock.dev/pod-defaults";

// A broker with this environment variable follows Plan::awaits_racks.
inline constexpr const char* kAwaitRackVariable = "PENSTOCK_AWAIT_RACK";

// What makes a cluster itself. Made once, then kept in a ConfigMap and on its volume claims.
struct ClusterIdentity {
  std::string cluster_id;
  std::int32_t node_id_base = 0;           // Of the pool without a name.
  std::vector<std::string> directory_ids;  // Of the first voters, by ordinal.
  std::string voters_pool{};               // Theirs.
  std::int32_t first_voter = 0;            // The ordinal of the lowest.
  // The defaults that it was made with: TLS between its nodes, and the plain listener for its own namespace.
  bool is_guarded = false;
  int controller_port = kControllerPort;  // See controller_port.h.
  PodDefaults pod_defaults{};

  friend bool operator==(const ClusterIdentity&, const ClusterIdentity&) = default;
};

struct BuildOptions {
  std::string default_image;                // When the resource names none.
  std::vector<std::string> pull_secrets{};  // Names of Secrets that are in the namespace of each cluster.
  std::string operator_namespace{};         // Empty: it runs outside of Kubernetes.
  bool guards_new_clusters = false;         // ClusterIdentity::is_guarded of those that are made now.
  std::string cluster_domain{};             // Empty: addresses end in .svc and rely on the DNS search path.
};

// "0.1.0" of "registry:5000/penstock:0.1.0@sha256:..."; empty when there is none.
std::string tag_of(const std::string& image);
// "registry:5000/penstock:0.2.0" for "registry:5000/penstock:0.1.0@sha256:..." and "0.2.0".
std::string with_tag(const std::string& image, const std::string& tag);

std::string identity_name(const KafkaCluster& cluster);
// Not the cluster's own name: a cluster may be named "default".
std::string service_account_name(const KafkaCluster& cluster);
std::string bootstrap_service_name(const KafkaCluster& cluster);
// Returns the names of one of the cluster's Services, from the shortest to the fully qualified one.
std::vector<std::string> service_hosts(const KafkaCluster& cluster, const std::string& service);
// "demo-bootstrap.kafka.svc:9092"
std::string bootstrap_servers(const KafkaCluster& cluster, int port = kClientPort);

// Of the pods that spec.replicas counts: "penstock.dev/cluster=demo,app.kubernetes.io/component=broker"
std::string pod_selector_text(const KafkaCluster& cluster);

Json build_identity(const KafkaCluster& cluster, const ClusterIdentity& identity);
// Of a claim or claim template.
Json identity_annotations(const ClusterIdentity& identity);
// From the ConfigMap, or from the annotations of a claim or claim template.
// ERRORS: kCorrupt naming what is missing.
base::Result<ClusterIdentity> read_identity(const Json& config_map);
base::Result<ClusterIdentity> read_identity_annotations(const Json& metadata);

// Pods take the pull secrets from it when they start, so that another list of them restarts none.
Json build_service_account(const KafkaCluster& cluster, const BuildOptions& options);
Json build_brokers_service(const KafkaCluster& cluster, int controller_port = kControllerPort,
                           NodeTls phase = NodeTls::kOff, const std::set<int>& former_ports = {});
// `former_ports`: of listeners that some brokers still have.
Json build_bootstrap_service(const KafkaCluster& cluster, NodeTls phase = NodeTls::kOff,
                             const std::set<int>& former_ports = {});
Json build_stateful_set(const KafkaCluster& cluster, const Pool& pool, const Plan& plan,
                        const ClusterIdentity& identity, const std::string& config_map_name,
                        const BuildOptions& options);
// `evictions` is maxUnavailable, which also counts the pods that are not ready.
// The budget also selects dedicated controllers, unless `is_split` is set. It selects none of
// `excluded_pods`.
Json build_disruption_budget(const KafkaCluster& cluster, int evictions, bool is_split = false,
                             const std::set<std::string>& excluded_pods = {});
// The name contains a dot, so it cannot collide with the budget of another KafkaCluster.
std::string controller_budget_name(const KafkaCluster& cluster);
// The budget selects the dedicated controllers if `is_split` is set, and no pod otherwise.
Json build_controller_budget(const KafkaCluster& cluster, int evictions, bool is_split);
// Closes the controller and the admin port, and nothing else.
Json build_network_policy(const KafkaCluster& cluster, const BuildOptions& options,
                          int controller_port = kControllerPort);
// Of a guarded cluster, or where the nodes have a port of their own: opens each port to those whom it is for,
// and nothing else. `has_keyless_pods`: some are still as without TLS, and need the plain port and the admin
// port as before. `kept`: a list of further rules. `unenforced` has the ports of listeners whose
// authentication some broker does not require yet.
Json build_listener_policy(const KafkaCluster& cluster, const ClusterIdentity& identity,
                           const BuildOptions& options, bool has_keyless_pods, const Json& kept,
                           const std::set<int>& unenforced = {});

std::string server_properties(const KafkaCluster& cluster, const Plan& plan);

// 16 hexadecimal digits (FNV-1a).
std::string content_hash(std::string_view text);

}  // namespace penstock::resources
