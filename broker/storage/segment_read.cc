#include "broker/storage/segment_read.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/storage/checked_scanner.h"
#include "broker/storage/page_cache.h"

namespace penstock::storage {

namespace {

using base::Errc;

// Mapping a shorter range would cost more than sending it, so only its ends are checked.
constexpr std::int64_t kMappedBytesMin = 128 << 10;
// A reactor verifies this much of a file range itself. It leaves more to the blocking pool.
constexpr std::int64_t kVerifiedOnReactorBytesMax = 64 << 10;

struct FileRange {
  LogOffsetMetadata start;
  std::int64_t length = 0;
  Offset end{0};  // No batch of the range reaches this offset.
};

// The kernel can reclaim any page between the ends, and sendfile() would wait for it on a reactor.
bool is_cached(base::File& file, std::int64_t position, std::int64_t length) {
  std::uint8_t byte = 0;
  return file.read_cached(position, {&byte, 1}) &&
         file.read_cached(position + length - 1, {&byte, 1}).value_or(0) == 1 &&
         (length < kMappedBytesMin || !has_unread_pages(file.descriptor(), position, length));
}

// Cuts what was read to whole batches.
base::Bytes whole_batches(base::Bytes content) {
  kafka::BatchCursor cursor(content);
  for (auto batch = cursor.next(); batch && *batch; batch = cursor.next()) continue;
  content.resize(cursor.position());
  return content;
}

base::Result<kafka::RecordsRef> read_range(const std::shared_ptr<base::File>& file, const FileRange& range,
                                           bool is_memory_required, MayWait may_wait) {
  const std::int64_t position = range.start.position;
  if (file->descriptor() >= 0 && !is_memory_required) {
    // A caller that may wait has just read the whole range to verify it.
    if (may_wait == MayWait::kNo && !is_cached(*file, position, range.length))
      return base::fail(Errc::kUnavailable, "not in memory");
    return kafka::RecordsRef::file(file->descriptor(), position, range.length, file);
  }
  base::Bytes content(static_cast<std::size_t>(range.length));
  TRY_ASSIGN(const std::size_t got, may_wait == MayWait::kYes ? file->read_at(position, content)
                                                              : file->read_cached(position, content));
  if (got != content.size()) {
    return base::fail(Errc::kConflict, fmt::format("{} was truncated at position {} during a read",
                                                   file->path(), position + static_cast<std::int64_t>(got)));
  }
  return kafka::RecordsRef::shared(is_memory_required ? whole_batches(std::move(content))
                                                      : std::move(content));
}

// Where in the segment the answer lies; nullopt when it has nothing at or after request.from.
base::Result<std::optional<FileRange>> locate_trusted(const ReadSource& source, const ReadRequest& request,
                                                      Offset end) {
  TRY_ASSIGN(const auto first,
             find_batch(*source.file, source.offsets, source.facts.size_bytes, request.from, MayWait::kNo));
  if (!first) return std::nullopt;
  std::int64_t stop = source.facts.size_bytes;
  if (end < *source.facts.end) {
    if (source.stop) {
      stop = *source.stop;
    } else {
      TRY_ASSIGN(const auto beyond,
                 find_batch(*source.file, source.offsets, source.facts.size_bytes, end, MayWait::kNo));
      if (beyond) stop = beyond->position;
    }
  }
  FileRange range{.start = {request.from, source.facts.base, first->position}};
  const std::int64_t available = std::max<std::int64_t>(stop - first->position, 0);
  range.length = std::min(available, request.bytes_max);
  if (range.length < first->size_bytes)
    range.length = request.is_one_batch_required ? std::min(first->size_bytes, available) : 0;
  range.end = source.offsets.bound_of(first->position + range.length).value_or(*source.facts.end);
  return range;
}

// Returns the first batch that reaches `from`. ERRORS: kCorrupt if that batch is corrupt, or if `from` may
// lie in a corrupt batch before it.
base::Result<std::optional<CheckedBatch>> find_intact(const base::File& file, CheckedScanner& scanner,
                                                      Offset from) {
  std::optional<CheckedBatch> in_doubt;
  while (true) {
    TRY_ASSIGN(auto batch, scanner.next());
    if (batch && batch->next_offset <= from) {
      if (batch->is_guess || batch->state == CheckedBatch::State::kUnreadable) in_doubt = std::move(batch);
      continue;
    }
    if (batch && batch->state != CheckedBatch::State::kIntact)
      return base::fail(corruption_error(file, *batch));
    if (in_doubt && (!batch || batch->view().base_offset() > from))
      return base::fail(corruption_error(file, *in_doubt));
    return batch;
  }
}

// This is like locate_trusted(), but the range consists of whole, verified batches.
base::Result<std::optional<FileRange>> locate_verified(const ReadSource& source, const ReadRequest& request,
                                                       Offset end, MayWait may_wait) {
  const auto window_bytes =
      std::clamp<std::int64_t>(request.bytes_max, BatchScanner::kLookupBytes, BatchScanner::kScanBytes);
  CheckedScanner scanner(*source.file, source.facts, static_cast<std::size_t>(window_bytes), may_wait);
  TRY(scanner.seek(source.offsets, request.from));
  TRY_ASSIGN(auto batch, find_intact(*source.file, scanner, request.from));
  if (!batch) return std::nullopt;
  FileRange range{.start = {request.from, source.facts.base, batch->position}, .end = request.from};
  if (batch->size_bytes > request.bytes_max && !request.is_one_batch_required) return range;
  while (batch && batch->state == CheckedBatch::State::kIntact && batch->next_offset <= end) {
    range.length += batch->size_bytes;
    range.end = batch->next_offset;
    TRY_ASSIGN(const auto header, scanner.peek());
    if (!header || range.end == end) break;
    const auto size = static_cast<std::int64_t>(*kafka::claimed_batch_bytes(*header));
    if (range.length + size > request.bytes_max) break;
    TRY_ASSIGN(batch, scanner.next());
  }
  return range;
}

base::Result<std::optional<ReadResult>> read_located(const ReadSource& source, const ReadRequest& request,
                                                     Offset end,
                                                     const base::Result<std::optional<FileRange>>& located,
                                                     MayWait may_wait) {
  TRY_ASSIGN(const auto range, located);
  if (!range) return std::nullopt;
  ReadResult result;
  result.start = range->start;
  result.end = std::min(end, range->end);
  if (range->length > 0) {
    TRY_ASSIGN(result.records, read_range(source.file, *range, request.is_memory_required, may_wait));
  }
  return result;
}

}  // namespace

base::Result<std::optional<Place>> find_batch(base::File& file, const OffsetIndex& offsets,
                                              std::int64_t size_bytes, Offset offset, MayWait may_wait) {
  BatchScanner scanner(file, offsets.lookup(offset), size_bytes, BatchScanner::kLookupBytes, may_wait);
  while (true) {
    TRY_ASSIGN(const auto batch, scanner.next());
    if (!batch) return std::nullopt;
    if (batch->last_offset() >= offset) {
      return Place{scanner.position(), batch->base_offset(), batch->last_offset(),
                   static_cast<std::int64_t>(batch->size_bytes())};
    }
  }
}

base::Result<std::optional<ReadResult>> read_segment(const ReadSource& source, const ReadRequest& request,
                                                     Offset end, MayWait may_wait) {
  const std::int64_t from = source.offsets.lookup(request.from);
  if (from >= source.trusted_from.load(std::memory_order_relaxed)) {
    auto result = read_located(source, request, end, locate_trusted(source, request, end), MayWait::kNo);
    if (result || result.error().code() != Errc::kUnavailable) return result;
    // The kernel reads ahead, so later ranges will come from the disk too although they look cached.
    source.trusted_from = source.facts.size_bytes;
  }
  const bool is_file_range = source.file->descriptor() >= 0 && !request.is_memory_required;
  if (may_wait == MayWait::kNo && is_file_range &&
      std::min(request.bytes_max, source.facts.size_bytes - from) > kVerifiedOnReactorBytesMax) {
    return base::fail(Errc::kUnavailable, "not verified");
  }
  return read_located(source, request, end, locate_verified(source, request, end, may_wait), may_wait);
}

}  // namespace penstock::storage
