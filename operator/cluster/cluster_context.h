// One pass over one KafkaCluster, as its steps see it.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "operator/cluster/security_state.h"
#include "operator/controller/deps.h"
#include "operator/controller/step.h"
#include "operator/kube/object/conditions.h"
#include "operator/resources/cluster/fault_tolerance.h"
#include "operator/resources/cluster/kafka_cluster.h"
#include "operator/resources/desired/broker_config.h"
#include "operator/resources/desired/deleted_topic.h"
#include "operator/resources/desired/lineage.h"
#include "operator/resources/desired/plan.h"
#include "operator/resources/desired/rollout_state.h"

namespace penstock::reconcile {

// What a pod was started as, as far as pods that need no restart may differ in it.
struct PodStart {
  std::string pool;
  std::string config_map;  // That it mounts.
  // Of one that was a voter, or beside voters, when some left the metadata quorum: how many there were in its
  // pool. It has no vote, does not join again, and drops the role when it restarts for something else.
  std::int32_t former_controllers = 0;

  friend auto operator<=>(const PodStart&, const PodStart&) = default;
};

struct BalancingOutcome;

// What the brokers reported about their object storage. The fields are empty if none did.
struct ObjectStorageState {
  std::string location;
  std::string backup_location;  // It is also empty if backups are in `location`.
  std::string prefix;
  std::optional<kube::Condition> condition;
};

struct ClusterContext {
  Deps& deps;
  const std::shared_ptr<const Json> object;  // As stored when the pass began.
  const std::int64_t wall_ms;
  const resources::KafkaCluster cluster;  // Without `has_valid_fields`, only its `meta` is set.
  const std::string spec_error;           // What is wrong with the resource; empty for nothing.
  // What the StatefulSets are to be made for after this pass. Steps change it on the way to what is asked.
  resources::Plan plan;

  bool has_valid_fields = false;  // See KafkaCluster::parse_valid_fields().
  bool is_spec_valid = false;
  bool is_asleep = false;         // No broker runs, as spec.state asks.
  bool is_inactive_copy = false;  // It was restored from another namespace and has not been activated.
  resources::Lineage lineage{};
  resources::ClusterIdentity identity{};
  std::string admin_token{};  // What the brokers' admin ports ask for.
  SecurityState security{};
  // As a broker told when values have changed; else empty.
  struct {
    ConfigKinds by_name;
    std::string image;  // Of that broker.
  } config_kinds{};
  resources::BrokerConfig config{};                 // What the brokers are to run with.
  std::string config_map_name{};                    // Of the ConfigMap with it.
  bool is_config_set = false;                       // The brokers have what of it is set while they run.
  std::map<PodStart, std::string> pod_revisions{};  // Of pods that need no restart.
  std::optional<ClusterView> view{};                // As the brokers see it; none when none could be asked.
  std::map<std::int32_t, DiskState> disks{};        // Of the brokers that have told in this pass, by node id.
  // Of the same.
  std::map<std::int32_t, std::set<Throttled>> throttled{};
  struct {
    std::string message;          // Which volumes; empty when all have room.
    std::int64_t partitions = 0;  // That nobody can write for that.
  } full_disks{};
  std::map<std::int32_t, std::string> lost{};  // Brokers that cannot run again, and what is done about it.
  std::set<std::int32_t> begun{};              // Brokers that are ready for the first time on their volumes.
  // Pods that are being replaced, when there are any of an older revision or one is on its way back.
  struct Rollout {
    std::size_t total = 0;
    std::size_t updated = 0;
    std::int32_t broker = -1;      // Whose stop is reserved.
    std::string message{};         // What it waits for.
    std::int64_t progress_ms = 0;  // A pod was last restarted, or the spec changed, at this time.
    // This pod is the next of a rollback, and has failed every check since that time.
    std::string failing_pod{};
    std::int64_t failing_since_ms = 0;
  };
  std::map<std::string, resources::RolloutState> rollout_states{};  // The keys are pools.
  std::string canary_wait{};  // This says what a canary has yet to show.
  std::optional<Rollout> rollout{};
  std::shared_ptr<const BalancingOutcome> balancing{};  // It is null until a step reports it (balancing.h).
  std::optional<FeatureLevels> features{};  // The finalized levels, if a broker reported them in this pass.
  std::optional<resources::FaultTolerance> fault_tolerance{};  // It is unset if it is unknown.
  std::vector<Finding> findings{};                             // Of the steps so far.
  std::optional<resources::ClientZonesStatus> client_zones{};  // It is unset if it is unknown.
  ObjectStorageState object_storage{};
  std::shared_ptr<const Json> restore{};  // It is the new status.restore if the restore step has run.

