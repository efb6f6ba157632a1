#include "operator/cluster/pod_config.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "operator/resources/backup/restore.h"

namespace penstock::reconcile {
namespace {

constexpr std::size_t kNamedMax = 8;

}  // namespace

std::string mounted_by_sets(const ClusterContext& context) {
  // The ConfigMap of a reverted change still lists the dynamic configs that the operator has set.
  if (const auto state = resources::RolloutState::of(context.any_set()); state.reverted)
    return state.reverted->config_map;
  return mounted_config(kube::value_at(context.any_set(), "/spec/template/spec"));
}

base::Properties properties_of(const ClusterContext& context, const std::string& config_map_name) {
  const Json& live = context.deps.store.config_maps.find(context.cluster.meta.ns, config_map_name);
  return base::parse_properties(resources::read_broker_config(live).properties).value_or(base::Properties());
}

std::vector<std::string> outdated_properties(const ClusterContext& context, const Json& pod) {
  const std::string mounted = mounted_config(kube::value_at(pod, "/spec"));
  if (mounted == context.config_map_name) return {};
  const base::Properties before = properties_of(context, mounted);
  const base::Properties wanted =
      base::parse_properties(context.config.properties).value_or(base::Properties());
  std::vector<std::string> names = resources::outdated_properties(before, wanted, context.config.live);
  resources::ignore_completed_restore(*context.object, names);
  return names;
}

std::string what_restart_changes(const ClusterContext& context, const Json& pod) {
  std::vector<std::string> names = outdated_properties(context, pod);
  const resources::PoolPlan* plan = context.plan.find(context.node_of(pod).pool);
  if (plan != nullptr && resources::is_restart_due(plan->restarts.last, pod))
    names.emplace_back(resources::kRestartedAtAnnotation);
  const Json& made_now = kube::value_at(context.live_set(context.node_of(pod).pool), "/spec/template");
  for (std::string& name : resources::changed_fields(made_now, pod)) names.push_back(std::move(name));
  // What is there no more.
  if (names.empty()) return "the pod template";
  std::string text;
  for (std::size_t i = 0; i < std::min(names.size(), kNamedMax); ++i) text += (i == 0 ? "" : ", ") + names[i];
  if (names.size() > kNamedMax) text += " and " + std::to_string(names.size() - kNamedMax) + " more";
  return text;
}

}  // namespace penstock::reconcile
