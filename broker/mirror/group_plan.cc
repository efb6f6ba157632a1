#include "broker/mirror/group_plan.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/crc32c.h"

namespace penstock::mirror {

namespace {

constexpr std::size_t kCommitHashesMax = 6;

// The state of the mirrors stores this value.
std::uint32_t commit_hash(const OffsetsByPartition& offsets) {
  base::ByteWriter bytes;
  for (const auto& [partition, offset] : offsets) {
    bytes.write_int32(partition);
    bytes.write_int64(offset);
  }
  return base::crc32c(bytes.span());
}

}  // namespace

bool is_consumers_commit(const OffsetsByPartition& here, const OffsetsByPartition& source,
                         const CommitHashes& hashes) {
  if (here.empty() || here == source) return false;
  if (!hashes.empty()) return std::ranges::find(hashes, commit_hash(here)) == hashes.end();
  return std::ranges::any_of(here, [&](const auto& own) {
    const auto theirs = source.find(own.first);
    return theirs == source.end() || own.second > theirs->second;
  });
}

bool remember_commit(const OffsetsByPartition& offsets, CommitHashes& hashes) {
  const std::uint32_t hash = commit_hash(offsets);
  const bool is_new = std::erase(hashes, hash) == 0;
  hashes.push_back(hash);
  if (hashes.size() > kCommitHashesMax) hashes.erase(hashes.begin());
  return is_new;
}

}  // namespace penstock::mirror
