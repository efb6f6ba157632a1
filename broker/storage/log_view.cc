#include "broker/storage/log_view.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/storage/checked_scanner.h"
#include "kafka/compression.h"
#include "kafka/decompression_memory.h"
#include "kafka/record.h"

namespace penstock::storage {

namespace {

constexpr std::size_t kDecompressedBytesMax = 256 << 20;

// The first record of the batch that `is_match` accepts. ERRORS: kCorrupt.
template <typename Match>
base::Result<std::optional<TimestampOffset>> first_record(const kafka::RecordBatchView& batch,
                                                          Match is_match) {
  if (batch.compression_id() > 4)
    return base::fail(base::Errc::kCorrupt,
                      fmt::format("batch at offset {}: unknown compression type", batch.base_offset()));
  kafka::Decompressor decompressor;
  const kafka::DecompressionScope scope(decompressor);
  TRY_ASSIGN(const base::ByteSpan records, batch.records(decompressor, kDecompressedBytesMax));
  kafka::RecordCursor cursor(batch, records);
  kafka::Record record;
  while (cursor.next(record)) {
    if (is_match(record)) return TimestampOffset{record.timestamp, record.offset, batch.leader_epoch()};
  }
  if (cursor.failed()) {
    return base::fail(base::Errc::kCorrupt,
                      fmt::format("batch at offset {}: {}", batch.base_offset(), cursor.failure()));
  }
  return std::nullopt;
}

// From the batch that holds `from` on: the first record that `is_match` accepts, in the first batch that
// `is_candidate` accepts and that has one.
template <typename Candidate, typename Match>
base::Result<std::optional<TimestampOffset>> search(const LogView& view, std::size_t i, Offset from,
                                                    Candidate is_candidate, Match is_match) {
  TRY_ASSIGN(const OpenSegmentPtr open, view.segment(i)->open());
  CheckedScanner scanner(*open->file, view.facts_of(i), BatchScanner::kScanBytes);
  TRY(scanner.seek(open->offsets, from));
  while (true) {
    TRY_ASSIGN(const auto checked, scanner.next());
    if (!checked) return std::nullopt;
    if (checked->next_offset != kafka::kNoOffset && checked->next_offset <= from) continue;
    if (checked->state != CheckedBatch::State::kUnreadable && !is_candidate(checked->view())) continue;
    if (checked->state != CheckedBatch::State::kIntact)
      return base::fail(corruption_error(*open->file, *checked));
    TRY_ASSIGN(const auto batch, scanner.whole(*checked));
    TRY_ASSIGN(const auto found, first_record(batch, is_match));
    if (found) return found;
  }
}

// A flipped bit can make one entry of a time index point too far, but not the entry before it as well.
Offset safe_lookup(TimeIndex times, std::int64_t timestamp) {
  times.truncate_to(times.lookup(timestamp));
  return times.lookup(timestamp);
}

}  // namespace

base::Result<std::optional<TimestampOffset>> find_timestamp_in_batch(const kafka::RecordBatchView& batch,
                                                                     std::int64_t timestamp, Offset from) {
  return first_record(batch, [&](const kafka::Record& record) {
    return record.timestamp >= timestamp && record.offset >= from;
  });
}

base::Result<> check_gap_at_end(const Segment& segment, Offset offset, bool is_gapless) {
  if (!is_gapless && !segment.is_incomplete()) return {};
  return base::fail(base::Errc::kCorrupt,
                    fmt::format("segment {} is missing its batches starting at offset {}", segment.path(),
                                std::max(offset, segment.base())));
}

base::Error classify_read_error(const Segment& segment, const base::Error& error) {
  if (error.code() != base::Errc::kConflict || segment.files()->is_gone) return error;
  return {base::Errc::kCorrupt, fmt::format("{} is shorter than its expected size of {} bytes",
                                            segment.path(), segment.size_bytes())};
}

SegmentFacts LogView::facts_of(std::size_t i) const {
  return {.base = segment(i)->base(),
          .size_bytes = segment(i)->size_bytes(),
          .end = end_of(i),
          .epochs = epochs.get()};
}

std::size_t LogView::index_of(Offset offset) const {
  if (active->base() <= offset) return sealed_segments.size();
  return sealed_segments.index_of(offset);
}

base::Result<std::optional<TimestampOffset>> LogView::offset_for_timestamp(std::int64_t timestamp) const {
  for (std::size_t i = 0; i < size(); ++i) {
    const Segment& at = *segment(i);
    if (at.size_bytes() == 0) continue;
    TRY_ASSIGN(const LargestTimestamp largest, at.largest_timestamp_for_lookup());
    if (largest.timestamp < timestamp) continue;
    // The first match may have been among the lost batches.
    if (i > 0 && at.base() > local_start && segment(i - 1)->is_incomplete())
      return base::fail(base::Errc::kCorrupt, segment(i - 1)->path() + " is incomplete");
    TRY_ASSIGN(const TimeIndex times, at.times());
    TRY_ASSIGN(const auto found,
               search(
                   *this, i, std::max(safe_lookup(times, timestamp), local_start),
                   [&](const kafka::RecordBatchView& batch) { return batch.max_timestamp() >= timestamp; },
                   [&](const kafka::Record& record) {
                     return record.timestamp >= timestamp && record.offset >= local_start;
                   }));
    if (found) return found;
  }
  return std::nullopt;
}

base::Result<std::optional<TimestampOffset>> LogView::offset_of_max_timestamp() const {
  std::optional<std::size_t> latest;
  LargestTimestamp largest;
  for (std::size_t i = 0; i < size(); ++i) {
    const Segment& at = *segment(i);
    if (at.size_bytes() == 0) continue;
    TRY_ASSIGN(const LargestTimestamp its, at.largest_timestamp_for_lookup());
    if (its.timestamp <= largest.timestamp) continue;
    latest = i;
    largest = its;
  }
  if (!latest) return std::nullopt;
  return search(
      *this, *latest, std::max(largest.offset, segment(*latest)->base()),
      [&](const kafka::RecordBatchView& batch) { return batch.max_timestamp() == largest.timestamp; },
      [&](const kafka::Record& record) { return record.timestamp == largest.timestamp; });
}

base::Result<ReadResult> LogView::read(const ReadRequest& request) const {
  if (request.from < local_start || request.from > log_end) {
    return base::fail(base::Errc::kOutOfRange,
                      fmt::format("offset {} is out of range [{}, {}]", request.from, local_start, log_end));
  }
  const Offset stop = std::min(request.end, log_end);
  for (std::size_t i = index_of(request.from); i < size() && segment(i)->base() < stop; ++i) {
    TRY_ASSIGN(const OpenSegmentPtr open, segment(i)->open());
    const ReadSource source{.file = open->file,
                            .offsets = open->offsets,
                            .facts = facts_of(i),
                            .trusted_from = segment(i)->files()->trusted_from,
                            .stop = std::nullopt};
    auto read = read_segment(source, request, stop, MayWait::kYes);
    if (!read && segment(i) != active) return base::fail(classify_read_error(*segment(i), read.error()));
    TRY_ASSIGN(auto result, std::move(read));
    if (!result) {
      if (segment(i) != active) TRY(check_gap_at_end(*segment(i), request.from, is_gapless));
      continue;
    }
    if (request.is_committed && result->records.size() > 0) {
      TRY_ASSIGN(result->aborted, aborted_transactions(request.from, result->end));
    }
    return std::move(*result);
  }
  ReadResult nothing;
  nothing.start = {request.from, Offset{-1}, -1};
  return nothing;
}

base::Result<std::vector<AbortedTransaction>> LogView::aborted_transactions(Offset from, Offset end) const {
  std::vector<AbortedTransaction> found;
  for (std::size_t i = index_of(from); i < size(); ++i) {
    TRY_ASSIGN(const AbortedList entries, segment(i)->aborted());
    if (!collect_aborted(entries, from, end, found)) break;
  }
  return found;
}

}  // namespace penstock::storage
