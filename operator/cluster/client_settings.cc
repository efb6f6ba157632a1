#include "operator/cluster/client_settings.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "operator/resources/backup/restore.h"

namespace penstock::reconcile {

std::shared_ptr<TopicAdmin> admin_for_client_settings(const ClusterContext& context) {
  const auto& meta = context.cluster.meta;
  const std::string endpoints = ready_endpoints(context.deps, meta.ns, meta.name);
  // The brokers reject these requests until a restore has completed.
  if (endpoints.empty() || context.lacks_controller() || resources::is_awaiting_restore(*context.object))
    return nullptr;
  return context.deps.admins.of(meta.key(), endpoints);
}

StepOutcome client_setting_failed(const ClusterContext& context, std::string_view field,
                                  const base::Error& error) {
  StepOutcome outcome = StepOutcome::go_on().again_in(base::seconds(5));
  const Json& ready = kube::find_condition(*context.object, "Ready");
  // Only an unfinished change of the spec makes the cluster unready.
  const bool was_applied =
      kube::text_at(ready, "/status") == "True" &&
      kube::number_at(ready, "/observedGeneration", 0) == context.cluster.meta.generation;
  if (is_silence(error)) {
    if (!was_applied)
      outcome.findings.push_back(
          progressing(fmt::format("Waiting to apply {}: no broker is reachable", field)));
    return outcome;
  }
  const std::string message = fmt::format("The brokers rejected a change of {}: {}", field, error.what());
  outcome.findings.push_back({Severity::kDegraded, "ConfigRefused", message});
  if (!was_applied) outcome.findings.push_back({Severity::kFailing, "ConfigRefused", message});
  return outcome;
}

}  // namespace penstock::reconcile
