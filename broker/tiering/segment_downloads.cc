#include "broker/tiering/segment_downloads.h"

#include <algorithm>

#include "base/aio/sleep.h"
#include "broker/remote/object_names.h"
#include "broker/tiering/counters.h"

namespace penstock::remote {

namespace {

constexpr std::int64_t kPrefetchChunksMax = 6;
constexpr std::int64_t kRunChunksMax = 4;
// The indexes of a larger segment could evict those of the segment that is still being read.
constexpr std::int64_t kPrefetchedSegmentBytesMax = 128 << 20;
constexpr std::size_t kCacheBytesMin = 6 << 20;
// This stands for a cache entry itself, so that the number of tiny values is bounded too.
constexpr std::size_t kEntryBytes = 1024;
// The indexes of a segment of 1 GiB take about 5 MiB, and each producer adds 46 bytes.
constexpr std::size_t kIndexesBytesMax = 512 << 20;

std::size_t third_of_cache(std::size_t cache_bytes) { return std::max(cache_bytes, kCacheBytesMin) / 3; }

}  // namespace

SegmentDownloads::SegmentDownloads(aio::Reactor& reactor, objects::ObjectStore& store, aio::Gate& gate,
                                   aio::CancelToken stopping, std::size_t cache_bytes)
    : reactor_(reactor),
      store_(store),
      stopping_(std::move(stopping)),
      chunks_max_(static_cast<std::int64_t>(2 * third_of_cache(cache_bytes)) / kChunkBytes),
      runs_(reactor, gate, 2 * third_of_cache(cache_bytes)),
      indexes_(reactor, gate, third_of_cache(cache_bytes)) {}

aio::Task<base::Result<IndexesObject>> SegmentDownloads::indexes_object(Segment segment) {
  CO_TRY_ASSIGN(const base::Bytes manifest,
                counted(co_await store_.get(object_name(*segment, ObjectKind::kManifest), kManifestBytesMax,
                                            stopping_)));
  CO_TRY_ASSIGN(const IndexLayout layout, decode_manifest(*segment, base::as_text(manifest)));
  CO_TRY_ASSIGN(base::Bytes bytes, counted(co_await store_.get(object_name(*segment, ObjectKind::kIndexes),
                                                               kIndexesBytesMax, stopping_)));
  downloaded_bytes.add(manifest.size() + bytes.size());
  co_return IndexesObject{std::move(bytes), layout};
}

aio::Task<base::Result<SegmentDownloads::Indexes::Downloaded>> SegmentDownloads::download_indexes(
    Segment segment) {
  CO_TRY_ASSIGN(const IndexesObject object, co_await indexes_object(segment));
  const auto decode = [&] { return decode_indexes(*segment, object.layout, object.bytes); };
  CO_TRY_ASSIGN(SegmentIndexes decoded, co_await aio::run_blocking(reactor_, decode));
  co_return Indexes::Downloaded{std::move(decoded), object.bytes.size() + kEntryBytes};
}

aio::Task<base::Result<std::shared_ptr<const SegmentIndexes>>> SegmentDownloads::indexes(
    Segment segment, base::MonoTime deadline) {
  return indexes_.get(segment->id, [this, segment] { return download_indexes(segment); }, deadline);
}

std::optional<SegmentDownloads::Run> SegmentDownloads::run_with(const Segment& segment,
                                                                std::int64_t chunk) const {
  const auto last = runs_.last_up_to({segment->id, {chunk, INT64_MAX}});
  if (!last || last->first != segment->id || last->second.end <= chunk) return std::nullopt;
  return last->second;
}

SegmentDownloads::Run SegmentDownloads::missing_run(const Segment& segment, Run wanted) const {
  Run run{wanted.first, wanted.first};
  while (run.end < wanted.end && !run_with(segment, run.end)) ++run.end;
  return run;
}

std::int64_t SegmentDownloads::chunks_per_segment() const {
  return chunks_max_ / 2 / std::max<std::int64_t>(std::ssize(read_at_), 1);
}

SegmentDownloads::Runs::Download SegmentDownloads::run_download(const Segment& segment, Run run) {
  return [this, segment, run] { return download_run(segment, run); };
}

aio::Task<base::Result<SegmentDownloads::Runs::Downloaded>> SegmentDownloads::download_run(Segment segment,
                                                                                           Run run) {
  const std::int64_t position = run.first * kChunkBytes;
  const auto size =
      static_cast<std::size_t>(std::min<std::int64_t>(run.end * kChunkBytes, segment->size_bytes) - position);
  auto bytes = std::make_unique_for_overwrite<std::uint8_t[]>(size);
  downloading_chunks_ += run.end - run.first;
  auto downloaded =
      co_await store_.read(object_name(*segment, ObjectKind::kLog), position, {bytes.get(), size}, stopping_);
  downloading_chunks_ -= run.end - run.first;
  CO_TRY(counted(std::move(downloaded)));
  downloaded_bytes.add(size);
  co_return Runs::Downloaded{std::move(bytes), std::max(size, kEntryBytes)};
}

aio::Task<base::Result<base::Bytes>> SegmentDownloads::read(Segment segment, std::int64_t position,
                                                            std::int64_t end, base::MonoTime deadline) {
  base::Bytes bytes;
  while (position < end) {
    const std::int64_t chunk = position / kChunkBytes;
    const Run run = run_with(segment, chunk).value_or(Run{chunk, chunk + 1});
    CO_TRY_ASSIGN(const auto cached,
                  co_await runs_.get({segment->id, run}, run_download(segment, run), deadline));
    const std::int64_t size = std::min(end, run.end * kChunkBytes) - position;
    // A corrupt batch length must not reserve much more than has been downloaded.
    if (bytes.empty()) bytes.reserve(static_cast<std::size_t>(std::min(end - position, 4 * kChunkBytes)));
    const std::uint8_t* first = cached->get() + (position - run.first * kChunkBytes);
    bytes.insert(bytes.end(), first, first + size);
    position += size;
  }
  co_return bytes;
}

// A chunk that is evicted before it is read is downloaded twice, so prefetching uses at most half of the
// cache.
void SegmentDownloads::prefetch(const Segment& segment, std::int64_t position, std::int64_t end) {
  const base::MonoTime now = reactor_.now();
  std::erase_if(read_at_, [now](const auto& entry) { return now - entry.second > base::seconds(1); });
  if (std::ssize(read_at_) < chunks_max_) read_at_[segment->id] = now;
  const std::int64_t share = chunks_per_segment();
  // Its reader moves on to the next segment, and must not count twice.
  if (end == segment->size_bytes) read_at_.erase(segment->id);
  const std::int64_t first = position / kChunkBytes;
  const std::int64_t last = std::min({(end - 1) / kChunkBytes + kPrefetchChunksMax, first + share - 1,
                                      (segment->size_bytes - std::int64_t{1}) / kChunkBytes});
  const std::int64_t wanted = (end - 1) / kChunkBytes;
  const std::int64_t run_chunks = std::clamp<std::int64_t>(share / 2, 1, kRunChunksMax);
  for (std::int64_t chunk = first; chunk <= last && downloading_chunks_ < chunks_max_ / 2;) {
    if (const std::optional<Run> known = run_with(segment, chunk)) {
      chunk = known->end;
      continue;
    }
    const Run run = missing_run(segment, {chunk, std::min(last + 1, chunk + run_chunks)});
    // A request costs the server far more than its bytes, so a short run waits until a later read extends it.
    const bool may_grow =
        run.end > last && run.end - chunk < run_chunks && run.end * kChunkBytes < segment->size_bytes;
    if (may_grow && chunk > wanted) break;
    runs_.prefetch({segment->id, run}, run_download(segment, run));
    chunk = run.end;
  }
}

// Without this, a consumer waits for three requests in a row at the start of each segment.
void SegmentDownloads::prefetch_start(const Segment& segment) {
  if (segment->size_bytes > kPrefetchedSegmentBytesMax || chunks_per_segment() < 2 * kRunChunksMax ||
      downloading_chunks_ >= chunks_max_ / 2)
    return;
  indexes_.prefetch(segment->id, [this, segment] { return download_indexes(segment); });
  const std::int64_t chunks = (segment->size_bytes + kChunkBytes - 1) / kChunkBytes;
  const Run run = missing_run(segment, {0, std::min(chunks, kRunChunksMax)});
  if (run.end > 0) runs_.prefetch({segment->id, run}, run_download(segment, run));
}

void SegmentDownloads::forget(const base::Uuid& segment) {
  runs_.forget({segment, {}}, {segment, {INT64_MAX, INT64_MAX}});
  indexes_.forget(segment, segment);
}

}  // namespace penstock::remote
