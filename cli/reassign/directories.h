// Moves of replicas between the directories of one broker, in the words of kafka-reassign-partitions.
//
// Source: KIP-113.
// Threads: one; calls block.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "base/error.h"
#include "cli/reassign/requests.h"

namespace penstock::reassign {

// Says on stdout which have begun. ERRORS: kTimedOut naming the others; those of requests.h.
base::Result<> move_directories(BlockingAdmin& admin, Directories left, std::int64_t timeout_ms);

struct DirectoryStates {
  std::vector<std::string> lines;  // One for each replica.
  Directories moving_from;
  bool is_one_missing = false;
};

// How far the replicas are on their way to these; those of brokers that are not `live` are missing.
// ERRORS: those of requests.h.
base::Result<DirectoryStates> read_directory_states(BlockingAdmin& admin, const Directories& directories,
                                                    const std::set<std::int32_t>& live);

}  // namespace penstock::reassign
