#include "broker/storage/segment_read.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/storage/page_cache.h"

namespace penstock::storage {

namespace {

using base::Errc;

// Mapping a shorter range would cost more than sending it, so only its ends are checked.
constexpr std::int64_t kMappedBytesMin = 128 << 10;
constexpr std::size_t kWarmUpBytes = 256 << 10;

struct FileRange {
  LogOffsetMetadata start;
  std::int64_t length = 0;
};

// The kernel can reclaim any page between the ends, and sendfile() would wait for it on a reactor.
bool is_cached(base::File& file, std::int64_t position, std::int64_t length) {
  std::uint8_t byte = 0;
  return file.read_cached(position, {&byte, 1}) &&
         file.read_cached(position + length - 1, {&byte, 1}).value_or(0) == 1 &&
         (length < kMappedBytesMin || !has_unread_pages(file.descriptor(), position, length));
}

base::Result<> warm_up(base::File& file, std::int64_t position, std::int64_t length) {
  base::Bytes window(kWarmUpBytes);
  for (std::int64_t done = 0; done < length;) {
    TRY_ASSIGN(const std::size_t got, file.read_at(position + done, window));
    if (got == 0) {
      return base::fail(Errc::kConflict, fmt::format("{} was truncated at position {} during a read",
                                                     file.path(), position + done));
    }
    done += static_cast<std::int64_t>(got);
  }
  return {};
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
    if (!is_cached(*file, position, range.length)) {
      if (may_wait == MayWait::kNo) return base::fail(Errc::kUnavailable, "not in memory");
      TRY(warm_up(*file, position, range.length));
    }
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
base::Result<std::optional<FileRange>> locate(const ReadSource& source, const ReadRequest& request,
                                              Offset end, MayWait may_wait) {
  TRY_ASSIGN(const auto first,
             find_batch(*source.file, source.offsets, source.size_bytes, request.from, may_wait));
  if (!first) return std::nullopt;
  std::int64_t stop = source.size_bytes;
  if (end < source.end) {
    if (source.stop) {
      stop = *source.stop;
    } else {
      TRY_ASSIGN(const auto beyond,
                 find_batch(*source.file, source.offsets, source.size_bytes, end, may_wait));
      if (beyond) stop = beyond->position;
    }
  }
  FileRange range{.start = {request.from, source.base, first->position}};
  const std::int64_t available = std::max<std::int64_t>(stop - first->position, 0);
  range.length = std::min(available, request.bytes_max);
  if (range.length < first->size_bytes)
    range.length = request.is_one_batch_required ? std::min(first->size_bytes, available) : 0;
  return range;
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
  TRY_ASSIGN(const auto range, locate(source, request, end, may_wait));
  if (!range) return std::nullopt;
  ReadResult result;
  result.start = range->start;
  const auto bound = source.offsets.bound_of(range->start.position + range->length);
  result.end = std::min(end, bound.value_or(source.end));
  if (range->length > 0) {
    TRY_ASSIGN(result.records, read_range(source.file, *range, request.is_memory_required, may_wait));
  }
  return result;
}

}  // namespace penstock::storage
