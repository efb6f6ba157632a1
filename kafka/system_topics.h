// Lists the topics in which a cluster keeps its own state. Backups and mirrors never copy them, and they get
// more or fewer replicas as the cluster is scaled.
//
// Threads: It has constants and pure functions.
#pragma once

#include <algorithm>
#include <array>
#include <string_view>

namespace penstock::kafka {

inline constexpr std::string_view kOffsetsTopic = "__consumer_offsets";
inline constexpr std::string_view kTransactionsTopic = "__transaction_state";
inline constexpr std::string_view kShareTopic = "__share_group_state";
// Tiered storage owns this topic. As in Kafka, clients see it as an ordinary one.
inline constexpr std::string_view kRemoteMetadataTopic = "__remote_log_metadata";
// The last record of this topic has the state of all mirrors, and its leader coordinates them.
inline constexpr std::string_view kMirrorStateTopic = "__penstock_mirror";
inline constexpr int kMirrorStateReplicas = 3;

inline constexpr std::array<std::string_view, 5> kSystemTopics = {
    kOffsetsTopic, kTransactionsTopic, kShareTopic, kRemoteMetadataTopic, kMirrorStateTopic};

constexpr bool is_system_topic(std::string_view name) {
  return std::ranges::find(kSystemTopics, name) != kSystemTopics.end();
}

}  // namespace penstock::kafka
