// Compares the configs of a KafkaTopic with those of its topic.
//
// Threads: It has only pure functions.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "operator/resources/schema/schema.h"

namespace penstock::resources {

inline constexpr const char* kMinIsr = "min.insync.replicas";

using Configs = std::map<std::string, std::string>;
// A missing value resets the config.
using ConfigChanges = std::map<std::string, std::optional<std::string>>;

// These fields of a KafkaTopic's status record the configs that the operator owns, and those that it is about
// to set.
inline constexpr const char* kSetRecord = "config";
inline constexpr const char* kPendingRecord = "pendingConfig";

// Returns the configs whose live values are those in `listed` or in the KafkaTopic's status.
Configs own_configs(const Json& kafka_topic, const Configs& live, const Configs& listed = {});
// Returns the changes that set `wanted`. It resets other configs only if they are in `own`, or if
// `is_exclusive` is set.
ConfigChanges config_changes(const Configs& wanted, const Configs& live, const Configs& own,
                             bool is_exclusive);

// Removes the changes that must wait until a mirrored topic is promoted.
void defer_until_promotion(ConfigChanges& changes);

// These topic configs list the throttled replicas. move_marks.h has their format.
inline constexpr const char* kLeaderMarks = "leader.replication.throttled.replicas";
inline constexpr const char* kFollowerMarks = "follower.replication.throttled.replicas";
inline constexpr std::string_view kLoweredFor = ":2147483647";
// Returns the topic's min.insync.replicas if it is lowered for a reassignment, and otherwise an empty string.
std::string lowered_min_isr(const Configs& configs);
// Returns the configs as they would be if min.insync.replicas were not lowered.
Configs with_regular_min_isr(Configs configs);

}  // namespace penstock::resources
