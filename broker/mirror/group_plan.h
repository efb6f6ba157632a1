// Decides how the offsets of one group in one topic follow the source's.
//
// A consumer that assigns its partitions commits offsets without being a member. The mirror recognizes it by
// offsets that it has not committed itself, and so remembers a hash of each of its last commits.
//
// Threads: It has pure functions.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

namespace penstock::mirror {

using OffsetsByPartition = std::map<std::int32_t, std::int64_t>;
using CommitHashes = std::vector<std::uint32_t>;

// Returns whether a consumer in this cluster has committed `here`. Without hashes, as for a new mirror or
// after an upgrade, that holds if any offset is ahead of the source's.
bool is_consumers_commit(const OffsetsByPartition& here, const OffsetsByPartition& source,
                         const CommitHashes& hashes);

// Adds the hash of these offsets, and returns whether it is new. It keeps the last six, because a commit that
// has timed out may still take effect.
bool remember_commit(const OffsetsByPartition& offsets, CommitHashes& hashes);

}  // namespace penstock::mirror
