// The actions of `kafka-share-groups` that differ from those for consumer groups.
//
// Threads: the client's reactor. Errors: those of the client, and the broker's in its own words.
#pragma once

#include <string>

#include "cli/groups/group_admin.h"

namespace penstock::cli {

// These two write to stdout. The second returns the exit status.
aio::Task<base::Result<>> describe_share_groups(kafka::AdminClient& admin, GroupRequest request);
aio::Task<base::Result<int>> delete_share_offsets(kafka::AdminClient& admin, GroupRequest request);

// Sets the start offsets of an empty share group, and creates the group if it does not exist.
aio::Task<base::Result<>> alter_share_offsets(kafka::AdminClient& admin, std::string group, Offsets offsets);

}  // namespace penstock::cli
