// Supports keeping the directory of a deleted log for file.delete.delay.ms.
//
// Threads: Any thread that may block can call these functions.
#pragma once

#include <cstdint>
#include <string>

#include "base/disk.h"

namespace penstock::storage {

// Stores the delay in the log's directory, because the topic's config is gone after a restart. It does not
// sync.
base::Result<> write_removal_delay(base::Disk& disk, const std::string& directory, std::int64_t delay_ms);
// Returns 0 if the directory has no readable delay.
std::int64_t read_removal_delay(base::Disk& disk, const std::string& directory);

// Returns how full the volume that has the file is, rounded up, or 0 if that is unknown.
int volume_used_percent(base::Disk& disk, const std::string& file);

}  // namespace penstock::storage