  // Nothing is done for a resource that is suspended or wrong.
  bool is_left_alone() const { return !is_spec_valid || cluster.is_suspended; }
  // A pool's StatefulSet as it is; null before there is one.
  const Json& live_set(const std::string& pool) const { return find_set(deps, cluster.meta, pool); }
  const Json& any_set() const { return find_any_set(deps, cluster); }
  // What it was made for, whatever others have done to it since: a pool keeps its nodes as long as they vote.
  resources::PoolPlan live_plan(const std::string& pool) const;
  // Of brokers; all_pods() has those of the controllers too that are nothing else.
  std::vector<const Json*> pods() const { return broker_pods(deps, cluster.meta.ns, cluster.meta.name); }
  std::vector<const Json*> all_pods() const { return node_pods(deps, cluster.meta.ns, cluster.meta.name); }
  // What the status said of a broker before this pass; null for nothing.
  const Json& last_row(std::int32_t node_id) const;
  // The volume claims that the pool's nodes have, or left.
  std::vector<const Json*> claims_of(const std::string& pool) const;
  // REQUIRES: one of all_pods().
  resources::Node node_of(const Json& pod) const {
    return *resources::node_of_pod(cluster.meta, identity.node_id_base, pod);
  }
  std::int32_t node_id_of(const Json& pod) const { return node_of(pod).id; }
  const Json* pod_of(std::int32_t node_id) const;  // Null when there is none.
  AdminPort admin_port(const Json& pod) const;
  // That of the active controller; none when nobody knows it or it is no pod of ours.
  std::optional<AdminPort> controller_port() const;
  // A broker has told, and there is none that it hears.
  bool lacks_controller() const;
};

// The cluster id that the brokers' volumes have. It is not the identity's where volumes were taken up that
// did not say whose they are: made by hand from snapshots, or by a tool that drops annotations. Nor is it in
// an activated copy, because the identity is also in the StatefulSet's immutable PVC template.
std::string cluster_id_of(const ClusterContext& context);

ClusterContext begin_cluster_pass(Deps& deps, const Json& object, std::int64_t wall_ms);

// Whether nobody can tell if a KafkaTopic has come for the deleted topic again: the operator does not watch
// the namespace of its former one any more. Who cannot look does not delete.
bool is_out_of_sight(const ClusterContext& context, const resources::DeletedTopic& topic);

// What a call of Kafka that failed makes of the pass: silence has the same words whichever call met it, so
// that status and events do not churn.
base::Result<StepOutcome> kafka_failed(const base::Error& error);

// Asks a broker that is ready, once in a pass. Without one the values are not checked: a change may be what
// mends it.
aio::Task<> learn_config_kinds(ClusterContext& context);

// `defaults` are the dynamic cluster-wide defaults.
aio::Task<std::vector<Finding>> find_config_overrides(const ClusterContext& context, TopicAdmin& admin,
                                                      const Configs& defaults);

// Gives the admin Secret, if there is one, a new token. REQUIRES: no broker runs.
aio::Task<base::Result<>> replace_admin_token(ClusterContext& context);

StepResult validate_cluster(ClusterContext& context);
StepResult reconcile_restored_copy(ClusterContext& context);
StepResult reconcile_pools(ClusterContext& context);
StepResult reconcile_identity(ClusterContext& context);
StepResult find_identity(ClusterContext& context);  // Makes none: without one the pass ends.
StepResult reconcile_hibernation(ClusterContext& context);
StepResult reconcile_admin_secret(ClusterContext& context);
StepResult find_admin_secret(ClusterContext& context);  // Makes none, as find_identity.
StepResult reconcile_authority_owners(ClusterContext& context);
StepResult reconcile_node_tls(ClusterContext& context);
StepResult reconcile_listeners(ClusterContext& context);
StepResult reconcile_listener_keys(ClusterContext& context);
StepResult observe_brokers(ClusterContext& context);
StepResult look_for_deaths(ClusterContext& context);
StepResult report_deaths(ClusterContext& context);
StepResult find_lost_quorum(ClusterContext& context);
StepResult observe_disks(ClusterContext& context);
StepResult tell_racks(ClusterContext& context);
StepResult check_quorum_placement(ClusterContext& context);
StepResult assess_fault_tolerance(ClusterContext& context);
void add_fault_tolerance_status(const ClusterContext& context, Json& status);
StepResult check_deletion_protection(ClusterContext& context);
StepResult check_network_policy(ClusterContext& context);
void add_safeguard_status(const ClusterContext& context, Json& status);
StepResult relieve_cordoned(ClusterContext& context);
StepResult reconcile_default_quotas(ClusterContext& context);
StepResult reconcile_client_zones(ClusterContext& context);
void add_client_zones_status(const ClusterContext& context, Json& status);
StepResult merge_disruption_budgets(ClusterContext& context);
StepResult reconcile_scale_down(ClusterContext& context);
StepResult reconcile_quorum_voters(ClusterContext& context);
StepResult reconcile_first_start(ClusterContext& context);
StepResult tell_of_empty_brokers(ClusterContext& context);
StepResult reconcile_service_account(ClusterContext& context);
StepResult reconcile_services(ClusterContext& context);
StepResult reconcile_network_policy(ClusterContext& context);
StepResult check_config(ClusterContext& context);
StepResult reconcile_config(ClusterContext& context);
StepResult apply_live_config(ClusterContext& context);
StepResult reconcile_stateful_sets(ClusterContext& context);
StepResult reconcile_claim_owners(ClusterContext& context);
StepResult reconcile_volumes(ClusterContext& context);
StepResult explain_pods(ClusterContext& context);
StepResult roll_pods(ClusterContext& context);
StepResult replace_lost_brokers(ClusterContext& context);
StepResult remove_old_configs(ClusterContext& context);
StepResult delete_marked_topics(ClusterContext& context);
StepResult make_room(ClusterContext& context);
StepResult unregister_brokers(ClusterContext& context);
StepResult remove_move_throttles(ClusterContext& context);
StepResult observe_features(ClusterContext& context);
StepResult lower_features(ClusterContext& context);
StepResult raise_features(ClusterContext& context);
StepResult raise_internal_topics(ClusterContext& context);
StepResult set_default_min_isr_early(ClusterContext& context);
StepResult reconcile_cluster_defaults(ClusterContext& context);

// At the end of each pass, whatever became of it. Gives when to look again; zero: when something changes.
aio::Task<base::Duration> reconcile_disruption_budget(ClusterContext& context);

// The status that the pass arrived at.
Json cluster_status(const ClusterContext& context);

}  // namespace penstock::reconcile
