#include "broker/tiering/segment_downloads.h"

#include <algorithm>

#include "base/aio/sleep.h"
#include "broker/remote/object_names.h"
#include "broker/tiering/counters.h"

namespace penstock::remote {

namespace {

constexpr std::int64_t kReadWindowBytes = 32 << 20;
constexpr std::int64_t kAheadBytesMin = 6 << 20;
constexpr std::int64_t kRequestTimesAhead = 10;
constexpr std::size_t kReadSegmentsMax = 256;
constexpr std::int64_t kRunChunksMax = 4;
// The indexes of a larger segment could evict those of the segment that is still being read.
constexpr std::int64_t kPrefetchedSegmentBytesMax = 128 << 20;
constexpr std::size_t kCacheBytesMin = 6 << 20;
// This stands for a cache entry itself, so that the number of tiny values is bounded too.
constexpr std::size_t kEntryBytes = 1024;
// The indexes of a segment of 1 GiB take about 5 MiB, and each producer adds 46 bytes.
constexpr std::size_t kIndexesBytesMax = 512 << 20;

std::size_t third_of_cache(std::size_t cache_bytes) { return std::max(cache_bytes, kCacheBytesMin) / 3; }

std::int64_t chunks_in(std::int64_t bytes) {
  return (bytes + SegmentDownloads::kChunkBytes - 1) / SegmentDownloads::kChunkBytes;
}

}  // namespace

std::int64_t SegmentDownloads::Consumer::ahead_bytes() const {
  return std::max(recent_bytes, kAheadBytesMin);
}

SegmentDownloads::SegmentDownloads(aio::Reactor& reactor, objects::ObjectStore& store, aio::Gate& gate,
                                   aio::CancelToken stopping, std::size_t cache_bytes,
                                   transfer::Budget& budget)
    : reactor_(reactor),
      store_(store),
      stopping_(std::move(stopping)),
      cached_bytes_max_(static_cast<std::int64_t>(2 * third_of_cache(cache_bytes))),
      window_(budget, kReadWindowBytes),
      ahead_(reactor, gate, stopping_, window_,
             [this](const RunKey& key) { runs_.prefetch(key, [this, key] { return ahead_.take(key); }); }),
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
  const std::pair key(segment->id, Run{chunk, INT64_MAX});
  const auto last = std::max(runs_.last_up_to(key), ahead_.last_up_to(key));
  if (!last || last->first != segment->id || last->second.end <= chunk) return std::nullopt;
  return last->second;
}

SegmentDownloads::Run SegmentDownloads::missing_run(const Segment& segment, Run wanted) const {
  Run run{wanted.first, wanted.first};
  while (run.end < wanted.end && !run_with(segment, run.end)) ++run.end;
  return run;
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
  const base::MonoTime started = reactor_.now();
  const bool is_first_in_flight = running_downloads_++ == 0;
  auto downloaded =
      co_await store_.read(object_name(*segment, ObjectKind::kLog), position, {bytes.get(), size}, stopping_);
  --running_downloads_;
  const std::uint64_t attempts = store_.overloaded_attempts();
  if (std::exchange(overloaded_attempts_, attempts) != attempts ||
      (!downloaded && downloaded.error().is_transient()))
    window_.on_overload(reactor_.now());
  CO_TRY(counted(std::move(downloaded)));
  downloaded_bytes.add(size);
  // A download that started behind others may have waited for them, so it raises the estimate only a little.
  const base::Duration elapsed = reactor_.now() - started;
  request_time_ =
      is_first_in_flight ? elapsed : std::min(elapsed, request_time_ * 9 / 8 + base::microseconds(100));
  co_return Runs::Downloaded{std::move(bytes), std::max(size, kEntryBytes)};
}

