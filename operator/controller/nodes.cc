#include "operator/controller/nodes.h"

#include <algorithm>
#include <array>

#include <nlohmann/json.hpp>

#include "operator/controller/store.h"
#include "operator/kube/object/conditions.h"

namespace penstock::reconcile {
namespace {

using kube::Json;

// Autoscalers taint a node instead of cordoning it. Karpenter used the last key before its version 1.0.
constexpr std::array kDrainTaints = {"node.kubernetes.io/unschedulable", "ToBeDeletedByClusterAutoscaler",
                                     "karpenter.sh/disrupted", "karpenter.sh/disruption"};
constexpr const char* kOutOfServiceTaint = "node.kubernetes.io/out-of-service";

bool has_taint(const Json& node, const char* key) {
  const Json& taints = kube::list_at(node, "/spec/taints");
  return std::any_of(taints.begin(), taints.end(),
                     [key](const Json& taint) { return kube::text_at(taint, "/key") == key; });
}

}  // namespace

Json trim_node(const Json& node, const std::set<std::string>& labels) {
  Json kept = {{"metadata", Json::object()}, {"spec", Json::object()}};
  for (const char* field : {"name", "uid", "resourceVersion"})
    kept["metadata"][field] = kube::text_at(node, std::string("/metadata/") + field);
  for (const std::string& key : labels)
    kept["metadata"]["labels"][key] = kube::object_at(node, "/metadata/labels").value(key, Json());
  if (is_cordoned(node)) kept["spec"]["unschedulable"] = true;
  if (const Json& taints = kube::list_at(node, "/spec/taints"); !taints.empty())
    kept["spec"]["taints"] = taints;
  if (const Json& cidrs = kube::list_at(node, "/spec/podCIDRs"); !cidrs.empty())
    kept["spec"]["podCIDRs"] = cidrs;
  if (const Json& addresses = kube::list_at(node, "/status/addresses"); !addresses.empty())
    kept["status"]["addresses"] = addresses;
  if (is_not_ready(node))
    kept["status"]["conditions"] = Json::array({Json{{"type", "Ready"}, {"status", "False"}}});
  return kept;
}

bool is_not_ready(const Json& node) {
  return kube::text_at(kube::find_condition(node, "Ready"), "/status", "True") != "True";
}

bool is_cordoned(const Json& node) {
  return kube::flag_at(node, "/spec/unschedulable") ||
         std::ranges::any_of(kDrainTaints, [&node](const char* key) { return has_taint(node, key); });
}

bool is_drained_by_karpenter(const Json& node) { return has_taint(node, "karpenter.sh/disrupted"); }

bool is_out_of_service(const Json& node) { return has_taint(node, kOutOfServiceTaint); }

std::string topology_of(const Store& store, const Json& pod, const std::string& key) {
  std::string own = kube::label_of(pod, key);
  if (!own.empty()) return own;
  return kube::label_of(store.nodes.find("", kube::text_at(pod, "/spec/nodeName")), key);
}

bool is_label_known(const Store& store, const std::string& node, const std::string& key) {
  return kube::object_at(store.nodes.find("", node), "/metadata/labels").contains(key);
}

}  // namespace penstock::reconcile
