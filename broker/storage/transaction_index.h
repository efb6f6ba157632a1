// The aborted transactions of one segment, in the order of their markers.
//
// On disk:  .txnindex, docs/internals/formats/indexes.md.
// Threads:  a value.
#pragma once

#include <vector>

#include "base/bytes.h"
#include "broker/storage/growing_array.h"
#include "broker/storage/log_types.h"

namespace penstock::storage {

struct AbortedEntry {
  kafka::ProducerId producer_id{-1};
  Offset first_offset{-1};
  Offset last_offset{-1};  // Of the marker.
  Offset last_stable_offset{-1};
  friend bool operator==(const AbortedEntry&, const AbortedEntry&) = default;
};

inline constexpr std::size_t kAbortedEntryBytes = 34;

// Ascending by last_offset. A copy is cheap.
using AbortedList = GrowingArray<AbortedEntry>;

base::Bytes encode_aborted(const AbortedList& entries);
// Of the segment at `base`. Stops at the first entry that is cut off, of another version, or not after the
// one before or the base; then the file is not intact.
AbortedList decode_aborted(base::ByteSpan file, Offset base, bool* is_intact);

// Adds those that overlap [from, end). False when no marker behind these can be of one that does.
bool collect_aborted(const AbortedList& entries, Offset from, Offset end,
                     std::vector<AbortedTransaction>& into);

}  // namespace penstock::storage
