#include "broker/remote/segment_indexes.h"

#include <algorithm>

#include <fmt/format.h>

#include "broker/remote/object_names.h"
#include "broker/storage/producer_state.h"

namespace penstock::remote {

namespace {

base::Result<base::ByteSpan> index_bytes(base::ByteSpan object, const IndexRange& range) {
  base::ByteReader reader(object);
  reader.skip(static_cast<std::size_t>(range.position));
  const base::ByteSpan bytes = reader.read_span(static_cast<std::size_t>(range.size_bytes));
  if (reader.failed()) return base::fail(base::Errc::kCorrupt, "it is shorter than its manifest says");
  return bytes;
}

std::optional<Offset> find_resolved_until(base::ByteSpan snapshot, Offset end) {
  auto producers = storage::ProducerState::of_open_transactions();
  if (!producers.load_snapshot(snapshot, end)) return std::nullopt;
  return producers.first_unstable_offset().value_or(end);
}

base::Result<SegmentIndexes> parse_indexes(const SegmentMetadata& segment, const IndexLayout& layout,
                                           base::ByteSpan object) {
  TRY_ASSIGN(const base::ByteSpan offsets, index_bytes(object, layout.offsets));
  TRY_ASSIGN(const base::ByteSpan times, index_bytes(object, layout.times));
  TRY_ASSIGN(const base::ByteSpan snapshot, index_bytes(object, layout.producer_snapshot));
  TRY_ASSIGN(const base::ByteSpan aborted, index_bytes(object, layout.transactions.value_or(IndexRange{})));
  bool is_intact = false;
  SegmentIndexes indexes{.offsets = storage::OffsetIndex::decode(segment.start, offsets, segment.size_bytes),
                         .times = storage::TimeIndex::decode(segment.start, times),
                         .aborted = storage::decode_aborted(aborted, segment.start, &is_intact),
                         .resolved_until = find_resolved_until(snapshot, segment.end)};
  if (!is_intact) return base::fail(base::Errc::kCorrupt, "its transaction index is corrupt");
  return indexes;
}

base::Result<storage::TieredStart> parse_start(const SegmentMetadata& segment, const IndexLayout& layout,
                                               base::ByteSpan object) {
  TRY_ASSIGN(const base::ByteSpan snapshot, index_bytes(object, layout.producer_snapshot));
  TRY_ASSIGN(const base::ByteSpan checkpoint, index_bytes(object, layout.leader_epochs));
  TRY_ASSIGN(auto epochs, storage::LeaderEpochCache::decode(base::as_text(checkpoint)));
  if (epochs.epoch_at(segment.end - 1) != segment.epochs.back().epoch)
    return base::fail(base::Errc::kCorrupt, "its leader epochs do not end with the segment's last epoch");
  return storage::TieredStart{.local_start = segment.end,
                              .epochs = std::move(epochs),
                              .producer_snapshot = {snapshot.begin(), snapshot.end()}};
}

}  // namespace

base::Result<IndexesObject> pack_indexes(const IndexFiles& files) {
  IndexesObject object;
  const auto add = [&object](const base::Bytes& file) {
    const IndexRange range{static_cast<std::int32_t>(object.bytes.size()),
                           static_cast<std::int32_t>(file.size())};
    object.bytes.insert(object.bytes.end(), file.begin(), file.end());
    return range;
  };
  object.layout.offsets = add(files.offsets);
  object.layout.times = add(files.times);
  object.layout.producer_snapshot = add(files.producer_snapshot);
  object.layout.leader_epochs = add(files.leader_epochs);
  if (!files.transactions.empty()) object.layout.transactions = add(files.transactions);
  if (object.bytes.size() > INT32_MAX) {
    return base::fail(base::Errc::kLimitExceeded,
                      fmt::format("the indexes of the segment have {} bytes", object.bytes.size()));
  }
  return object;
}

std::int64_t SegmentIndexes::position_of_time(std::int64_t timestamp_ms, Offset from) const {
  return offsets.lookup(std::max(times.lookup(timestamp_ms), from));
}

base::Result<SegmentIndexes> decode_indexes(const SegmentMetadata& segment, const IndexLayout& layout,
                                            base::ByteSpan object) {
  auto indexes = parse_indexes(segment, layout, object);
  if (indexes) return indexes;
  return base::fail(indexes.error().context("Failed to read " + object_name(segment, ObjectKind::kIndexes)));
}

base::Result<storage::TieredStart> decode_start(const SegmentMetadata& segment, const IndexLayout& layout,
                                                base::ByteSpan object) {
  auto start = parse_start(segment, layout, object);
  if (start) return start;
  return base::fail(start.error().context("Failed to read " + object_name(segment, ObjectKind::kIndexes)));
}

}  // namespace penstock::remote
