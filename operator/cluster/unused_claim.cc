#include "operator/cluster/unused_claim.h"

#include <algorithm>
#include <initializer_list>

#include <nlohmann/json.hpp>

#include "operator/resources/desired/first_start.h"
#include "operator/resources/desired/lineage.h"

namespace penstock::reconcile {
namespace {

bool has_any_annotation(const kube::Json& claim, std::initializer_list<const char*> names) {
  const kube::Json& annotations = kube::object_at(claim, "/metadata/annotations");
  return std::ranges::any_of(names, [&annotations](const char* name) { return annotations.contains(name); });
}

}  // namespace

bool is_restored_claim(const kube::Json& claim) {
  return kube::value_at(claim, "/spec/dataSource").is_object() ||
         kube::value_at(claim, "/spec/dataSourceRef").is_object() ||
         !resources::origin_of_claim(claim).empty() ||
         has_any_annotation(claim, {resources::kCopyOfAnnotation}) ||
         !kube::label_of(claim, "velero.io/restore-name").empty();
}

std::string why_claim_may_hold_data(const kube::Json& claim) {
  const std::string phase = kube::text_at(claim, "/status/phase");
  const std::string volume = kube::text_at(claim, "/spec/volumeName");
  if (phase == "Lost") return "has lost its PersistentVolume " + volume;
  if (!volume.empty()) return "is bound to PersistentVolume " + volume;
  if (phase != "Pending") return "is not Pending";
  if (is_restored_claim(claim)) return "is restored from a backup, a snapshot or another volume";
  if (has_any_annotation(claim, {resources::kFormattedAnnotation, resources::kFormerVoterAnnotation,
                                 "pv.kubernetes.io/bind-completed", "pv.kubernetes.io/bound-by-controller"}))
    return "was bound before";
  if (kube::value_at(claim, "/spec/selector").is_object()) return "selects an existing PersistentVolume";
  if (!has_any_annotation(claim, {resources::kClusterIdAnnotation})) return "was not created by the operator";
  return {};
}

bool is_claim_provisioning(const kube::Json& claim) {
  return has_any_annotation(claim,
                            {"volume.kubernetes.io/selected-node", "volume.kubernetes.io/storage-provisioner",
                             "volume.beta.kubernetes.io/storage-provisioner"});
}

}  // namespace penstock::reconcile
