// Protects a dynamic quorum from an initial voter that lost its disk and was formatted as an initial voter
// again. See docs/adr/0007-first-start.md.
//
// Each `directory` is that of the metadata log.
// Threads: any; calls block.
#pragma once

#include <string>

#include "base/disk.h"
#include "base/error.h"
#include "broker/raft/types.h"

namespace penstock::raft {

// Returns the voters of the bootstrap snapshot. There are none if the node was formatted to join a quorum, if
// the quorum is static, or if retention has deleted that snapshot. ERRORS: kCorrupt, kIo, kUnsupported.
base::Result<VoterSet> read_initial_voters(base::Disk& disk, const std::string& directory);

// Turns on the LostDiskGuard if the directory was formatted for one of several initial voters and its log has
// never been opened. Call it before every start of a node that is formatted automatically with a fixed
// directory ID. ERRORS: those of read_initial_voters(), kNoSpace.
base::Result<> guard_initial_voter(base::Disk& disk, const std::string& directory);

}  // namespace penstock::raft
