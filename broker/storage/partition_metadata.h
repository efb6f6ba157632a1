// The file partition.metadata, which has the ID of the topic that a log belongs to.
//
// Threads: any; calls that take a disk block.
// On disk: docs/internals/formats/checkpoints.md.
#pragma once

#include <string>
#include <string_view>

#include "base/disk.h"
#include "base/error.h"
#include "base/uuid.h"

namespace penstock::storage {

inline constexpr std::string_view kPartitionMetadataFile = "partition.metadata";

std::string format_partition_metadata(const base::Uuid& topic_id);
// ERRORS: kCorrupt, or those of Uuid::parse().
base::Result<base::Uuid> parse_partition_metadata(std::string_view text);

// Rewrites the file of the log in `directory` if one flipped bit is all that keeps it from naming `topic_id`,
// and returns whether it did. Topic IDs are random, so no other topic's ID is that close. ERRORS: kIo,
// kNoSpace.
base::Result<bool> correct_partition_metadata(base::Disk& disk, const std::string& directory,
                                              const base::Uuid& topic_id);

}  // namespace penstock::storage
