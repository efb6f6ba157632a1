#include "cli/import/selectors.h"

#include <algorithm>
#include <set>

#include "operator/kube/object/object.h"
#include "operator/resources/cluster/pool.h"
#include "operator/resources/desired/desired.h"

namespace penstock::importer {
namespace {

bool lists_value(const Json& list, const Json& value) {
  return std::find(list.begin(), list.end(), value) != list.end();
}

Json requirement(const std::string& key, const char* relation, Json values) {
  return {{"key", key}, {"operator", relation}, {"values", std::move(values)}};
}

bool labels_satisfy(const std::map<std::string, std::string>& labels, const Json& term) {
  const auto label = labels.find(kube::text_at(term, "/key"));
  const std::string relation = kube::text_at(term, "/operator");
  if (relation == "Exists") return label != labels.end();
  if (relation == "DoesNotExist") return label == labels.end();
  const bool is_listed = label != labels.end() && lists_value(kube::list_at(term, "/values"), label->second);
  return relation == "NotIn" ? !is_listed : relation == "In" && is_listed;
}

class SelectorRewriter {
 public:
  SelectorRewriter(const Target& target, const Field& field) : target_(target), field_(field) {}

  // The reader of the input bounds the depth.
  void visit(Json& value) const {
    if (kube::value_at(value, "/labelSelector").is_object()) {
      rewrite(value);
    } else if (value.is_structured()) {
      for (Json& child : value) visit(child);
    }
  }

 private:
  bool is_old_key(const std::string& key) const {
    return key.starts_with("strimzi.io/") || key.starts_with("app.kubernetes.io/") ||
           std::ranges::any_of(target_.groups,
                               [&key](const NodeGroup& group) { return group.old_labels.contains(key); });
  }

  void warn(std::string_view reason) const {
    field_.report(Severity::kWarning, reason,
                  "Check the rule. The new pods have the labels penstock.dev/cluster and penstock.dev/pool.");
  }

  void rewrite(Json& rule) const {
    const Json& namespaces = kube::list_at(rule, "/namespaces");
    if (!namespaces.empty() && !target_.old_namespace.empty() &&
        !lists_value(namespaces, target_.old_namespace))
      return;
    for (const char* path : {"/matchLabelKeys", "/mismatchLabelKeys"}) {
      for (const Json& key : kube::list_at(rule, path)) {
        if (is_old_key(kube::text_at(key, "")))
          warn("A rule groups pods by a label that differs on the new pods.");
      }
    }
    Json selector = Json::object();
    Json old_terms = Json::array();
    for (const auto& [key, value] : kube::object_at(rule, "/labelSelector/matchLabels").items()) {
      if (is_old_key(key)) {
        old_terms.push_back(requirement(key, "In", Json::array({value})));
      } else {
        selector["matchLabels"][key] = value;
      }
    }
    for (const Json& term : kube::list_at(rule, "/labelSelector/matchExpressions"))
      (is_old_key(kube::text_at(term, "/key")) ? old_terms : selector["matchExpressions"]).push_back(term);
    if (old_terms.empty()) return;
    const std::set<std::string> pools = matching_pools(old_terms);
    if (pools.empty()) {
      warn("A selector does not select the old cluster's Kafka pods by their labels, so it is unchanged.");
      return;
    }
    if (std::ranges::all_of(old_terms, [this](const Json& term) { return admits_other_pods(term); }))
      warn("A selector also matched other pods, but now matches only the new cluster's.");
    select(pools, selector);
    rule["labelSelector"] = std::move(selector);
    rule.erase("namespaces");
    rule.erase("namespaceSelector");
    field_.report(Severity::kNote, "The selectors now match the new pods instead of the old ones.",
                  kNoAction);
  }

  // Terms that only exclude labels are about other pods, so they match no pool.
  std::set<std::string> matching_pools(const Json& terms) const {
    const auto matches = [&terms](const std::map<std::string, std::string>& labels) {
      return std::ranges::all_of(terms, [&labels](const Json& term) { return labels_satisfy(labels, term); });
    };
    std::set<std::string> pools;
    if (matches({})) return pools;
    for (const NodeGroup& group : target_.groups) {
      if (matches(group.old_labels)) pools.insert(group.pool);
    }
    return pools;
  }

  bool admits_other_pods(const Json& term) const {
    if (kube::text_at(term, "/operator") != "In") return true;
    std::set<std::string> ours;
    for (const NodeGroup& group : target_.groups) {
      if (labels_satisfy(group.old_labels, term))
        ours.insert(group.old_labels.at(kube::text_at(term, "/key")));
    }
    return ours.size() < kube::list_at(term, "/values").size();
  }

  // The console has the cluster's label too, and the default brokers have no pool label.
  void select(const std::set<std::string>& pools, Json& selector) const {
    const auto component_of = [](const NodeGroup& group) {
      return group.has_brokers ? resources::kBrokerComponent : resources::kControllerComponent;
    };
    std::set<std::string> components;
    for (const NodeGroup& group : target_.groups) {
      if (pools.contains(group.pool)) components.insert(component_of(group));
    }
    selector["matchLabels"][resources::kClusterLabel] = target_.name;
    if (components.size() == 1) {
      selector["matchLabels"][resources::kComponentLabel] = *components.begin();
    } else {
      selector["matchExpressions"].push_back(requirement(resources::kComponentLabel, "In", components));
    }
    std::set<std::string> others;
    for (const NodeGroup& group : target_.groups) {
      if (!pools.contains(group.pool) && components.contains(component_of(group))) others.insert(group.pool);
    }
    if (others.empty()) return;
    selector["matchExpressions"].push_back(pools.contains("")
                                               ? requirement(resources::kPoolLabel, "NotIn", others)
                                               : requirement(resources::kPoolLabel, "In", pools));
  }

  const Target& target_;
  const Field& field_;
};

}  // namespace

Json rewrite_selectors(const Target& target, const Field& rules) {
  Json value = rules.take();
  SelectorRewriter(target, rules).visit(value);
  return value;
}

}  // namespace penstock::importer
