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
// None to reset one.
using ConfigChanges = std::map<std::string, std::optional<std::string>>;

// Of a KafkaTopic's status: what the operator has set, and what it was about to.
inline constexpr const char* kSetRecord = "config";
inline constexpr const char* kPendingRecord = "pendingConfig";

// Of a topic's `live` properties, those that the operator has set.
Configs own_configs(const Json& kafka_topic, const Configs& live);
// What makes them `wanted`. Of the others it resets only those that are its `own`, unless `is_exclusive`.
ConfigChanges config_changes(const Configs& wanted, const Configs& live, const Configs& own,
                             bool is_exclusive);

// Removes the changes that must wait until a mirrored topic is promoted.
void defer_until_promotion(ConfigChanges& changes);

// The topic configs that say which replicas are throttled.
inline constexpr const char* kLeaderMarks = "leader.replication.throttled.replicas";
inline constexpr const char* kFollowerMarks = "follower.replication.throttled.replicas";
// Among a topic's marks, for a broker that there cannot be: "1:2147483647" says that its min.insync.replicas
// is 1 for the time of the move, and goes with the marks. It is written and erased together with that.
inline constexpr std::string_view kLoweredFor = ":2147483647";
// The min.insync.replicas that a topic has for its move; empty when it has none for that.
std::string lowered_min_isr(const Configs& configs);
// Whether a topic has this of `configs`, its own, only while its replicas are moved.
bool is_of_move(std::string_view config, const Configs& configs);

}  // namespace penstock::resources
