#include <algorithm>
#include <optional>

#include "base/text.h"
#include "cli/import/strimzi/translators.h"
#include "operator/kube/object/object.h"

namespace penstock::importer::strimzi {
namespace {

constexpr std::int64_t kBalancingBytesPerSecondMin = 1024;

// Returns nothing unless the regular expression is a list of names and prefixes, such as `audit|logs\..*`.
std::optional<Json> topics_of_pattern(std::string_view pattern) {
  constexpr std::string_view kTopicCharacters =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
  Json topics = Json::array();
  for (std::string_view term : base::split(pattern, '|')) {
    const bool is_prefix = term.ends_with(".*");
    if (is_prefix) term.remove_suffix(2);
    const std::string name = base::replace_all(std::string(term), "\\.", ".");
    const bool has_wildcard = std::ranges::count(term, '.') != std::ranges::count(term, '\\');
    if (has_wildcard || name.find_first_not_of(kTopicCharacters) != std::string::npos) return std::nullopt;
    if (is_prefix || !name.empty()) topics.push_back(is_prefix ? name + "*" : name);
  }
  return topics;
}

void add_excluded_topics(const Field& pattern, Json& spec) {
  const auto text = pattern.text();
  if (!text) return;
  const auto topics = topics_of_pattern(base::trim(*text));
  if (!topics) {
    pattern.report(Severity::kWarning,
                   "Excluded topics are names and prefixes instead of a regular expression, so balancing can "
                   "move these topics.",
                   "List them in spec.balancing.excludedTopics.");
  } else if (!topics->empty()) {
    spec["balancing"]["excludedTopics"] = *topics;
  }
}

void add_balancing_throttle(const Field& throttle, Json& spec) {
  const auto rate = config_count(throttle);
  if (!rate) return;
  spec["balancing"]["bytesPerSecond"] = std::max(*rate, kBalancingBytesPerSecondMin);
  if (*rate < kBalancingBytesPerSecondMin) {
    throttle.report(Severity::kWarning, "The throttle is raised to its minimum of 1Ki bytes per second.",
                    "Check spec.balancing.bytesPerSecond.");
  }
}

void drop_cruise_control_setting(const Field& field, Severity severity) {
  field.drop(severity,
             "The operator rebalances without Cruise Control, and has none of its goals, templates or API.",
             "Set the throttle and the excluded topics in spec.balancing.");
}

}  // namespace

void translate_balancing(const Field& cruise_control, Json& spec) {
  const auto is_for_new_brokers = [](const Json& one) {
    return kube::text_at(one, "/mode") == "add-brokers";
  };
  if (std::ranges::any_of(kube::list_at(cruise_control.peek(), "/autoRebalance"), is_for_new_brokers)) {
    spec["balancing"]["mode"] = "OnScale";
  } else {
    cruise_control["autoRebalance"].report(
        Severity::kNote, "Unlike Strimzi, the operator reassigns partitions to the brokers that you add.",
        "To prevent that, set spec.balancing.mode to Off.");
  }
  for (const auto& [key, field] : cruise_control["config"].members()) {
    if (key == "default.replication.throttle") {
      add_balancing_throttle(field, spec);
    } else if (key == "topics.excluded.from.partition.movement") {
      add_excluded_topics(field, spec);
    } else {
      drop_cruise_control_setting(field, Severity::kWarning);
    }
  }
  for (const auto& [key, field] : cruise_control.members()) {
    const bool is_policy = key == "brokerCapacity" || key == "apiUsers";
    if (key != "config") drop_cruise_control_setting(field, is_policy ? Severity::kWarning : Severity::kNote);
  }
}

}  // namespace penstock::importer::strimzi
