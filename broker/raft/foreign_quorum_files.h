// The files in which a sole voter records that it has met another quorum with its cluster ID, and the
// messages that explain this. See docs/adr/0007-first-start.md.
//
// Each `directory` is that of the metadata log.
// Threads: any; calls block.
#pragma once

#include <string>

#include "base/disk.h"
#include "base/error.h"
#include "broker/raft/foreign_quorum_guard.h"

namespace penstock::raft {

// Returns the recorded replicas, including the node that the duplicate-quorum marker names. Invalid lines are
// skipped. ERRORS: kIo.
base::Result<ForeignReplicas> read_foreign_replicas(base::Disk& disk, const std::string& directory);
// ERRORS: kIo, kNoSpace.
base::Result<> write_foreign_replicas(base::Disk& disk, const std::string& directory,
                                      const ForeignReplicas& replicas);

// Durably records that this node stops because of a request from node `peer`. ERRORS: kIo, kNoSpace.
base::Result<> mark_duplicate_quorum(base::Disk& disk, const std::string& directory, NodeId peer);
bool is_marked_duplicate(base::Disk& disk, const std::string& directory);
// Removes the marker, and keeps the node that it names among the foreign replicas. ERRORS: kIo, kNoSpace.
base::Result<> unmark_duplicate_quorum(base::Disk& disk, const std::string& directory);

// Returns the error with which a marked node stops. It names both causes and their remedies.
base::Error duplicate_quorum_error(const std::string& directory);
// Returns the warning of a node that rejects a request from `sender` and keeps serving.
std::string foreign_request_warning(const ReplicaKey& sender);

}  // namespace penstock::raft
