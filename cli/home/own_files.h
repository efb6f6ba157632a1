// Lists what Penstock has written in a local home. The home may be a project directory in which the user also
// has logs/ or volumes/, so a path counts only if its name is fixed or the runtime's state records it.
//
// Paths are relative to the home, and need not exist. A record that cannot be read proves nothing.
// Threads: any; calls block.
#pragma once

#include <string>
#include <vector>

#include "base/error.h"
#include "cli/home/home.h"

namespace penstock::cli {

// This file is written before those in client/, because users give their own files the same names.
inline constexpr const char* kClientFilesMarker = "state/has-client-files";

// Returns the logs of the programs, and of every pod that has ever run.
std::vector<std::string> own_logs(const LocalHome& home);

// These delete Penstock's files, and the directories that become empty. They do not follow symbolic links.
base::Result<> remove_run_files(const LocalHome& home);
// The state goes last, so that an interrupted call can be repeated.
base::Result<> remove_own_files(const LocalHome& home);

}  // namespace penstock::cli
