#include "operator/cluster/never_started.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "operator/controller/live_objects.h"
#include "operator/resources/desired/first_start.h"

namespace penstock::reconcile {
namespace {

// The container runtime could not execute the command, for example because the image does not contain it.
bool is_start_error(const Json& terminated) {
  const std::string reason = kube::text_at(terminated, "/reason");
  return reason == "StartError" || reason == "ContainerCannotRun";
}

bool is_formatted_claim(const Json* claim) {
  return !kube::annotation_of(*claim, resources::kFormattedAnnotation).empty();
}

}  // namespace

bool may_have_run(const Json* pod) {
  if (is_pod_ready(*pod) || running_state(*pod) != nullptr) return true;
  const Json& status = broker_status(*pod);
  bool has_failed_to_start = false;
  for (const char* path : {"/state/terminated", "/lastState/terminated"}) {
    const Json& terminated = kube::value_at(status, path);
    if (!terminated.is_object()) continue;
    if (!is_start_error(terminated)) return true;
    has_failed_to_start = true;
  }
  // The kubelet forgets the last state when it removes the container.
  return !has_failed_to_start && kube::number_at(status, "/restartCount", 0) > 0;
}

bool has_never_started(const Deps& deps, const resources::KafkaCluster& cluster, const Json& object) {
  const kube::ObjectMeta& meta = cluster.meta;
  const Json& first_start = deps.store.config_maps.find(meta.ns, resources::first_start_name(cluster));
  const auto formatted = resources::read_formatted(first_start);
  if (!formatted || !formatted->empty() || !kube::list_at(object, "/status/voters").empty()) return false;
  const auto claims = deps.store.claims.with_label(meta.ns, resources::kClusterLabel, meta.name);
  return std::ranges::none_of(claims, is_formatted_claim) &&
         std::ranges::none_of(node_pods(deps, meta.ns, meta.name), may_have_run);
}

}  // namespace penstock::reconcile
