// Tests whether Kubernetes enforces the deletion protection and the NetworkPolicy of a cluster. It accepts
// both without having any effect if the admission policy or a network plugin is missing.
#include <nlohmann/json.hpp>

#include "operator/cluster/cluster_context.h"
#include "operator/kube/object/rfc3339.h"
#include "operator/rebalance/rebalancers.h"
#include "operator/resources/cluster/safeguards.h"

namespace penstock::reconcile {
namespace {

using kube::Condition;
using resources::kDeletionProtected;
using resources::kNetworkPolicyEnforced;

constexpr std::int64_t kEnforcedProbeIntervalMs = 10 * 60'000;
constexpr std::int64_t kUnenforcedProbeIntervalMs = 20'000;

bool is_probe_due(const ClusterContext& context, const std::optional<Rebalancers::Probe>& last) {
  if (!last) return true;
  return std::abs(context.wall_ms - last->at_ms) >=
         (last->condition.status == "True" ? kEnforcedProbeIntervalMs : kUnenforcedProbeIntervalMs);
}

// An operator outside of Kubernetes is not subject to the policy.
bool has_testable_policy(const ClusterContext& context) {
  return !context.deps.options.operator_namespace.empty() && context.cluster.has_network_policy != false;
}

// The operator may neither delete a KafkaCluster nor read admission policies, so the policy also denies one
// harmless request that the operator may send.
aio::Task<Condition> probe_deletion_protection(const ClusterContext& context) {
  const auto& meta = context.cluster.meta;
  Json patch;
  patch["status"]["observedGeneration"] = resources::kProtectionProbeGeneration;
  const auto allowed =
      co_await context.deps.kube.dry_run_patch(kube::kKafkaClusterKind, meta.ns, meta.name, patch, "status");
  if (allowed) {
    co_return Condition{kDeletionProtected, "False", "PolicyMissing",
                        "spec.deletionProtection has no effect, because its ValidatingAdmissionPolicy is "
                        "missing or outdated. Apply manifests/operator/deletion_protection.yaml, which needs "
                        "Kubernetes 1.30"};
  }
  if (allowed.error().what().contains(resources::kProtectionProbeDenial))
    co_return Condition{kDeletionProtected, "True", "PolicyEnforced", ""};
  co_return Condition{kDeletionProtected, "Unknown", "ProbeFailed",
                      "Failed to test the admission policy: " + allowed.error().what()};
}

// The policy opens the controller port only to the cluster's own pods. A connection that fails proves
// something only if the same pod responds on its admin port.
aio::Task<Condition> probe_network_policy(const ClusterContext& context) {
  const Json* pod = context.view ? context.pod_of(context.view->controller) : nullptr;
  if (pod != nullptr) {
    const AdminPort admin = context.admin_port(*pod);
    const int port = context.identity.controller_port;
    if (co_await context.deps.brokers.accepts_connections(admin.host, port)) {
      co_return Condition{kNetworkPolicyEnforced, "False", "PortReachable",
                          "The operator can connect to the controller port, which the cluster's "
                          "NetworkPolicy closes. The network plugin may enforce no policies, so any pod may "
                          "reach every port"};
    }
    if (co_await context.deps.brokers.describe_cluster(admin))
      co_return Condition{kNetworkPolicyEnforced, "True", "PortClosed", ""};
  }
  co_return Condition{kNetworkPolicyEnforced, "Unknown", "ProbeFailed", "No active controller responded"};
}

}  // namespace

// It reads the stored object, because the protection also applies while the spec is invalid.
StepResult check_deletion_protection(ClusterContext& context) {
  const auto entry = context.deps.rebalancers.of(context.cluster.meta.key());
  if (!kube::flag_at(*context.object, "/spec/deletionProtection")) {
    entry->protection_probe.reset();
    co_return StepOutcome::go_on();
  }
  if (is_probe_due(context, entry->protection_probe)) {
    Condition found = co_await probe_deletion_protection(context);
    entry->protection_probe = {std::move(found), context.wall_ms};
  }
  const Condition& found = entry->protection_probe->condition;
  if (found.status != "False") co_return StepOutcome::go_on();
  co_return StepOutcome::go_on().with({Severity::kWarning, "DeletionNotProtected", found.message});
}

StepResult check_network_policy(ClusterContext& context) {
  const auto entry = context.deps.rebalancers.of(context.cluster.meta.key());
  if (!has_testable_policy(context) || !is_probe_due(context, entry->network_probe))
    co_return StepOutcome::go_on();
  Condition found = co_await probe_network_policy(context);
  // A restart of the controller says nothing about the network.
  if (found.status != "Unknown") entry->network_probe = {std::move(found), context.wall_ms};
  co_return StepOutcome::go_on();
}

void add_safeguard_status(const ClusterContext& context, Json& status) {
  const auto entry = context.deps.rebalancers.of(context.cluster.meta.key());
  if (!entry->protection_probe) kube::remove_condition(status["conditions"], kDeletionProtected);
  if (!has_testable_policy(context)) {
    entry->network_probe.reset();
    kube::remove_condition(status["conditions"], kNetworkPolicyEnforced);
  }
  for (const auto& probe : {entry->protection_probe, entry->network_probe}) {
    if (!probe) continue;
    kube::set_condition(status["conditions"], probe->condition, context.cluster.meta.generation,
                        kube::rfc3339(context.wall_ms));
  }
}

}  // namespace penstock::reconcile
