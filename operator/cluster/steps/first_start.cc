#include <algorithm>

#include <nlohmann/json.hpp>

#include "operator/cluster/cluster_context.h"
#include "operator/controller/ownership.h"
#include "operator/resources/desired/first_start.h"

namespace penstock::reconcile {
namespace {

using resources::NodeIds;

bool is_marked(const Json& claim) {
  return kube::annotation_of(claim, resources::kFormattedAnnotation) == "true";
}

// Those of StatefulSets have the cluster id from the start. Its volume may bring a metadata quorum along.
bool is_made_by_hand(const Json& claim) {
  return kube::annotation_of(claim, resources::kClusterIdAnnotation).empty();
}

// From a snapshot, or another volume.
bool is_copy(const Json& claim) {
  return kube::value_at(claim, "/spec/dataSource").is_object() ||
         kube::value_at(claim, "/spec/dataSourceRef").is_object();
}

// The ConfigMap's first content. Of a cluster that takes up volumes, whoever is not there any more has lost
// his, unless it never began. Nor does anybody begin beside a volume that somebody has put there: with the
// others he might be a second quorum, that takes records too.
aio::Task<base::Result<NodeIds>> formatted_before(ClusterContext& context) {
  const auto& meta = context.cluster.meta;
  const auto claims = context.deps.store.claims.with_label(meta.ns, resources::kClusterLabel, meta.name);
  bool has_begun =
      std::any_of(claims.begin(), claims.end(), [](const Json* claim) { return is_marked(*claim); });
  const auto controllers = resources::initial_controllers(context.cluster, context.identity);
  NodeIds by_hand;
  for (const resources::Node& node : controllers) {
    // Asked for, since they may lack the label by which we see them.
    const auto claim = co_await context.deps.kube.get(kube::kPersistentVolumeClaimKind, meta.ns, node.claim);
    if (!claim && claim.error().code() != base::Errc::kNotFound) co_return base::fail(claim.error());
    if (!claim || !is_made_by_hand(*claim)) continue;
    by_hand.insert(node.id);
    has_begun = has_begun || is_copy(*claim);
  }
  NodeIds ids;
  for (const resources::Node& node : controllers)
    if (has_begun || (!by_hand.empty() && !by_hand.contains(node.id))) ids.insert(node.id);
  co_return ids;
}

// Whether a volume has run under the identity's cluster id.
bool is_identity_proved(const ClusterContext& context) {
  const auto& meta = context.cluster.meta;
  const auto claims = context.deps.store.claims.with_label(meta.ns, resources::kClusterLabel, meta.name);
  return std::any_of(claims.begin(), claims.end(), [&context](const Json* claim) {
    return is_marked(*claim) &&
           kube::annotation_of(*claim, resources::kClusterIdAnnotation) == context.identity.cluster_id;
  });
}

// What the brokers tell, once they have a controller: without one it may be a broker that nobody lets in.
std::string told_cluster_id(const ClusterContext& context) {
  return context.view && context.view->controller >= 0 ? context.view->cluster_id : "";
}

// Maps each node's host in each original to its host here. Brokers in Kubernetes derive this themselves, but
// under penstock-local they see only the IP addresses that these names are replaced by.
std::string former_hosts(const ClusterContext& context) {
  const auto& meta = context.cluster.meta;
  std::string text;
  for (const resources::Original& original : context.lineage.originals) {
    const kube::ObjectMeta former{.name = meta.name, .ns = original.ns};
    for (const Json* claim :
         context.deps.store.claims.with_label(meta.ns, resources::kClusterLabel, meta.name)) {
      const auto node = resources::node_of_claim(meta, 0, *claim);
      if (!node) continue;
      text +=
          (text.empty() ? "" : ",") + resources::node_of_claim(former, 0, *claim)->host + ">" + node->host;
    }
  }
  return text;
}

// On the claims too, which outlive the cluster.
StepResult mark_claims(ClusterContext& context, const std::vector<resources::Node>& ready) {
  const auto& meta = context.cluster.meta;
  resources::ClusterIdentity identity = context.identity;
  identity.cluster_id = cluster_id_of(context);
  // An empty volume's claim has the identity's id, whatever it was formatted for; another one may have none.
  const bool is_id_known =
      identity.cluster_id != context.identity.cluster_id || !told_cluster_id(context).empty();
  for (const resources::Node& node : ready) {
    const std::string& name = node.claim;
    const Json& claim = context.deps.store.claims.find(meta.ns, name);
    if (!claim.is_object()) continue;
    const resources::PoolPlan* pool = context.plan.find(node.pool);
    const bool is_voter = pool != nullptr && node.ordinal < pool->first + pool->controllers;
    Json patch;
    if (is_id_known && kube::annotation_of(claim, resources::kClusterIdAnnotation) != identity.cluster_id)
      patch["metadata"]["annotations"] = resources::identity_annotations(identity);
    if (!is_marked(claim)) patch["metadata"]["annotations"][resources::kFormattedAnnotation] = "true";
    if (is_voter && !kube::annotation_of(claim, resources::kFormerVoterAnnotation).empty())
      patch["metadata"]["annotations"][resources::kFormerVoterAnnotation] = nullptr;
    if (patch.empty()) continue;
    CO_TRY(co_await patch_claim(context.deps, meta.ns, name, std::move(patch)));
  }
  co_return StepOutcome::go_on();
}

}  // namespace

std::string cluster_id_of(const ClusterContext& context) {
  if (!context.lineage.cluster_id.empty()) return context.lineage.cluster_id;
  // Who tells another one then is a stranger.
  if (is_identity_proved(context)) return context.identity.cluster_id;
  std::string id = told_cluster_id(context);
  if (id.empty()) {
    id = resources::read_cluster_id(context.deps.store.config_maps.find(
        context.cluster.meta.ns, resources::first_start_name(context.cluster)));
  }
  return id.empty() ? context.identity.cluster_id : id;
}

StepResult reconcile_first_start(ClusterContext& context) {
  const auto& meta = context.cluster.meta;
  // Of all nodes: the quorum may have moved to others since it began.
  std::vector<resources::Node> running;
  for (const Json* pod : context.all_pods())
    if (is_pod_ready(*pod)) running.push_back(context.node_of(*pod));
  for (const Json* pod : context.pods()) {
    const Json& claim = context.deps.store.claims.find(meta.ns, context.node_of(*pod).claim);
    if (is_pod_ready(*pod) && claim.is_object() && !is_marked(claim))
      context.begun.insert(context.node_id_of(*pod));
  }
  std::vector<resources::Node> ready;
  for (const resources::Node& node : resources::initial_controllers(context.cluster, context.identity)) {
    if (is_pod_ready(context.deps.store.pods.find(meta.ns, node.pod))) ready.push_back(node);
  }
  NodeIds formatted;
  const std::string name = resources::first_start_name(context.cluster);
  if (!context.deps.store.config_maps.find(meta.ns, name).is_object()) {
    CO_TRY_ASSIGN(formatted, co_await formatted_before(context));
  }
  // Changed only as it was seen: an older view must not forget who has begun.
  CO_TRY_ASSIGN(const Json live, co_await find_or_make(context.deps, kube::kConfigMapKind,
                                                       resources::build_first_start(
                                                           context.cluster, context.identity, formatted)));
  CO_TRY_ASSIGN(formatted, resources::read_formatted(live));
  for (const resources::Node& node : ready) formatted.insert(node.id);
  const std::string cluster_id = cluster_id_of(context);
  // The volumes brought a quorum along: whoever has an empty one joins that.
  if (cluster_id != context.identity.cluster_id) {
    for (const resources::Node& node : resources::initial_controllers(context.cluster, context.identity))
      formatted.insert(node.id);
  }
  const Json wanted = resources::build_first_start(context.cluster, context.identity, formatted, cluster_id,
                                                   former_hosts(context));
  if (live["data"] != wanted["data"]) {
    Json patch = {{"data", wanted["data"]},
                  {"metadata", {{"resourceVersion", live["metadata"]["resourceVersion"]}}}};
    CO_TRY_ASSIGN(const Json changed,
                  co_await context.deps.kube.merge_patch(kube::kConfigMapKind, meta.ns,
                                                         live["metadata"]["name"], std::move(patch), ""));
    context.deps.store.config_maps.put_answer(changed);
  }
  co_return co_await mark_claims(context, running);
}

}  // namespace penstock::reconcile
