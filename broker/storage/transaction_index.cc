#include "broker/storage/transaction_index.h"

#include <algorithm>

namespace penstock::storage {

namespace {
constexpr std::int16_t kAbortedVersion = 0;
}  // namespace

base::Bytes encode_aborted(const AbortedList& entries) {
  base::ByteWriter out;
  for (const AbortedEntry& entry : entries) {
    out.write_int16(kAbortedVersion);
    out.write_int64(entry.producer_id.value());
    out.write_int64(entry.first_offset.value());
    out.write_int64(entry.last_offset.value());
    out.write_int64(entry.last_stable_offset.value());
  }
  return out.take();
}

AbortedList decode_aborted(base::ByteSpan file, Offset base, bool* is_intact) {
  base::ByteReader in(file);
  AbortedList entries;
  while (in.remaining() >= kAbortedEntryBytes) {
    const std::int16_t version = in.read_int16();
    const AbortedEntry entry{kafka::ProducerId(in.read_int64()), Offset(in.read_int64()),
                             Offset(in.read_int64()), Offset(in.read_int64())};
    if (version != kAbortedVersion || entry.last_offset < std::max(entry.first_offset, base)) break;
    if (!entries.empty() && entry.last_offset <= entries.back().last_offset) break;
    entries.push_back(entry);
  }
  *is_intact = entries.size() * kAbortedEntryBytes == file.size();
  return entries;
}

bool collect_aborted(const AbortedList& entries, Offset from, Offset end,
                     std::vector<AbortedTransaction>& into) {
  const AbortedEntry* entry = std::ranges::lower_bound(entries, from, {}, &AbortedEntry::last_offset);
  for (; entry != entries.end(); ++entry) {
    if (entry->first_offset < end) into.push_back({entry->producer_id, entry->first_offset});
    // What was stable at this marker lies before every later marker's transaction.
    if (entry->last_stable_offset >= end) return false;
  }
  return true;
}

}  // namespace penstock::storage
