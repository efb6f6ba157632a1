#include "operator/controller/dependent.h"

#include <nlohmann/json.hpp>

#include "operator/kube/object/rfc3339.h"
#include "operator/resources/backup/restore.h"
#include "operator/resources/schema/diff.h"

namespace penstock::reconcile {
namespace {

using base::Errc;
using base::Result;

aio::Task<Result<>> patch_as_seen(Deps& deps, kube::Kind kind, Seen& object, Json patch,
                                  std::string subresource) {
  const kube::ObjectMeta meta = kube::read_meta(*object);
  patch["metadata"]["resourceVersion"] = (*object)["metadata"]["resourceVersion"];
  CO_TRY_ASSIGN(Json written, co_await deps.kube.merge_patch(kind, meta.ns, meta.name, std::move(patch),
                                                             std::move(subresource)));
  // One that is being deleted may be gone with this write.
  if (!kube::is_being_deleted(written)) deps.store.sink_of(kind).put_answer(written);
  object = std::make_shared<const Json>(std::move(written));
  co_return Result<>();
}

}  // namespace

aio::Task<Result<>> set_finalizer(Deps& deps, kube::Kind kind, Seen& object, const char* finalizer,
                                  bool is_needed) {
  if (kube::has_finalizer(*object, finalizer) == is_needed) co_return Result<>();
  Json patch;
  Json& finalizers = patch["metadata"]["finalizers"] = Json::array();
  for (const Json& one : kube::list_at(*object, "/metadata/finalizers"))
    if (one != finalizer) finalizers.push_back(one);
  if (is_needed) finalizers.push_back(finalizer);
  const auto written = co_await patch_as_seen(deps, kind, object, std::move(patch), "");
  if (!written && written.error().code() != Errc::kNotFound) co_return written;
  co_return Result<>();
}

aio::Task<Result<bool>> write_status_as_seen(Deps& deps, kube::Kind kind, Seen& object, Json status) {
  Json patch;
  patch["status"] = resources::merge_patch_between(kube::object_at(*object, "/status"), status);
  if (patch["status"].empty()) co_return true;
  const auto written = co_await patch_as_seen(deps, kind, object, std::move(patch), "status");
  if (written) co_return true;
  if (written.error().code() == Errc::kConflict || written.error().code() == Errc::kNotFound) co_return false;
  co_return base::fail(written.error());
}

aio::Task<Result<>> report_verdict(Deps& deps, kube::Kind kind, Seen object, Json status, Verdict verdict,
                                   std::int64_t wall_ms) {
  const std::int64_t generation = kube::read_meta(*object).generation;
  Json conditions = kube::list_at(status, "/conditions");
  set_verdict(conditions, verdict, generation, kube::rfc3339(wall_ms));
  status["conditions"] = std::move(conditions);
  status["observedGeneration"] = generation;
  const Seen before = object;
  CO_TRY_ASSIGN(const bool is_written, co_await write_status_as_seen(deps, kind, object, status));
  if (is_written && object != before) co_await tell_of_pass(deps, *before, {}, status, wall_ms);
  co_return Result<>();
}

std::optional<Finding> why_unwatched(const Deps& deps, const resources::ClusterRef& cluster) {
  if (deps.is_watched(cluster.ns)) return std::nullopt;
  return blocked("NamespaceNotWatched", "spec.clusterRef.namespace: the operator does not watch namespace " +
                                            cluster.ns + ". Add it to the operator's --namespace option.");
}

StepOutcome reach(Deps& deps, const resources::ClusterRef& cluster, std::shared_ptr<TopicAdmin>& admin) {
  const Json& live = deps.store.clusters.find(cluster.ns, cluster.name);
  if (!live.is_object() || kube::is_being_deleted(live))
    return StepOutcome::stop().with(
        waiting("ClusterNotFound", "KafkaCluster " + cluster.key() + " not found"));
  if (resources::is_awaiting_restore(live)) {
    return StepOutcome::stop().with(waiting(
        "ClusterNotReady", "Waiting for KafkaCluster " + cluster.name + " to be restored from its backup"));
  }
  const std::string endpoints = ready_endpoints(deps, cluster.ns, cluster.name);
  if (endpoints.empty()) {
    const std::string name = "KafkaCluster " + cluster.name;
    const bool is_hibernated = kube::text_at(live, "/spec/state") == "Hibernated";
    return StepOutcome::stop().with(waiting(
        "ClusterNotReady", is_hibernated ? name + " is hibernated" : "No broker of " + name + " is ready"));
  }
  admin = deps.admins.of(cluster.key(), endpoints);
  return StepOutcome::go_on();
}

Result<StepOutcome> refused_or_failed(const resources::ClusterRef& cluster, const base::Error& error,
                                      std::string reason, const std::string& field) {
  const bool is_refusal = error.code() == Errc::kInvalidArgument || error.code() == Errc::kOutOfRange ||
                          error.code() == Errc::kPermissionDenied;
  if (is_refusal) return StepOutcome::stop().with(blocked(std::move(reason), field + error.what()));
  if (error.code() == Errc::kLimitExceeded) {
    return StepOutcome::fail(
        error, {Severity::kFailing, "Throttled",
                "KafkaCluster " + cluster.name + " is throttling the operator: " + error.what()});
  }
  if (!is_silence(error)) return base::fail(error);
  // The same words as long as it lasts, whichever call it was that failed: status does not churn.
  return StepOutcome::fail(error, {Severity::kFailing, "ClusterUnreachable",
                                   "Failed to reach any broker of KafkaCluster " + cluster.name});
}

}  // namespace penstock::reconcile
