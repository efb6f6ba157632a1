// Reads the start offsets of share groups, and restores the offsets of any group.
//
// Threads: one reactor. The arguments outlive the calls.
#pragma once

#include <vector>

#include "broker/backup/cluster_state.h"
#include "kafka/backup/contents.h"

namespace penstock::backup {

// Call it before the cut, so that no start offset is ahead of the data.
aio::Task<base::Result<std::vector<GroupEntry>>> read_share_groups(ClusterClient& cluster);

// Returns the offsets that a group with this ID and type has in this cluster.
aio::Task<base::Result<GroupEntry>> read_group(ClusterClient& cluster, const GroupEntry& like);

aio::Task<base::Result<bool>> has_members(ClusterClient& cluster, std::string group);

aio::Task<base::Result<>> restore_group(ClusterClient& cluster, const GroupEntry& group);

}  // namespace penstock::backup
