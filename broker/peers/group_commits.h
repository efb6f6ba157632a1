// Reads the offsets of a group, and sets those of one that has no members.
//
// Threads: the client's reactor. Bounds: Each function makes one attempt.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "broker/peers/cluster_client.h"

namespace penstock::peers {

struct GroupOffsets {
  struct Position {
    std::int64_t offset = 0;
    std::optional<std::string> metadata{};
    friend bool operator==(const Position&, const Position&) = default;
  };
  std::string group;
  bool is_share_group = false;  // Its offsets are start offsets.
  std::map<std::pair<std::string, std::int32_t>, Position>
      offsets{};  // The key is the topic and the partition.
};

aio::Task<base::Result<kafka::NodeId>> find_group_coordinator(const ClusterClient& cluster,
                                                              std::string group);

// Returns the committed offsets of a group that is not a share group.
aio::Task<base::Result<GroupOffsets>> fetch_group_offsets(const ClusterClient& cluster, std::string group);

// Returns the start offsets of a share group.
aio::Task<base::Result<GroupOffsets>> fetch_share_offsets(const ClusterClient& cluster,
                                                          kafka::NodeId coordinator, std::string group);

// The offsets get no leader epoch, because copied logs have other epochs than their source.
aio::Task<base::Result<>> commit_group_offsets(const ClusterClient& cluster, const GroupOffsets& group);

// Deletes the committed offsets of these partitions. Their values do not matter.
aio::Task<base::Result<>> delete_group_offsets(const ClusterClient& cluster, const GroupOffsets& group);

}  // namespace penstock::peers
