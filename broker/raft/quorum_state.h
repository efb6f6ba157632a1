// The quorum-state file: epoch, leader and vote, which a voter must never forget.
//
// Threads: any; calls block on fsync.
// On disk: one line of JSON, data_version 0 in a static quorum and 1 otherwise.
#pragma once

#include <optional>
#include <string>

#include "base/disk.h"
#include "broker/raft/types.h"

namespace penstock::raft {

// Prints data_version 0, which lists the voters, if there are `static_voters`.
std::string print_quorum_state(const ElectionState& state, const VoterSet& static_voters = {});
// ERRORS: kCorrupt, kUnsupported (data_version above 1).
base::Result<ElectionState> parse_quorum_state(std::string_view text);

// nullopt when there is no file yet.
base::Result<std::optional<ElectionState>> read_quorum_state(base::Disk& disk, const std::string& directory);
// Durable when it returns.
base::Result<> write_quorum_state(base::Disk& disk, const std::string& directory, const ElectionState& state,
                                  const VoterSet& static_voters = {});

}  // namespace penstock::raft
