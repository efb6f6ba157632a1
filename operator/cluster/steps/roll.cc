#include <algorithm>
#include <set>
#include <tuple>

#include <nlohmann/json.hpp>

#include "base/quantity_words.h"
#include "operator/admin/quorum.h"
#include "operator/cluster/canary.h"
#include "operator/cluster/cluster_context.h"
#include "operator/cluster/expansion_state.h"
#include "operator/cluster/pod_config.h"
#include "operator/cluster/pod_revisions.h"
#include "operator/cluster/pod_trouble.h"
#include "operator/controller/live_objects.h"
#include "operator/controller/logger.h"
#include "operator/kube/object/rfc3339.h"
#include "operator/rebalance/reassignment.h"

namespace penstock::reconcile {
namespace {

constexpr const char* kHolder = "penstock-operator";
constexpr const char* kWaitingForMissingPod = "Waiting for a stopped pod to be recreated";
constexpr auto kRollInterval = base::seconds(2);
// A rollout that has restarted no pod for this long is stalled.
constexpr std::int64_t kRolloutStallMs = 10 * 60'000;
// The pod that was restarted last has this long to repair the cluster before the next one is forced.
constexpr std::int64_t kForcedRestartIntervalMs = 45'000;
// A pod must fail every check for this long before that justifies a forced restart.
constexpr std::int64_t kPodFailingMinMs = 30'000;
constexpr std::int64_t kUnexplainedOutageMaxMs = 5 * 60'000;
// A replica that catches up is making progress, which may take much longer.
constexpr std::int64_t kCatchUpStallMs = 60 * 60'000;

bool is_abandoned(const ClusterContext& context, const Json& pod) {
  const auto state = context.rollout_states.find(context.node_of(pod).pool);
  return state != context.rollout_states.end() &&
         state->second.abandoned.contains(resources::revision_of(pod));
}

bool is_reverted(const ClusterContext& context) {
  return std::ranges::any_of(context.rollout_states,
                             [](const auto& entry) { return entry.second.reverted.has_value(); });
}

bool is_current(const ClusterContext& context, const Json& pod) {
  if (is_reverted(context)) return !is_abandoned(context, pod);
  return has_wanted_revision(context, pod) &&
         !resources::is_restart_due(context.plan.at(context.node_of(pod).pool).restarts.last, pod);
}

// A pod as it was seen: what the store has may change while a call is under way.
struct Pod {
  kube::ObjectMeta meta;
  std::int32_t node_id = -1;
  bool is_ready = false;
  bool has_process = false;  // That a replacement could end.
  bool has_broker = true;    // Else it is a controller alone.
  // Somebody has deleted it, and it goes when the pod stops.
  bool is_volume_going = false;
  bool is_abandoned = false;
};

struct Pods {
  std::vector<Pod> outdated;       // In the order in which they are replaced.
  std::string stopping;            // The name of one.
  std::string stuck;               // This says why one of them does not terminate.
  std::string unwanted;            // Of one that the StatefulSet stops, and does not start again.
  std::string not_ready;           // Of one that is current and does not serve.
  std::string behind;              // Of one that is current, serves and has replicas to catch up yet.
  std::vector<std::string> moved;  // Of brokers that were started just before.
  bool is_any_broker_ready = false;
  bool is_any_controller_ready = false;  // Of those that are nothing else.
  std::size_t total = 0;
  std::size_t ready = 0;
  std::size_t running = 0;
};

bool is_pod_missing(const ClusterContext& context, const Pods& pods) {
  return pods.total < static_cast<std::size_t>(context.plan.nodes());
}

bool is_only_unready(const Pods& pods, const Pod& pod) {
  return !pod.is_ready && pods.ready + 1 == pods.total;
}

// While voters leave the quorum, those that stay are not restarted.
bool is_held_back(const ClusterContext& context, const resources::Node& node) {
  if (!context.plan.is_quorum_shrinking()) return false;
  const auto& pools = context.cluster.pools;
  const auto asked = std::ranges::find(pools, node.pool, &resources::Pool::name);
  return asked != pools.end() && node.ordinal < context.plan.at(node.pool).first + asked->controllers;
}

bool has_broker(const Json& pod) {
  return kube::label_of(pod, resources::kComponentLabel) != resources::kControllerComponent;
}

Pods look_at_pods(const ClusterContext& context) {
  Pods pods;
  for (const Json* json : context.all_pods()) {
    const resources::Node node = context.node_of(*json);
    const Json& claim = context.deps.store.claims.find(context.cluster.meta.ns, node.claim);
    const Pod pod{kube::read_meta(*json),          node.id,           is_pod_ready(*json),
                  running_state(*json) != nullptr, has_broker(*json), kube::is_being_deleted(claim),
                  is_abandoned(context, *json)};
    ++pods.total;
    pods.ready += pod.is_ready;
    pods.running += (pod.is_ready || pod.has_process) && why_node_is_down(context.deps.store, *json).empty();
    bool& is_any_ready = pod.has_broker ? pods.is_any_broker_ready : pods.is_any_controller_ready;
    is_any_ready = is_any_ready || pod.is_ready;
    if (std::string why = why_not_terminating(context.deps.store, *json, context.wall_ms); !why.empty()) {
      pods.stuck = std::move(why);
      continue;
    }
    if (pod.meta.is_deleting) pods.stopping = pod.meta.name;
    // The StatefulSet stops it, and does not start it again.
    if (!context.plan.has_place(node)) {
      pods.stopping = pods.unwanted = pod.meta.name;
      continue;
    }
    if (pod.has_broker && moved_at(*json, context.wall_ms)) pods.moved.push_back(pod.meta.name);
    const bool needs_restart =
        !is_current(context, *json) || needs_restart_for_expansion(claim, *json, context.wall_ms);
    if (needs_restart && !(pod.is_ready && is_held_back(context, node))) {
      pods.outdated.push_back(pod);
    } else if (!pod.is_ready && !pod.meta.is_deleting) {
      const bool is_serving = context.view && context.view->is_serving(pod.node_id);
      (is_serving ? pods.behind : pods.not_ready) = pod.meta.name;
    }
  }
  // A failing pod stays next when the active controller changes, or its failure would never be seen to last.
  const std::string failing = kube::text_at(*context.object, "/status/rollout/failingPod");
  // Pods that do not serve first: they may be waiting for exactly this change. Controllers before the brokers
  // that need them; the active one last, so that it changes once.
  const auto rank = [&](const Pod& pod) {
    const bool is_controller = context.view && pod.node_id == context.view->controller;
    return std::tuple(pod.is_volume_going, pod.is_ready || pod.has_process, !pod.is_abandoned,
                      !is_only_unready(pods, pod), pod.meta.name != failing,
                      pod.is_ready ? 1 + is_controller : 0, pod.has_broker, pod.node_id);
  };
  std::sort(pods.outdated.begin(), pods.outdated.end(),
            [&](const Pod& x, const Pod& y) { return rank(x) < rank(y); });
  return pods;
}

std::string describe_restart(const ClusterContext& context, const Json& pod) {
  if (is_reverted(context)) return "the pod template, which was reverted";
  // A pod of the current revision restarts only to finish a volume expansion.
  return is_current(context, pod) ? "the size of PVC " + context.node_of(pod).claim
                                  : what_restart_changes(context, pod);
}

StepResult replace(ClusterContext& context, Pod pod) {
  const Json* live = context.pod_of(pod.node_id);
  const std::string changes = live == nullptr ? "the pod template" : describe_restart(context, *live);
  log.info("Restarting pod {} to apply changes to {}", pod.meta.key(), changes);
  context.rollout->message = "Restarting pod " + pod.meta.name;
  context.rollout->progress_ms = context.wall_ms;
  kube::DeleteOptions only_this;
  only_this.uid = pod.meta.uid;
  const auto removed =
      co_await context.deps.kube.remove(kube::kPodKind, pod.meta.ns, pod.meta.name, std::move(only_this));
  // A conflict: there is a newer pod of that name already.
  if (!removed && removed.error().code() != base::Errc::kConflict) co_return base::fail(removed.error());
  co_return StepOutcome::go_on().with({Severity::kNote, "PodRestarts",
                                       "Restarting pod " + pod.meta.name + " to apply changes to " + changes,
                                       pod.meta.uid});
}

// A controller that is no broker: nobody but the other voters can miss it.
aio::Task<base::Result<std::string>> why_not_by_quorum(ClusterContext& context, std::int32_t id) {
  const auto& meta = context.cluster.meta;
  const std::string what = "Waiting to restart controller " + std::to_string(id) + ": ";
  const std::string endpoints = ready_endpoints(context.deps, meta.ns, meta.name);
  if (endpoints.empty()) co_return what + "no broker is reachable to report the state of the metadata quorum";
  const auto quorum = co_await context.deps.admins.of(meta.key(), endpoints)->describe_quorum();
  if (!quorum) co_return what + "the quorum leader is unreachable";
  const std::string reason = why_needed(*quorum, id);
  co_return reason.empty() ? reason : what + reason;
}

// Why the pod must not be stopped now; empty when the active controller has granted it.
aio::Task<base::Result<std::string>> why_not_stop(ClusterContext& context, const Pod& pod) {
  const std::int32_t id = pod.node_id;
  if (!pod.has_broker) co_return co_await why_not_by_quorum(context, id);
  if (!context.view)
    co_return "Waiting to restart broker " + std::to_string(id) +
        ": no broker has reported the cluster state";
  const auto controller = context.controller_port();
  if (!controller)
    co_return std::string("No active controller is available to approve the restart of broker ") +
        std::to_string(id);
  const auto answer = co_await context.deps.brokers.reserve_stop(*controller, id, kHolder);
  if (!answer) {
    co_return "Failed to reach the active controller to approve the restart of broker " + std::to_string(id);
  }
  if (answer->is_granted) {
    context.rollout->broker = id;
    co_return std::string();
  }
  co_return "Waiting to restart broker " + std::to_string(id) + ": " + answer->reason;
}

// A stop that is not wanted any more must not keep others from theirs. It ends by itself too.
aio::Task<> release_last(ClusterContext& context) {
  const auto broker = kube::int_at(*context.object, "/status/rollout/brokerId");
  const auto controller = context.controller_port();
  if (!broker || !controller) co_return;
  const auto released = co_await context.deps.brokers.release_stop(*controller, *broker);
  if (!released)
    log.debug("Failed to release the stop reservation of broker {}: {}", *broker, released.error().what());
}

bool is_any_serving(const ClusterContext& context) {
  return context.view && std::ranges::any_of(context.view->brokers, [&](const ClusterView::Broker& broker) {
           return context.view->is_serving(broker.id);
         });
}

bool has_been_unavailable(const ClusterContext& context) {
  const Json& available = kube::find_condition(*context.object, "Available");
  const auto since_ms = kube::parse_rfc3339(kube::text_at(available, "/lastTransitionTime"));
  return kube::text_at(available, "/status") == "False" && since_ms &&
         context.wall_ms - *since_ms >= kForcedRestartIntervalMs;
}

// Returns whether the cluster has failed or recovered later than the last restart would explain, and has not
// stayed available since.
bool is_unstable(const ClusterContext& context) {
  const Json& available = kube::find_condition(*context.object, "Available");
  const auto since_ms = kube::parse_rfc3339(kube::text_at(available, "/lastTransitionTime"));
  if (!since_ms || *since_ms - context.rollout->progress_ms < kForcedRestartIntervalMs) return false;
  return kube::text_at(available, "/status") == "False" ||
         context.wall_ms - *since_ms < kForcedRestartIntervalMs;
}

bool has_controller_changed(const ClusterContext& context) {
  const auto last = kube::int_at(*context.object, "/status/controllerId");
  return last && *last >= 0 && !context.lacks_controller() && *last != context.view->controller;
}

// Records a failed check of the pod, and returns whether its checks have failed for kPodFailingMinMs.
bool note_failed_check(ClusterContext& context, const Pod& pod) {
  const Json& last = kube::object_at(*context.object, "/status/rollout");
  const auto since_ms = kube::parse_rfc3339(kube::text_at(last, "/failingSince"));
  const bool was_failing = since_ms && kube::text_at(last, "/failingPod") == pod.meta.name;
  context.rollout->failing_pod = pod.meta.name;
  context.rollout->failing_since_ms = was_failing ? std::min(*since_ms, context.wall_ms) : context.wall_ms;
  return context.wall_ms - context.rollout->failing_since_ms >= kPodFailingMinMs;
}

// Returns whether the cluster is impaired in a way that only the restart of the suspect pod can repair. The
// controller would refuse that restart indefinitely.
aio::Task<bool> must_force_restart(ClusterContext& context, const Pods& pods) {
  const Pod& next = pods.outdated.front();
  const std::int64_t waited_ms = context.wall_ms - context.rollout->progress_ms;
  if (!next.is_abandoned) co_return false;
  const bool is_failing =
      is_only_unready(pods, next) || (next.has_broker && !co_await answers_probe(context, next.node_id));
  const bool keeps_failing = is_failing && note_failed_check(context, next);
  if (!context.view || pods.running < static_cast<std::size_t>(context.plan.nodes()) ||
      waited_ms < kForcedRestartIntervalMs)
    co_return false;
  if (is_only_unready(pods, next)) co_return keeps_failing;
  // No restarted pod becomes ready without a controller.
  const bool is_down =
      has_been_unavailable(context) && (pods.not_ready.empty() || context.lacks_controller());
  // A restarted pod that is catching up would explain the impairment too.
  if (is_down && waited_ms >= kUnexplainedOutageMaxMs && pods.behind.empty()) co_return true;
  // Suspect voters can elect each other again and again. Then no outage lasts, but the restarted pod cannot
  // join. The metadata may still show it as unfenced.
  if (!(pods.not_ready.empty() && pods.behind.empty()) && has_controller_changed(context))
    co_return keeps_failing;
  if (!is_down && (pods.not_ready.empty() || !is_unstable(context))) co_return false;
  co_return keeps_failing;
}

StepResult force_restart(ClusterContext& context, Pod pod) {
  CO_TRY_ASSIGN(const std::string refusal, co_await why_not_stop(context, pod));
  CO_TRY_ASSIGN(StepOutcome outcome, co_await replace(context, pod));
  if (refusal.empty()) co_return outcome;
  co_return std::move(outcome).with(
      {Severity::kWarning, "RestartForced",
       "Restarting pod " + pod.meta.name +
           " without the controller's approval, because the cluster is impaired and "
           "the pod runs a configuration that was rolled back",
       pod.meta.uid});
}

// Returns what a pod with an unverified revision has yet to show, unless that pod is `next`.
std::string why_wait_for_canary(const ClusterContext& context, const Pod& next) {
  for (const auto& [pool, state] : context.rollout_states) {
    if (!state.needs_canary || state.reverted) continue;
    for (const Json* pod : pods_of_pool(context, pool)) {
      if (!has_wanted_revision(context, *pod) || kube::name_of(*pod) == next.meta.name) continue;
      return context.canary_wait.empty() ? "Waiting for canary pod " + kube::name_of(*pod)
                                         : context.canary_wait;
    }
  }
  return {};
}

// The next pod that may be stopped is; otherwise rollout->message says what it waits for.
StepResult roll_next(ClusterContext& context, Pods pods) {
  auto& message = context.rollout->message;
  if (pods.outdated.empty()) {
    co_await release_last(context);
    message = kWaitingForMissingPod;
    co_return StepOutcome::go_on();
  }
  const Pod& next = pods.outdated.front();
  if (!pods.stopping.empty()) {
    message = "Waiting for pod " + pods.stopping + " to terminate";
    co_return StepOutcome::go_on();
  }
  if (next.is_volume_going) {
    message = "The rolling restart is blocked: the PVC of pod " + next.meta.name +
              " is marked for deletion, so a restart would delete its records. " +
              "Check that other brokers have in-sync replicas of all its partitions, then delete the pod.";
    co_return StepOutcome::go_on();
  }
  // Nobody else serves: there is nothing to protect, and the change may be what mends it. Nor does a pod
  // without a process.
  const bool is_any_ready =
      next.has_broker ? pods.is_any_broker_ready || is_any_serving(context) : pods.is_any_controller_ready;
  const bool is_alone = context.plan.nodes() == 1 || (!is_any_ready && pods.not_ready.empty());
  if (is_alone || (!next.is_ready && !next.has_process)) co_return co_await replace(context, next);
  if (co_await must_force_restart(context, pods)) co_return co_await force_restart(context, next);
  if (!pods.not_ready.empty()) {
    message = "Waiting for restarted pod " + pods.not_ready + " to become ready";
    co_return StepOutcome::go_on();
  }
  if (!pods.stuck.empty()) {
    message = "Waiting for a pod to terminate";
    co_return StepOutcome::go_on();
  }
  if (is_pod_missing(context, pods)) {
    message = kWaitingForMissingPod;
    co_return StepOutcome::go_on();
  }
  // Clients are to find all others while this one is away. They have no business with a controller.
  const auto moved =
      std::ranges::find_if(pods.moved, [&](const std::string& name) { return name != next.meta.name; });
  if (next.has_broker && moved != pods.moved.end()) {
    message = "Pod " + *moved + " has just restarted. The next restart waits " +
              std::to_string(kFormerAddressMs / 1000) +
              " s, because clients may still have its old IP address cached.";
    co_return StepOutcome::go_on();
  }
  message = why_wait_for_canary(context, next);
  if (!message.empty()) co_return StepOutcome::go_on();
  CO_TRY_ASSIGN(std::string reason, co_await why_not_stop(context, next));
  if (reason.empty()) co_return co_await replace(context, next);
  // The controller waits for that, but not for ever: a replica may have nobody to catch up with.
  if (!pods.behind.empty())
    reason = "Waiting for the replicas on restarted pod " + pods.behind + " to rejoin the ISR";
  message = std::move(reason);
  // For as long as it waits, which may be days, it is told once.
  if (kube::text_at(*context.object, "/status/rollout/message") == message) co_return StepOutcome::go_on();
  co_return StepOutcome::go_on().with({Severity::kNote, "RolloutWaits", message});
}

// Pools that are not listed any more, and pods, go on with what they have.
std::set<std::string> configs_in_use(const ClusterContext& context) {
  std::set<std::string> names = {context.config_map_name};
  for (const Json* pod : context.all_pods()) names.insert(mounted_config(kube::value_at(*pod, "/spec")));
  for (const resources::PoolPlan& pool : context.plan.pools) {
    if (pool.replicas > 0)
      names.insert(mounted_config(kube::value_at(context.live_set(pool.pool), "/spec/template/spec")));
  }
  for (const auto& [pool, state] : context.rollout_states) {
    if (!state.last_good.empty())
      names.insert(mounted_config(kube::value_at(Json::parse(state.last_good), "/spec")));
  }
  return names;
}

std::int64_t last_progress_ms(const ClusterContext& context) {
  const Json& status = kube::object_at(*context.object, "/status");
  const bool is_unchanged =
      kube::number_at(status, "/observedGeneration", 0) == context.cluster.meta.generation &&
      kube::number_at(status, "/rollout/podsUpdated", -1) ==
          static_cast<std::int64_t>(context.rollout->updated);
  const auto stored = kube::parse_rfc3339(kube::text_at(status, "/rollout/lastProgressTime"));
  return is_unchanged && stored ? std::min(*stored, context.wall_ms) : context.wall_ms;
}

// These are the topics that need a broker. It may have their only complete replica.
struct DependentTopics {
  std::set<std::string> being_copied;
  std::set<std::string> without_other_replica_in_sync;
};

DependentTopics find_dependent_topics(const ClusterLayout& layout, std::int32_t broker) {
  DependentTopics topics;
  for (const auto& [name, partitions] : layout.topics) {
    for (const PartitionState& one : partitions) {
      if (!has_id(one.isr, broker)) continue;
      const bool is_copying = !without_ids(one.adding, one.isr).empty();
      if (is_copying && one.isr.size() < one.target().size()) {
        topics.being_copied.insert(name);
      } else if (one.isr.size() == 1 && one.replicas.size() > 1) {
        topics.without_other_replica_in_sync.insert(name);
      }
    }
  }
  return topics;
}

bool is_another_voter_down(const ClusterContext& context, std::int32_t voter) {
  if (!context.view || !has_id(context.view->voters, voter)) return false;
  return std::ranges::any_of(context.view->voters, [&](std::int32_t id) {
    const Json* pod = context.pod_of(id);
    return id != voter && (pod == nullptr || !is_pod_ready(*pod));
  });
}

// Deleting the pod is advised only if the partitions prove that this loses no record.
aio::Task<std::string> remedy_for_refused_stop(const ClusterContext& context, const Pod& pod) {
  const std::string& name = pod.meta.name;
  const std::string deletion = "To continue without the safety checks, delete pod " + name + ".";
  // The active controller refuses to stop a dedicated controller only to protect the quorum.
  if (!pod.has_broker || is_another_voter_down(context, pod.node_id)) {
    co_return "Do not delete pod " + name +
        " until the other voters are ready and have caught up, because that can stop the metadata quorum.";
  }
  const std::string unknown =
      "Do not delete pod " + name + ", because the operator could not check what its partitions need.";
  const auto& meta = context.cluster.meta;
  const std::string endpoints = ready_endpoints(context.deps, meta.ns, meta.name);
  if (endpoints.empty() || !context.view || context.lacks_controller()) co_return unknown;
  const auto admin = context.deps.admins.of(meta.key(), endpoints);
  const auto layout = co_await admin->describe_layout();
  if (!layout) co_return unknown;
  const DependentTopics topics = find_dependent_topics(*layout, pod.node_id);
  const auto list = [](const std::set<std::string>& names) {
    return base::some_of(std::vector(names.begin(), names.end()));
  };
  if (!topics.without_other_replica_in_sync.empty()) {
    co_return "Do not delete pod " + name + ", because it has the only in-sync replica of partitions of " +
        list(topics.without_other_replica_in_sync) + ".";
  }
  if (topics.being_copied.empty()) co_return deletion;
  co_return "Replicas of " + list(topics.being_copied) +
      " are being copied, and status.balancing shows the progress. If you have set "
      "spec.balancing.bytesPerSecond, raise it to finish the copy sooner.";
}

aio::Task<Finding> describe_progress(const ClusterContext& context, const Pods& pods) {
  const std::string& message = context.rollout->message;
  if (!pods.stuck.empty())
    co_return blocked("RolloutStalled", "The rolling restart is blocked. " + pods.stuck);
  const std::int64_t limit_ms = pods.behind.empty() ? kRolloutStallMs : kCatchUpStallMs;
  if (context.wall_ms - context.rollout->progress_ms < limit_ms) co_return progressing(message);
  // Deleting another pod would only lose that one too.
  if (is_pod_missing(context, pods)) {
    co_return blocked(
        "RolloutStalled",
        "The rolling restart is blocked, because a pod has not been created. Check the "
        "Degraded condition and the StatefulSet's events for a quota or an admission policy that rejects it. "
        "Correct that, or revert the last change.");
  }
  const std::string remedy = co_await remedy_for_refused_stop(context, pods.outdated.front());
  co_return blocked(
      "RolloutStalled",
      "The rolling restart has restarted no pod for " + std::to_string(limit_ms / 60'000) + " minutes. " +
          message + (message.ends_with('.') ? "" : ".") +
          " Run 'penstock doctor' to find the cause. If the last change is the cause, revert it. " + remedy);
}

}  // namespace

// Replaces pods of an older revision, one at a time. The active controller says when a broker can be spared:
// all others in service, and all replicas in sync. That also is how the last one is waited for.
StepResult roll_pods(ClusterContext& context) {
  learn_former_revisions(context);
  Pods pods = look_at_pods(context);
  const bool awaits_last_pod = is_pod_missing(context, pods) && !is_reverted(context) &&
                               kube::value_at(*context.object, "/status/rollout").is_object();
  if (pods.outdated.empty() && !awaits_last_pod) {
    co_await release_last(context);
    // Steps that wait for the new configuration must not take a revert for its completion.
    if (is_reverted(context)) {
      context.rollout = {pods.total, 0};
      context.rollout->message = "The change was reverted because its canary failed";
      context.rollout->progress_ms = last_progress_ms(context);
    }
    if (pods.unwanted.empty()) co_return StepOutcome::go_on();
    co_return StepOutcome::go_on().with(progressing("Waiting for pod " + pods.unwanted + " to terminate"));
  }
  context.rollout = {pods.total, pods.total - pods.outdated.size()};
  context.rollout->progress_ms = last_progress_ms(context);
  CO_TRY_ASSIGN(StepOutcome outcome, co_await roll_next(context, pods));
  Finding progress = co_await describe_progress(context, pods);
  // A failed canary is the more specific cause.
  if (std::ranges::count(context.findings, Severity::kBlocked, &Finding::severity) > 0)
    progress = progressing(progress.message);
  co_return std::move(outcome).again_in(kRollInterval).with(std::move(progress));
}

StepResult remove_old_configs(ClusterContext& context) {
  const auto& meta = context.cluster.meta;
  const std::vector<const Json*> pods = context.all_pods();
  const auto is_settled = [&context](const Json* pod) { return is_current(context, *pod); };
  // A pod that is not there yet may still be made from the StatefulSet as its controller last saw it.
  if (!context.is_config_set || pods.size() < static_cast<std::size_t>(context.plan.nodes()) ||
      !std::all_of(pods.begin(), pods.end(), is_settled)) {
    co_return StepOutcome::go_on();
  }
  const std::set<std::string> used = configs_in_use(context);
  std::vector<kube::ObjectMeta> old;
  for (const Json* config_map :
       context.deps.store.config_maps.with_label(meta.ns, resources::kClusterLabel, meta.name)) {
    const kube::ObjectMeta found = kube::read_meta(*config_map);
    const bool is_config = kube::label_of(*config_map, resources::kComponentLabel) == "config";
    if (is_config && !used.contains(found.name) && !found.is_deleting) old.push_back(found);
  }
  for (const kube::ObjectMeta& one : old) {
    kube::DeleteOptions only_this;
    only_this.uid = one.uid;
    CO_TRY(co_await context.deps.kube.remove(kube::kConfigMapKind, one.ns, one.name, std::move(only_this)));
  }
  co_return StepOutcome::go_on();
}

}  // namespace penstock::reconcile
