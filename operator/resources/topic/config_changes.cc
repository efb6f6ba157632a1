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

Configs own_configs(const Json& kafka_topic, const Configs& live) {
  const Json& status = kube::object_at(kafka_topic, "/status");
  Configs own;
  for (const char* record : {kSetRecord, kPendingRecord}) {
    for (const auto& [name, value] : kube::text_map(kube::object_at(status, std::string("/") + record))) {
      const auto found = live.find(name);
      if (found != live.end() && is_same_but_for_moves(name, value, found->second)) own[name] = value;
    }
  }
  return own;
}

ConfigChanges config_changes(const Configs& wanted, const Configs& live, const Configs& own,
                             bool is_exclusive) {
  ConfigChanges changes;
  for (const auto& [name, value] : wanted) {
    const auto found = live.find(name);
    if (found == live.end() || !is_same_but_for_moves(name, value, found->second)) changes[name] = value;
  }
  // Replicas that are being moved are throttled by marks that are not the resource's.
  for (const auto& [name, value] : is_exclusive ? live : own) {
    if (kafka::is_own_topic_config(name) && name != kafka::kForceAcksAllConfig && !own.contains(name))
      continue;
    if (!wanted.contains(name) && !(is_exclusive && is_of_move(name, live))) changes[name] = std::nullopt;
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

bool is_of_move(std::string_view config, const Configs& configs) {
  return config == kLeaderMarks || config == kFollowerMarks ||
         (config == kMinIsr && !lowered_min_isr(configs).empty());
}

}  // namespace penstock::resources
