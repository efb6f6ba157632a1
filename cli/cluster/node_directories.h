// A node's directories as its server.properties name them, and the identity that formatting wrote there.
//
// Threads: any; calls block.
#pragma once

#include <string>
#include <vector>

#include "base/config.h"
#include "base/error.h"

namespace penstock::cli {

// Those for records, in their order, and last metadata.log.dir if that is another one.
std::vector<std::string> directories_of(const base::Properties& server);
std::string metadata_directory_of(const base::Properties& server);

// Its meta.properties. ERRORS: kNotFound when it is not formatted, kIo, kInvalidArgument.
base::Result<base::Properties> read_identity(const std::string& directory);

}  // namespace penstock::cli
