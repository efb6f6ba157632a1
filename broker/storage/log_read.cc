// Reading a Log by offset.
#include <fmt/format.h>

#include <algorithm>

#include "broker/storage/log_state.h"
#include "broker/storage/segment_read.h"

namespace penstock::storage {

namespace {

using base::Errc;

// Below this, memory is cheaper than sendfile even when the answer gets shorter for it.
constexpr std::int64_t kMemoryBytesEnough = 64 << 10;

std::optional<ReadResult> read_tail(LogState& s, const ReadRequest& request, Offset end) {
  if (request.skips_tail_cache) return std::nullopt;
  auto hit = s.tail.read(request.from, end, request.bytes_max, request.is_one_batch_required);
  if (!hit) return std::nullopt;
  s.tail.note_reader();
  const bool is_enough =
      !hit->has_more || request.is_memory_required ||
      static_cast<std::int64_t>(hit->records.size()) >= std::max(kMemoryBytesEnough, request.bytes_min);
  if (!is_enough) return std::nullopt;
  ReadResult result;
  result.start = hit->start;
  result.end = hit->end;
  if (!hit->records.bytes.empty()) result.records = std::move(hit->records);
  return result;
}

base::Result<std::optional<ReadResult>> read_sealed(const LogState& s, std::size_t i,
                                                    const ReadRequest& request, Offset end) {
  const SegmentPtr& segment = s.sealed[i];
  const OpenSegmentPtr open = segment->if_open();
  if (!open) return base::fail(Errc::kUnavailable, "the segment is not open");
  return read_segment({.file = open->file,
                       .offsets = open->offsets,
                       .facts = {.base = segment->base(),
                                 .size_bytes = segment->size_bytes(),
                                 .end = s.end_of(i),
                                 .epochs = &s.epochs.all()},
                       .trusted_from = segment->files()->trusted_from,
                       .stop = std::nullopt},
                      request, end, MayWait::kNo);
}

base::Result<std::optional<ReadResult>> read_active(LogState& s, const ReadRequest& request, Offset end) {
  ReadSource source{.file = s.active.file(),
                    .offsets = s.active.offsets(),
                    .facts = {.base = s.active.base(),
                              .size_bytes = s.active.size_bytes(),
                              .end = s.log_end,
                              .epochs = &s.epochs.all()},
                    .trusted_from = s.active.files().trusted_from,
                    .stop = std::nullopt};
  if (const auto cached = s.tail.locate(end); cached && cached->segment_base == source.facts.base)
    source.stop = cached->position;
  TRY_ASSIGN(auto result, read_segment(source, request, end, MayWait::kNo));
  // This reader may read from memory from now on.
  if (result && source.facts.size_bytes - result->start.position <= s.tail.bytes_max()) s.tail.note_reader();
  return result;
}

// ERRORS: kUnavailable: something is not in memory.
base::Result<ReadResult> read_files(LogState& s, const ReadRequest& request, Offset end) {
  if (request.from < s.active.base()) {
    for (std::size_t i = s.sealed.index_of(request.from); i < s.sealed.size() && s.sealed[i]->base() < end;
         ++i) {
      auto result = read_sealed(s, i, request, end);
      if (!result) return base::fail(classify_read_error(*s.sealed[i], result.error()));
      if (*result) return std::move(**result);
      TRY(check_gap_at_end(*s.sealed[i], request.from, !s.may_have_gaps()));
    }
  }
  if (s.active.base() < end) {
    TRY_ASSIGN(auto result, read_active(s, request, end));
    if (result) return std::move(*result);
  }
  ReadResult nothing;  // Compaction left no batch between `from` and `end`.
  nothing.start = {request.from, Offset{-1}, -1};
  return nothing;
}

base::Result<std::vector<AbortedTransaction>> known_aborted(const LogState& s, Offset from, Offset end) {
  std::vector<AbortedTransaction> found;
  if (from < s.active.base()) {
    for (std::size_t i = s.sealed.index_of(from); i < s.sealed.size(); ++i) {
      const auto entries = s.sealed[i]->known_aborted();
      if (!entries) return base::fail(Errc::kUnavailable, "not in memory");
      if (!collect_aborted(*entries, from, end, found)) return found;
    }
  }
  collect_aborted(s.active.aborted(), from, end, found);
  return found;
}

base::Result<ReadResult> read_in_range(LogState& s, const ReadRequest& request, Offset end) {
  ReadResult result;
  if (auto tail = read_tail(s, request, end)) {
    result = std::move(*tail);
  } else {
    TRY_ASSIGN(result, read_files(s, request, end));
  }
  if (request.is_committed && result.records.size() > 0) {
    TRY_ASSIGN(result.aborted, known_aborted(s, request.from, result.end));
  }
  return result;
}

}  // namespace

base::Result<std::optional<ReadResult>> Log::read_cached(const ReadRequest& request) {
  LogState& s = *state_;
  TRY(s.check_whole());
  if (request.from < s.local_start || request.from > s.log_end) {
    return base::fail(Errc::kOutOfRange,
                      fmt::format("offset {} is out of range for log {}, which has offsets [{}, {}]",
                                  request.from, s.options.directory, s.local_start, s.log_end));
  }
  const Offset end = std::min(request.end, s.log_end);
  if (request.from >= end) {
    ReadResult nothing;
    nothing.start = request.from == s.log_end ? log_end() : LogOffsetMetadata{request.from, Offset{-1}, -1};
    return nothing;
  }
  auto result = read_in_range(s, request, end);
  if (!result && result.error().code() == Errc::kUnavailable) return std::nullopt;
  if (!result) return base::fail(result.error());
  return std::move(*result);
}

base::Result<ReadResult> Log::read(const ReadRequest& request) {
  TRY_ASSIGN(auto cached, read_cached(request));
  if (cached) return std::move(*cached);
  return view().read(request);
}

}  // namespace penstock::storage
