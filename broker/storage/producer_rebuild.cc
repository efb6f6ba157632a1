#include "broker/storage/producer_rebuild.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/storage/batch_scanner.h"
#include "broker/storage/logger.h"
#include "broker/storage/unsupported_format.h"

namespace penstock::storage {

namespace {

using base::Errc;

// How much of the log below a producer snapshot is read again.
constexpr std::int64_t kRecallBytes = 1 << 20;
constexpr int kRecallSegmentsMax = 64;

// Reads the last kRecallBytes below the snapshot, of at most kRecallSegmentsMax segments.
base::Result<> recall(const LogView& view, Offset snapshot, ProducerState& state) {
  if (state.size() == 0 || snapshot <= view.segment(0)->base()) return {};
  std::size_t i = view.index_of(snapshot - 1);
  TRY_ASSIGN(const OpenSegmentPtr last, view.segment(i)->open());
  std::int64_t size = last->offsets.lookup(snapshot);
  std::int64_t bytes = size;
  Offset end = snapshot;  // Of the first segment that is read.
  for (int count = 1; count < kRecallSegmentsMax && bytes < kRecallBytes && i > 0; ++count) {
    end = view.segment(i)->base();
    --i;
    size = view.segment(i)->size_bytes();
    bytes += size;
  }
  // Where the last kRecallBytes begin, if offsets are spread evenly; any batch boundary will do.
  const Offset first = view.segment(i)->base();
  const Offset from = first + (bytes <= kRecallBytes ? 0 : (end - first) * (bytes - kRecallBytes) / size);
  for (; i < view.size() && view.segment(i)->base() < snapshot; ++i) {
    const Segment& segment = *view.segment(i);
    TRY_ASSIGN(const OpenSegmentPtr open, segment.open());
    BatchScanner scanner(*open->file, open->offsets.lookup(std::max(from, segment.base())),
                         segment.size_bytes(), BatchScanner::kScanBytes);
    while (true) {
      TRY_ASSIGN(const auto batch, scanner.next());
      if (!batch) break;
      if (batch->base_offset() >= snapshot) return {};
      state.recall(*batch);
    }
  }
  return {};
}

// Applies the batches of one segment from `from` on; returns the transactions that ended as aborted there.
base::Result<std::vector<AbortedEntry>> replay(const Segment& segment, Offset from, Offset high_watermark,
                                               ProducerState& state) {
  std::vector<AbortedEntry> aborted;
  TRY_ASSIGN(const OpenSegmentPtr open, segment.open());
  BatchScanner scanner(*open->file, open->offsets.lookup(from), segment.size_bytes(),
                       BatchScanner::kScanBytes);
  while (true) {
    TRY_ASSIGN(const auto batch, scanner.next());
    if (!batch) return aborted;
    if (batch->last_offset() < from || !batch->has_producer_id()) continue;
    kafka::RecordBatchView view = *batch;
    if (view.is_control()) {
      TRY_ASSIGN(view, scanner.whole());
    }
    if (const auto entry = state.apply(view)) aborted.push_back(*entry);
    state.on_high_watermark(high_watermark);
  }
}

// The segment with what its index lacks of `found`; null when it lacks nothing.
base::Result<SegmentPtr> amend(const Segment& segment, const std::vector<AbortedEntry>& found) {
  if (found.empty()) return nullptr;
  auto known_before = segment.aborted();
  // Who reads it next finds that out, too, and it is made anew from all of its batches.
  if (!known_before && known_before.error().code() == Errc::kCorrupt) return nullptr;
  TRY_ASSIGN(AbortedList aborted, std::move(known_before));
  const std::size_t known = aborted.size();
  for (const AbortedEntry& entry : found)
    if (aborted.empty() || aborted.back().last_offset < entry.last_offset) aborted.push_back(entry);
  if (aborted.size() == known) return nullptr;
  return segment.with_aborted(std::move(aborted));
}

// Advances the empty `state` to the start of segment `i`.
base::Result<ProducerState> replay_until(const LogView& view, std::size_t i, ProducerState state) {
  std::size_t from = i;
  while (true) {
    const LogFiles& files = *view.segment(from)->log_files();
    const Offset base = view.segment(from)->base();
    const auto content = base::read_file(files.disk, files.path(base, ".snapshot"), kSideFileBytesMax);
    if (!content && content.error().code() == Errc::kLimitExceeded) return base::fail(content.error());
    if (content && state.load_snapshot(*content, base)) break;
    if (from == 0) break;  // Nothing before it counts.
    --from;
  }
  for (; from < i; ++from)
    TRY(replay(*view.segment(from), view.segment(from)->base(), Offset{INT64_MAX}, state));
  return state;
}

}  // namespace

base::Result<RebuiltProducers> rebuild_producers(const LogView& view, std::vector<Offset> snapshots,
                                                 Offset snapshot_max, ProducerState empty) {
  LogFiles& files = *view.active->log_files();
  RebuiltProducers result{.state = std::move(empty)};
  const Offset first = view.segment(0)->base();
  Offset from = first;
  std::sort(snapshots.begin(), snapshots.end());
  while (!snapshots.empty()) {
    const Offset newest = snapshots.back();
    const std::string name = files.path(newest, ".snapshot");
    // With batches missing between it and the log, a snapshot would make producers look out of sequence.
    if (newest >= first && newest <= snapshot_max && newest <= view.log_end) {
      auto content = base::read_file(files.disk, name, kSideFileBytesMax);
      // Another start may be able to read it: it stays, and so does the log's state of its producers.
      if (!content && content.error().code() != Errc::kNotFound) return base::fail(content.error());
      auto loaded = content ? result.state.load_snapshot(*content, newest) : base::fail(content.error());
      if (loaded) {
        from = newest;
        {
          const std::lock_guard lock(files.mutex);
          files.snapshot_saved = newest;
        }
        // Without it a repeated batch may be refused, but nothing is lost: no reason to keep the log closed.
        if (auto recalled = recall(view, newest, result.state); !recalled)
          logger.warn(
              "Failed to read the batches before producer snapshot {}, so a producer's retry of one of them "
              "may be rejected: {}",
              name, recalled.error().what());
        break;
      }
      if (loaded.error().code() == Errc::kUnsupported)
        return base::fail(unsupported_file(name, loaded.error()));
      if (content)
        logger.warn(
            "Failed to load producer snapshot {}: {}; rebuilding producer state from an older snapshot or "
            "the log",
            name, loaded.error().what());
    }
    TRY(files.disk.remove(name));
    result.has_removed_snapshots = true;
    snapshots.pop_back();
  }
  result.snapshots = std::move(snapshots);
  for (std::size_t i = view.index_of(from); i < view.size() && from < view.log_end; ++i) {
    if (view.end_of(i) <= from) continue;
    TRY_ASSIGN(std::vector<AbortedEntry> aborted,
               replay(*view.segment(i), from, view.high_watermark, result.state));
    if (view.segment(i) == view.active) {
      result.aborted = std::move(aborted);
    } else {
      TRY_ASSIGN(SegmentPtr amended, amend(*view.segment(i), aborted));
      if (amended) result.amended.push_back(std::move(amended));
    }
  }
  result.state.set_end_offset(view.log_end);
  return result;
}

base::Result<ProducerState> transactions_before(const LogView& view, std::size_t i) {
  return replay_until(view, i, ProducerState::of_open_transactions());
}

base::Result<base::Bytes> snapshot_before(const LogView& view, std::size_t i) {
  const LogFiles& files = *view.segment(i)->log_files();
  const Offset base = view.segment(i)->base();
  auto content = base::read_file(files.disk, files.path(base, ".snapshot"), kSideFileBytesMax);
  if (content && ProducerState::of_open_transactions().load_snapshot(*content, base)) return content;
  constexpr std::int64_t kProducersMax = 100'000;
  constexpr std::int64_t kAllIdleMs = INT64_MAX / 2;
  ProducerState empty(INT64_MAX, std::make_shared<ProducerBudget>(kProducersMax), kAllIdleMs);
  TRY_ASSIGN(const ProducerState state, replay_until(view, i, std::move(empty)));
  return state.encode_snapshot();
}

}  // namespace penstock::storage
