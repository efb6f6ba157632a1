#include "operator/connect/worker_health.h"

#include <algorithm>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "operator/kube/object/conditions.h"
#include "operator/kube/object/container_status.h"

namespace penstock::reconcile {
namespace {

// Returns an empty string unless a container of the pod cannot start, or keeps exiting.
std::string find_container_failure(const Json& pod) {
  for (const char* path : {"/status/initContainerStatuses", "/status/containerStatuses"}) {
    for (const Json& container : kube::list_at(pod, path)) {
      const std::string name = kube::text_at(container, "/name");
      const std::string reason = kube::text_at(container, "/state/waiting/reason");
      if (const Json* last = kube::crash_loop_termination(container); last != nullptr && !last->empty()) {
        return fmt::format(
            "Container {0} of pod {1} keeps exiting with code {2} ({3}). Read its log with: "
            "kubectl -n {4} logs {1} -c {0} --previous",
            name, kube::name_of(pod), kube::number_at(*last, "/exitCode", 0), kube::text_at(*last, "/reason"),
            kube::namespace_of(pod));
      }
      if (reason == "CrashLoopBackOff" || reason.contains("Err") || reason.contains("Image"))
        return fmt::format("Container {} of pod {} cannot start: {}: {}", name, kube::name_of(pod), reason,
                           kube::text_at(container, "/state/waiting/message"));
    }
  }
  return {};
}

}  // namespace

bool is_outdated_worker(const Json& set, const Json& pod) {
  return kube::annotation_of(pod, resources::kPodRevisionAnnotation) !=
         kube::annotation_of(kube::object_at(set, "/spec/template"), resources::kPodRevisionAnnotation);
}

Verdict judge_workers(const Json& set, const std::vector<const Json*>& pods) {
  const std::int64_t wanted = kube::number_at(set, "/spec/replicas", 0);
  std::int64_t current = 0;
  std::string hint;
  for (const Json* pod : pods) {
    if (is_outdated_worker(set, *pod)) continue;
    current += is_pod_ready(*pod) ? 1 : 0;
    if (std::string failure = find_container_failure(*pod); !failure.empty())
      return {"False", true, "WorkersFailing", std::move(failure)};
    const Json& scheduled = kube::find_condition(*pod, "PodScheduled");
    if (kube::text_at(scheduled, "/status") == "False")
      hint = fmt::format(". Pod {} is not scheduled: {}", kube::name_of(*pod),
                         kube::text_at(scheduled, "/message"));
  }
  if (current == wanted && std::ssize(pods) == wanted) {
    if (wanted == 0) return {"True", false, "Stopped", "spec.replicas is 0, so no connector runs"};
    return {"True", false, "WorkersReady", fmt::format("{0} of {0} workers are ready", wanted)};
  }
  if (std::ssize(pods) < wanted)
    hint = ". If a pod is not created, read the events of StatefulSet " + kube::name_of(set);
  return {"False", false, "WorkersStarting",
          fmt::format("{} of {} workers are ready with the current spec{}", std::min(current, wanted), wanted,
                      hint)};
}

}  // namespace penstock::reconcile
