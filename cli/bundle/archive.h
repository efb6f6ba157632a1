// A .tar.gz of some texts.
//
// Source: POSIX ustar. Threads: blocks for the disk.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "base/error.h"

namespace penstock::cli {

// By path.
using ArchiveFiles = std::map<std::string, std::string>;

// Only its owner may read it. ERRORS: kAlreadyExists; kInvalidArgument for a path that tar cannot hold; those
// of writing, after which there is no file.
base::Result<> write_archive(const std::string& path, const ArchiveFiles& files, std::int64_t wall_ms);

}  // namespace penstock::cli
