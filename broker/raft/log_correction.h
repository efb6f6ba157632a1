// Corrects flipped bits in the files of a metadata log, before the log is opened.
//
// Threads: Calls block; they are made before the control reactor runs.
// ERRORS:  kIo, kLimitExceeded, kUnsupported.
#pragma once

#include <cstdint>
#include <string>

#include "base/disk.h"
#include "base/error.h"

namespace penstock::raft {

enum class CorrectionMode : std::uint8_t { kDryRun, kWrite };

// Returns whether a segment has a correctable batch.
base::Result<bool> correct_segments(base::Disk& disk, const std::string& directory, CorrectionMode mode);

// read_snapshot() tolerates a flipped bit, but other nodes fetch the file's bytes as they are.
base::Result<> correct_snapshot(base::Disk& disk, const std::string& path);

// Rewrites a JSON file that has a checksum and a flipped bit. A missing file is no error.
base::Result<> correct_json_file(base::Disk& disk, const std::string& path);

}  // namespace penstock::raft
