// Bounds the history of offset commits, and finds the position that a group had at a time.
//
// Threads: It has pure functions.
#pragma once

#include <cstdint>
#include <span>

#include "broker/backup/transaction_cut.h"
#include "kafka/backup/history.h"

namespace penstock::backup {

// Returns the memory that the commit takes.
std::int64_t memory_of(const OffsetCommit& commit);

// Drops every second commit from the older half of the longest series, until all take at most `bytes_max` or
// none can be shortened. Recent positions therefore stay exact, and older ones get sparser. Returns the
// memory that the commits then take.
std::int64_t thin_commits(std::span<CommitSeries* const> all, std::int64_t bytes_max);

struct PastPosition {
  const OffsetCommit* commit = nullptr;  // It is null if the series has no commit that is early enough.
  bool is_exact = false;                 // Otherwise the group may have had a later position.
};
PastPosition position_at(const CommitSeries& series, const TransactionCut& cut);

}  // namespace penstock::backup
