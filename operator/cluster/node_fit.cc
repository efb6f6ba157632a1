#include "operator/cluster/node_fit.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "base/config.h"

namespace penstock::reconcile {
namespace {

using kube::Json;

bool tolerates_taint(const Json& toleration, const Json& taint) {
  const auto matches = [&](const char* path) {
    const std::string tolerated = kube::text_at(toleration, path);
    return tolerated.empty() || tolerated == kube::text_at(taint, path);
  };
  return matches("/key") && matches("/effect") &&
         (kube::text_at(toleration, "/operator") == "Exists" ||
          kube::text_at(toleration, "/value") == kube::text_at(taint, "/value"));
}

const Json& required_node_terms(const Json& pod) {
  return kube::list_at(
      pod, "/spec/affinity/nodeAffinity/requiredDuringSchedulingIgnoredDuringExecution/nodeSelectorTerms");
}

// `value` is null if the node does not have the label.
bool meets_requirement(const Json& requirement, const Json& value) {
  const std::string relation = kube::text_at(requirement, "/operator");
  const Json& values = kube::list_at(requirement, "/values");
  const bool is_listed = std::find(values.begin(), values.end(), value) != values.end();
  if (relation == "In") return is_listed;
  if (relation == "NotIn") return !is_listed;
  if (relation == "Exists") return !value.is_null();
  if (relation == "DoesNotExist") return value.is_null();
  const auto number = base::ConfigValue<std::int64_t>::parse("label", kube::text_at(value, ""), {});
  const auto bound = base::ConfigValue<std::int64_t>::parse("bound", kube::text_at(values, "/0"), {});
  return number && bound && (relation == "Gt" ? *number > *bound : *number < *bound);
}

bool meets_node_term(const Json& term, const Json& node) {
  const Json& labels = kube::object_at(node, "/metadata/labels");
  const Json& expressions = kube::list_at(term, "/matchExpressions");
  const Json& fields = kube::list_at(term, "/matchFields");
  const auto fits_label = [&](const Json& one) {
    return meets_requirement(one, labels.value(kube::text_at(one, "/key"), Json()));
  };
  const auto fits_name = [&](const Json& one) { return meets_requirement(one, kube::name_of(node)); };
  return !(expressions.empty() && fields.empty()) && std::ranges::all_of(expressions, fits_label) &&
         std::ranges::all_of(fields, fits_name);
}

}  // namespace

bool tolerates_node(const Json& pod, const Json& node) {
  return std::ranges::all_of(kube::list_at(node, "/spec/taints"), [&](const Json& taint) {
    return kube::text_at(taint, "/effect") == "PreferNoSchedule" ||
           std::ranges::any_of(kube::list_at(pod, "/spec/tolerations"),
                               [&](const Json& one) { return tolerates_taint(one, taint); });
  });
}

std::set<std::string> selected_labels(const Json& pod) {
  std::set<std::string> labels;
  for (const auto& entry : kube::object_at(pod, "/spec/nodeSelector").items()) labels.insert(entry.key());
  for (const Json& term : required_node_terms(pod)) {
    for (const Json& one : kube::list_at(term, "/matchExpressions"))
      labels.insert(kube::text_at(one, "/key"));
  }
  return labels;
}

bool selects_node(const Json& pod, const Json& node) {
  for (const auto& entry : kube::object_at(pod, "/spec/nodeSelector").items()) {
    if (kube::object_at(node, "/metadata/labels").value(entry.key(), Json()) != entry.value()) return false;
  }
  const Json& terms = required_node_terms(pod);
  return terms.empty() ||
         std::ranges::any_of(terms, [&](const Json& term) { return meets_node_term(term, node); });
}

}  // namespace penstock::reconcile