aio::Task<base::Result<base::Bytes>> SegmentDownloads::read(Segment segment, std::int64_t position,
                                                            std::int64_t end, base::MonoTime deadline) {
  base::Bytes bytes;
  while (position < end) {
    const std::int64_t chunk = position / kChunkBytes;
    const Run run = run_with(segment, chunk).value_or(Run{chunk, chunk + 1});
    const auto take = [this, segment, run] {
      return ahead_.contains({segment->id, run}) ? ahead_.take({segment->id, run})
                                                 : download_run(segment, run);
    };
    CO_TRY_ASSIGN(const auto cached, co_await runs_.get({segment->id, run}, take, deadline));
    const std::int64_t size = std::min(end, run.end * kChunkBytes) - position;
    // A corrupt batch length must not reserve much more than has been downloaded.
    if (bytes.empty()) bytes.reserve(static_cast<std::size_t>(std::min(end - position, 4 * kChunkBytes)));
    const std::uint8_t* first = cached->get() + (position - run.first * kChunkBytes);
    bytes.insert(bytes.end(), first, first + size);
    position += size;
  }
  window_.on_transferred(std::ssize(bytes), reactor_.now());
  co_return bytes;
}

// A run that is being read must stay in the cache until its end, so the cache also limits the size of runs.
void SegmentDownloads::prefetch(const Segment& segment, std::int64_t position, std::int64_t end,
                                const Consumer& consumer) {
  const base::MonoTime now = reactor_.now();
  std::erase_if(read_at_, [now](const auto& entry) { return now - entry.second > base::seconds(1); });
  if (read_at_.size() < kReadSegmentsMax) read_at_[segment->id] = now;
  const std::int64_t readers = std::ssize(read_at_);
  // Its reader moves on to the next segment, and must not count twice.
  if (end == segment->size_bytes) read_at_.erase(segment->id);
  const std::int64_t share = window_.bytes() / readers;
  const std::int64_t ahead_us =
      std::min<std::int64_t>(kRequestTimesAhead * (request_time_ / base::microseconds(1)), 1'000'000);
  const std::int64_t ahead = std::max(consumer.recent_bytes * ahead_us / 1'000'000, kAheadBytesMin);
  if (ahead > share) window_.on_full();
  const std::int64_t run_chunks = std::clamp<std::int64_t>(
      std::min(share, cached_bytes_max_ / readers) / 2 / kChunkBytes, 1, kRunChunksMax);
  const std::int64_t first = position / kChunkBytes;
  std::int64_t left = end + std::min(ahead, share);
  if (!prefetch_runs(segment, {first, std::max(left / kChunkBytes, chunks_in(end))}, chunks_in(end),
                     run_chunks))
    return;
  left -= segment->size_bytes;
  for (const Segment& next : consumer.following) {
    if (left <= 0) return;
    // Without this, a consumer waits for two requests in a row at the start of each segment.
    if (next->size_bytes <= kPrefetchedSegmentBytesMax)
      indexes_.prefetch(next->id, [this, next] { return download_indexes(next); });
    if (!prefetch_runs(next, {0, chunks_in(left)}, 0, run_chunks)) return;
    left -= next->size_bytes;
  }
}

bool SegmentDownloads::prefetch_runs(const Segment& segment, Run wanted, std::int64_t needed_end,
                                     std::int64_t run_chunks) {
  const std::int64_t chunks = chunks_in(segment->size_bytes);
  wanted.end = std::min(wanted.end, chunks);
  for (std::int64_t chunk = wanted.first; chunk < wanted.end;) {
    if (const std::optional<Run> known = run_with(segment, chunk)) {
      chunk = known->end;
      continue;
    }
    const Run run = missing_run(segment, {chunk, std::min(wanted.end, chunk + run_chunks)});
    // A request costs the server far more than its bytes, so a short run waits until a later read extends it.
    if (run.end == wanted.end && run.end < chunks && run.end - chunk < run_chunks && chunk >= needed_end)
      break;
    const RunKey key(segment->id, run);
    if (!ahead_.start(key, (run.end - chunk) * kChunkBytes, run_download(segment, run))) {
      if (chunk >= needed_end) return false;
      runs_.prefetch(key, run_download(segment, run));
    }
    chunk = run.end;
  }
  return true;
}

void SegmentDownloads::forget(const base::Uuid& segment) {
  runs_.forget({segment, {}}, {segment, {INT64_MAX, INT64_MAX}});
  ahead_.forget({segment, {}}, {segment, {INT64_MAX, INT64_MAX}});
  indexes_.forget(segment, segment);
}

}  // namespace penstock::remote
