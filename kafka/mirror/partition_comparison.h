// Compares the records of a mirrored partition with those of its source.
//
// Records at the same offset must be equal. In a compacted partition, a record may be on one side only, but
// every key must have the same latest value, and no transaction may lack its marker.
//
// Threads: the reactor of the logs. Bounds: It holds two DigestCursors and one DisputedKeys.
// Errors: those of DigestCursor.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/keyed_hash.h"
#include "kafka/client/partition_reader.h"

namespace penstock::mirror {

struct ComparisonOptions {
  bool is_compacted = false;                  // Each side then removes records at its own pace.
  std::optional<std::int64_t> fork_offset{};  // A promoted partition has its own records from here on.
  std::int64_t count = INT64_MAX;             // Only so many offsets at the end are compared.
  base::Hash128 key_seed{};
  std::size_t keys_max = 500'000;  // More disputed keys than this take more passes over both logs.
};

struct Comparison {
  std::int64_t equal = 0;
  std::int64_t on_one_side = 0;             // The other side of a compacted partition lacks these records.
  std::int64_t not_copied = 0;              // These offsets follow the end of the copy.
  std::int64_t not_compared = 0;            // The source has these offsets, but the copy has deleted them.
  std::optional<std::string> difference{};  // The comparison ends at the first one.
};

aio::Task<base::Result<Comparison>> compare_partition(const kafka::BatchSource& source,
                                                      const kafka::BatchSource& copy,
                                                      ComparisonOptions options);

}  // namespace penstock::mirror
