#include "operator/server/pipeline.h"

#include <algorithm>
#include <array>

#include <nlohmann/json.hpp>

#include "operator/backup/schedule.h"
#include "operator/cluster/attention.h"
#include "operator/cluster/balancing.h"
#include "operator/cluster/console.h"
#include "operator/cluster/object_storage.h"
#include "operator/cluster/volumes.h"
#include "operator/controller/ownership.h"
#include "operator/controller/report.h"
#include "operator/rebalance/rebalancers.h"
#include "operator/user/user_context.h"

namespace penstock::reconcile {
namespace {

using base::Result;

constexpr auto kClusterPipeline = std::to_array<StepRow<ClusterContext>>({
    // However wrong the resource is: what keeps the data must not wait.
    {"PVC owners", reconcile_claim_owners},
    {"CA owners", reconcile_authority_owners},
    {"deletion protection", check_deletion_protection},
    // Nothing that runs is touched for the sake of a resource that is wrong.
    {"validate", validate_cluster},
    // Before anything that adopts restored objects, starts a pod or dials one.
    {"restored copy", reconcile_restored_copy},
    {"pools", reconcile_pools},
    // This precedes the identity, which would otherwise be adopted from PVCs that are about to be deleted.
    {"unused PVCs", replace_unused_claims},
    // This precedes hibernation, because it also applies to the PVCs of a hibernated cluster.
    {"PVC metadata", reconcile_claim_metadata},
    // Before everything that carries the ids, so that a second identity is never made.
    {"identity", reconcile_identity},
    {"console removal", end_console},
    // Without brokers there is nothing else to do.
    {"hibernation", reconcile_hibernation},
    {"admin secret", reconcile_admin_secret},
    // Before all that needs an answer of a node: its keys may have ended.
    {"node TLS", reconcile_node_tls},
    {"brokers", observe_brokers},
    {"lost quorum", find_lost_quorum},
    {"disks", observe_disks},
    {"disk usage", measure_volumes},
    // This precedes every step that can wait for long, because the volumes keep filling meanwhile.
    {"volume growth", grow_volumes},
    {"racks", tell_racks},
    {"quorum placement", check_quorum_placement},
    {"fault tolerance", assess_fault_tolerance},
    {"cordons", relieve_cordoned},
    // Before all that may end the pass: nobody keeps a right for that.
    {"orphaned users", remove_orphaned_users},
    // These two restart nothing, so they do not wait for a scale-down or a rolling restart.
    {"default quotas", reconcile_default_quotas},
    {"client zones", reconcile_client_zones},
    // Before everything that is made for as many brokers as there are.
    {"scale-down", reconcile_scale_down},
    // This precedes the restarts of a smaller quorum, a restore, and everything that can wait for long.
    {"default min ISR", set_default_min_isr_early},
    // This precedes the steps that make a broker a voter, or shrink the quorum or a StatefulSet.
    {"shared disruption budget", merge_disruption_budgets},
    {"quorum voters", reconcile_quorum_voters},
    // This precedes the ServiceAccount and the pods, which carry the access to the object storage.
    {"object storage", reconcile_object_storage},
    {"service account", reconcile_service_account},
    {"services", reconcile_services},
    // Before the first StatefulSet, by which it knows a new cluster.
    {"network policy", reconcile_network_policy},
    {"listeners", reconcile_listeners},
    // After them, whose addresses the certificates name.
    {"listener certificates", reconcile_listener_keys},
    // Before the roll, which may wait for long: that is when people look.
    {"console", reconcile_console},
    {"config check", check_config},
    // This precedes every change of the pods, because an earlier release may not start on the current levels.
    {"feature downgrades", lower_features},
    // Before the StatefulSet, whose pods mount them.
    {"config", reconcile_config},
    {"first start", reconcile_first_start},
    {"new brokers", tell_of_empty_brokers},
    {"StatefulSets", reconcile_stateful_sets},
    // After them, which have written down what is the operator's to set.
    {"dynamic config", apply_live_config},
    {"volumes", reconcile_volumes},
    {"pods", explain_pods},
    {"pending PVCs", explain_pending_claims},
    {"rolling restart", roll_pods},
    {"lost brokers", replace_lost_brokers},
    // After the roll: old pods need their old config until they are gone.
    {"old configs", remove_old_configs},
    // The rest needs brokers that answer.
    {"unregister brokers", unregister_brokers},
    // This precedes every step that changes topics.
    {"restore", reconcile_restore},
    {"pending topic deletions", delete_marked_topics},
    // After it: whoever is marked still has neither been taken back nor gone.
    {"full volumes", make_room},
    {"feature upgrades", raise_features},
    {"internal topics", raise_internal_topics},
    // It follows the steps whose moves are required, and precedes the removal of its throttle.
    {"balancing", reconcile_balancing},
    {"throttles", remove_move_throttles},
    // This is late, because it waits for a connection to time out.
    {"network policy test", check_network_policy},
    {"cluster defaults", reconcile_cluster_defaults},
});

// What goes on while a listener lacks something, so that the pods stay as they are.
constexpr auto kCarePipeline = std::to_array<StepRow<ClusterContext>>({
    {"console", reconcile_console},
    {"volumes", reconcile_volumes},
    {"lost brokers", replace_lost_brokers},
    {"pending topic deletions", delete_marked_topics},
    {"full volumes", make_room},
});

// These steps continue while the spec is invalid. They read no field that KafkaCluster::parse_valid_fields()
// leaves out.
constexpr auto kHealingPipeline = std::to_array<StepRow<ClusterContext>>({
    {"volume growth", grow_volumes},
    {"racks", tell_racks},
    {"cordons", relieve_cordoned},
    {"orphaned users", remove_orphaned_users},
    {"default quotas", reconcile_default_quotas},
    {"client zones", reconcile_client_zones},
    {"lost brokers", replace_lost_brokers},
    {"throttles", remove_move_throttles},
});

// Of a resource that is suspended or wrong: how its brokers are. It changes nothing.
constexpr auto kLookPipeline = std::to_array<StepRow<ClusterContext>>({
    {"identity", find_identity},
    {"admin secret", find_admin_secret},
    {"brokers", observe_brokers},
    {"disks", observe_disks},
    {"disk usage", measure_volumes},
    {"fault tolerance", assess_fault_tolerance},
    {"features", observe_features},
});

constexpr auto kDeathPipeline = std::to_array<StepRow<ClusterContext>>({
    // Most changes of pods are no news: nobody is asked then.
    {"pod changes", look_for_deaths},
    {"identity", find_identity},
    {"admin secret", reconcile_admin_secret},
    {"brokers", observe_brokers},
    {"report exits", report_deaths},
});

constexpr auto kTopicPipeline = std::to_array<StepRow<TopicContext>>({
    // First: a resource that goes must be let go even if its spec is wrong.
    {"delete", delete_topic},
    {"validate", validate_topic},
    // Before the rest, which looks at the cluster and what it has.
    {"permission", check_permission},
    {"conflicts", check_conflicts},
    {"cluster", reach_cluster},
    {"finalizer", hold_topic},
    {"observe", observe_topic},
    {"restore", wait_for_topic_restore},
    // Before anything of it is changed, for it may be on its way out.
    {"undelete", take_back_topic},
    {"reassignments", observe_moves},
    {"limits", check_topic_limits},
    {"tiering", wait_for_object_storage},
    {"create", create_topic},
    {"plan", apply_topic_plan},
});

constexpr auto kUserPipeline = std::to_array<StepRow<UserContext>>({
    // These four however wrong the spec is: that must be no way to keep a right, or a finalizer.
    {"delete", delete_user},
    {"finalizer", replace_finalizer_by_grant},
    {"restore status", restore_principal},
    {"revoke disallowed access", withdraw_from_user},
    {"validate", validate_user},
    {"permission", check_user_permission},
    {"conflicts", check_user_conflicts},
    {"cluster", reach_user_cluster},
    {"authorizer", wait_for_authorizer},
    {"revocation", wait_for_revocation},
    {"claim principal", hold_user},
    {"grant", record_grant},
    // Before anybody can log in: the principal may have rights from before.
    {"ACLs", reconcile_acls},
    {"quotas", reconcile_quotas},
    // The rest is not for External users.
    {"listener", choose_listener},
    {"secret", find_user_secret},
    {"enforced ACLs", withhold_first_credentials},
    {"revoked credentials", read_revocations},
    {"password", reconcile_password},
    {"certificate", reconcile_user_certificate},
});

// Zero is for never.
void look_again_in(PassOutcome& outcome, base::Duration delay) {
  if (delay <= base::Duration::zero()) return;
  const bool is_first = outcome.requeue_after == base::Duration::zero();
  outcome.requeue_after = is_first ? delay : std::min(outcome.requeue_after, delay);
}

std::string step_failed(std::string_view step) { return "Reconcile step '" + std::string(step) + "' failed"; }

template <typename Context>
aio::Task<Result<PassOutcome>> run_steps(std::span<const StepRow<Context>> rows, Context& context) {
  PassOutcome outcome;
  for (const StepRow<Context>& row : rows) {
    auto done = co_await row.run(context);
    if (!done) {
      base::Error error = done.error().context(step_failed(row.name));
      context.findings.push_back({Severity::kFailing, reason_of(error), error.what()});
      co_return base::fail(std::move(error));
    }
    for (Finding& finding : done->findings) context.findings.push_back(std::move(finding));
    if (done->error) co_return base::fail(done->error->context(step_failed(row.name)));
    look_again_in(outcome, done->look_again);
    if (done->is_last) break;
  }
  co_return outcome;
}

// How long the brokers of a resource that nothing is done for may be another way than its status says.
constexpr auto kLookInterval = base::seconds(20);

// What is wrong with the resource stays what is told; that somebody could not be asked is no finding.
aio::Task<> look_at_brokers(ClusterContext& context, Result<PassOutcome>& outcome) {
  const std::vector<Finding> findings = context.findings;
  const auto looked = co_await run_steps(std::span<const StepRow<ClusterContext>>(kLookPipeline), context);
  context.findings = findings;
  if (!outcome) co_return;
  const bool is_soon = looked && looked->requeue_after > base::Duration::zero();
  outcome->requeue_after = is_soon ? looked->requeue_after : kLookInterval;
}

aio::Task<> heal_despite_invalid_spec(ClusterContext& context, Result<PassOutcome>& outcome) {
  const auto verdict = judge(context.findings);
  if (!verdict || (verdict->reason != "InvalidSpec" && verdict->reason != "InvalidConfig")) co_return;
  if (!context.has_valid_fields || context.cluster.is_suspended || !context.view) co_return;
  const auto healed = co_await run_steps(std::span<const StepRow<ClusterContext>>(kHealingPipeline), context);
  if (outcome && healed) look_again_in(*outcome, healed->requeue_after);
}

aio::Task<Result<PassOutcome>> pass_over_topic(Deps& deps, std::string key, Json live, std::int64_t wall_ms) {
  TopicContext context{.deps = deps, .object = std::make_shared<Json>(std::move(live)), .wall_ms = wall_ms};
  auto outcome = co_await run_steps(topic_pipeline(), context);
  if (context.state && !owns_topic(context)) context.state.reset();
  if (outcome) {
    if (const auto applied = co_await apply_deletion_protection(context); !applied)
      outcome = base::fail(applied.error());
  }
  if (is_adoption_refused(context)) context.state.reset();
  if (context.is_gone) co_return outcome;
  const Json status = topic_status(context);
  co_await tell_of_pass(deps, *context.object, context.findings, status, wall_ms);
  CO_TRY_ASSIGN(const bool is_written, co_await write_topic_status(context, status));
  if (!is_written) co_return outcome;
  // From now on it is looked at together with others.
  if (outcome && context.state && !judge(context.findings) &&
      deps.settled.note(key, context.topic_name, *context.object, *context.state))
    outcome->requeue_after = base::Duration::zero();
  co_return outcome;
}

}  // namespace

std::span<const StepRow<ClusterContext>> cluster_pipeline() { return kClusterPipeline; }
std::span<const StepRow<ClusterContext>> death_pipeline() { return kDeathPipeline; }
std::span<const StepRow<TopicContext>> topic_pipeline() { return kTopicPipeline; }

aio::Task<Result<PassOutcome>> reconcile_cluster(Deps& deps, std::string ns, std::string name,
                                                 std::int64_t wall_ms) {
  return reconcile_cluster(deps, std::move(ns), std::move(name), wall_ms, std::nullopt);
}

aio::Task<Result<PassOutcome>> reconcile_cluster(Deps& deps, std::string ns, std::string name,
                                                 std::int64_t wall_ms, Attention attention) {
  const Json live = deps.store.clusters.find(ns, name);
  // What belongs to a cluster that is deleted goes with it, by its owner references.
  if (live.is_null()) deps.admins.forget(ns + "/" + name);
  if (live.is_null()) deps.rebalancers.forget(ns + "/" + name);
  if (live.is_null() || kube::read_meta(live).is_deleting) co_return PassOutcome{};
  if (!kube::flag_at(live, "/spec/suspend")) co_await keep_sets_in_sight(deps, kube::read_meta(live));
  ClusterContext context = begin_cluster_pass(deps, live, wall_ms);
  auto outcome = co_await run_steps(cluster_pipeline(), context);
  // What fails of it is among the findings, and the next pass comes soon.
  if (context.security.lacks)
    (void)co_await run_steps(std::span<const StepRow<ClusterContext>>(kCarePipeline), context);
  if (context.is_left_alone()) co_await look_at_brokers(context, outcome);
  co_await heal_despite_invalid_spec(context, outcome);
  // However the pass ended: a budget that stays closed holds up drains.
  const base::Duration look_again = co_await reconcile_disruption_budget(context);
  if (outcome) look_again_in(*outcome, look_again);
  require_restore(context);
  Json status = cluster_status(context);
  // Backups go on while another step is blocked.
  if (!context.has_valid_fields) {
    report_unknown_backup_schedule(*context.object, status, wall_ms);
  } else if (!context.is_inactive_copy) {
    const base::Duration next_backup =
        co_await reconcile_backup_schedule(deps, context.cluster, *context.object, status, wall_ms);
    if (outcome) look_again_in(*outcome, next_backup);
  }
  add_balancing_status(context, status);
  set_console_ready(context, status);
  set_attention(status, attention, context.cluster.meta.generation, wall_ms);
  co_await tell_of_pass(deps, *context.object, context.findings, status, wall_ms);
  CO_TRY(co_await write_status(deps, kube::kKafkaClusterKind, *context.object, status));
  co_await publish_console_status(context, status);
  co_return outcome;
}

aio::Task<Result<PassOutcome>> reconcile_deaths(Deps& deps, std::string ns, std::string name,
                                                std::int64_t wall_ms) {
  const Json& live = deps.store.clusters.find(ns, name);
  if (live.is_null()) deps.processes.forget(ns + "/" + name);
  if (live.is_null() || kube::read_meta(live).is_deleting) co_return PassOutcome{};
  ClusterContext context = begin_cluster_pass(deps, live, wall_ms);
  co_return co_await run_steps(death_pipeline(), context);
}

aio::Task<Result<PassOutcome>> reconcile_topic(Deps& deps, std::string ns, std::string name,
                                               std::int64_t wall_ms) {
  const std::string key = ns + "/" + name;
  Json live = deps.store.topics.find(ns, name);
  // Brought here by the write that ended its last pass: nothing is new.
  if (!live.is_null() && deps.settled.is_seen(key, live)) co_return PassOutcome{};
  deps.settled.forget(key);
  if (live.is_null()) deps.store.granted_partitions.erase(key);
  if (live.is_null()) co_return PassOutcome{};
  deps.settled.begin_pass(key);
  auto outcome = co_await pass_over_topic(deps, key, std::move(live), wall_ms);
  deps.settled.end_pass(key);
  co_return outcome;
}

aio::Task<Result<PassOutcome>> reconcile_user(Deps& deps, std::string ns, std::string name,
                                              std::int64_t wall_ms) {
  const std::string key = deps.store.users.key_of(ns + "/" + name);
  if (key.empty()) {
    CO_TRY(co_await revoke_deleted_user(deps, ns, name, wall_ms));
    co_return PassOutcome{};
  }
  auto live = co_await deps.kube.get(kube::kKafkaUserKind, ns, name);
  if (!live && live.error().code() != base::Errc::kNotFound) co_return base::fail(live.error());
  // It is gone, or about another principal by now: that news brings another pass.
  if (!live || user_key(*live) != key) co_return PassOutcome{};
  UserContext context{.deps = deps, .object = std::make_shared<Json>(std::move(*live)), .wall_ms = wall_ms};
  auto outcome = co_await run_steps(std::span<const StepRow<UserContext>>(kUserPipeline), context);
  if (context.is_gone) co_return outcome;
  const Json status = user_status(context);
  co_await tell_of_pass(deps, *context.object, context.findings, status, wall_ms);
  CO_TRY(co_await write_status_as_seen(deps, kube::kKafkaUserKind, context.object, status));
  const base::Duration interval = user_drift_interval(deps.store.users.size());
  // Spread, so that a new user does not wait behind all the others at once.
  const base::Duration spread(deps.random.below(static_cast<std::uint64_t>(interval.count() / 2)));
  if (outcome) look_again_in(*outcome, interval - spread);
  co_return outcome;
}

}  // namespace penstock::reconcile
