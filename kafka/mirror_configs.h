// The configs in which mirrors keep their definitions and the state of their topics. See
// docs/internals/mirroring.md.
//
// Threads: constants and pure functions.
#pragma once

#include <algorithm>
#include <array>
#include <string_view>

#include "kafka/system_topics.h"

namespace penstock::kafka {

// These are dynamic defaults of all brokers. The mirror's name follows the prefix.
inline constexpr std::string_view kMirrorSpecPrefix = "penstock.mirror.spec.";
// This holds the source's address together with its credentials, so that no change can redirect a password.
inline constexpr std::string_view kMirrorSourcePrefix = "penstock.mirror.source.";

// The penstock.read.only of a mirror's topics starts with this.
inline constexpr std::string_view kMirrorOwnerPrefix = "mirror/";
// This topic config is "MIRROR/SOURCE_TOPIC_ID/SOURCE_CLUSTER_ID". It stays after a promotion.
inline constexpr std::string_view kMirrorOriginConfig = "penstock.mirror.origin";
// The topic has every record that its source had at this time.
inline constexpr std::string_view kMirrorSyncedConfig = "penstock.mirror.synced.ms";
// This is set until all replicas have caught up for the first time, and suspends compaction.
inline constexpr std::string_view kMirrorCopyingConfig = "penstock.mirror.copying";
// While this is set, the topic is not fetched. Its value is "REASON: MESSAGE".
inline constexpr std::string_view kMirrorStoppedConfig = "penstock.mirror.stopped";
// The topic may grow to this number of partitions.
inline constexpr std::string_view kMirrorPartitionsConfig = "penstock.mirror.partitions";

// A mirrored topic takes these from its source.
inline constexpr std::array<std::string_view, 14> kMirroredConfigs = {"cleanup.policy",
                                                                      "compression.type",
                                                                      "delete.retention.ms",
                                                                      "max.compaction.lag.ms",
                                                                      "max.message.bytes",
                                                                      "message.timestamp.after.max.ms",
                                                                      "message.timestamp.before.max.ms",
                                                                      "message.timestamp.type",
                                                                      "min.cleanable.dirty.ratio",
                                                                      "min.compaction.lag.ms",
                                                                      "retention.bytes",
                                                                      "retention.ms",
                                                                      "segment.bytes",
                                                                      "segment.ms"};

constexpr bool is_mirrored_config(std::string_view name) {
  return std::ranges::find(kMirroredConfigs, name) != kMirroredConfigs.end();
}

constexpr bool is_mirror_owner(std::string_view owner) { return owner.starts_with(kMirrorOwnerPrefix); }

// Returns the name of the mirror in an owner such as "mirror/NAME" or "mirror/NAME/failover".
constexpr std::string_view mirror_of_owner(std::string_view owner) {
  if (!is_mirror_owner(owner)) return {};
  owner.remove_prefix(kMirrorOwnerPrefix.size());
  return owner.substr(0, owner.find('/'));
}

// The coordinator appends the state of the mirrors as this owner. No mirror can have that name.
inline constexpr std::string_view kMirrorStateOwner = "mirror/__state";

// Returns whether the owner appends only the state of the mirrors, or the abort markers of a promotion.
constexpr bool is_mirror_coordinator(std::string_view owner) {
  return owner == kMirrorStateOwner ||
         (is_mirror_owner(owner) && owner.find('/', kMirrorOwnerPrefix.size()) != std::string_view::npos);
}

constexpr bool is_mirror_definition(std::string_view name) {
  return name.starts_with(kMirrorSpecPrefix) || name.starts_with(kMirrorSourcePrefix);
}

constexpr bool is_mirror_topic_state(std::string_view name) {
  return name == kMirrorOriginConfig || name == kMirrorSyncedConfig || name == kMirrorCopyingConfig ||
         name == kMirrorStoppedConfig || name == kMirrorPartitionsConfig;
}

}  // namespace penstock::kafka
