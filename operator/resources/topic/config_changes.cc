#include "operator/resources/topic/config_changes.h"

#include <nlohmann/json.hpp>

#include "base/config_text.h"
#include "kafka/own_topic_configs.h"
#include "operator/kube/object/object.h"
#include "operator/resources/topic/move_marks.h"

namespace penstock::resources {
namespace {

// Reassignments append their own entries to the lists of throttled replicas.
bool is_same_but_for_moves(const std::string& name, const std::string& wanted, const std::string& live) {
  const bool is_list = name == kLeaderMarks || name == kFollowerMarks;
  return base::is_same_config_value(wanted, is_list ? MoveMarks::parse(live).foreign : live);
}

}  // namespace

Configs own_configs(const Json& kafka_topic, const Configs& live, const Configs& listed) {
  const Configs regular = with_regular_min_isr(live);
  const auto recorded = [&](const char* field) {
    return kube::text_map(kube::object_at(kafka_topic, std::string("/status/") + field));
  };
  Configs own;
  for (const Configs& configs : {listed, recorded(kSetRecord), recorded(kPendingRecord)}) {
    for (const auto& [name, value] : configs) {
      const auto found = regular.find(name);
      if (found != regular.end() && is_same_but_for_moves(name, value, found->second)) own[name] = value;
    }
  }
  return own;
}

ConfigChanges config_changes(const Configs& wanted, const Configs& live, const Configs& own,
                             bool is_exclusive) {
  const Configs regular = with_regular_min_isr(live);
  ConfigChanges changes;
  for (const auto& [name, value] : wanted) {
    const auto found = regular.find(name);
    if (found == regular.end() || !is_same_but_for_moves(name, value, found->second)) changes[name] = value;
  }
  for (const auto& [name, value] : is_exclusive ? regular : own) {
    const bool is_exempt = (kafka::is_own_topic_config(name) && name != kafka::kForceAcksAllConfig) ||
                           name == kLeaderMarks || name == kFollowerMarks;
    if (!wanted.contains(name) && (!is_exempt || own.contains(name))) changes[name] = std::nullopt;
  }
  return changes;
}

void defer_until_promotion(ConfigChanges& changes) {
  std::erase_if(changes, [](const auto& change) {
    const auto& [name, value] = change;
    // The broker checks these against the retention, which is still the source's.
    const bool depends_on_retention =
        name.starts_with("local.retention.") || name.starts_with("remote.copy.lag.");
    return kafka::is_mirrored_config(name) || depends_on_retention ||
           (value && name == kafka::kReadOnlyConfig);
  });
}

std::string lowered_min_isr(const Configs& configs) {
  const auto marks = configs.find(kLeaderMarks);
  const auto live = configs.find(kMinIsr);
  if (marks == configs.end() || live == configs.end()) return {};
  return marks->second.ends_with("," + live->second + std::string(kLoweredFor)) ? live->second : "";
}

Configs with_regular_min_isr(Configs configs) {
  if (lowered_min_isr(configs).empty()) return configs;
  configs[kMinIsr] = MoveMarks::parse(configs[kLeaderMarks]).regular_min_isr;
  if (configs[kMinIsr].empty()) configs.erase(kMinIsr);
  return configs;
}

}  // namespace penstock::resources
