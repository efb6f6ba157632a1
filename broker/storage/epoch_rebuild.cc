#include "broker/storage/epoch_rebuild.h"

#include <algorithm>
#include <optional>

#include "broker/storage/checked_scanner.h"

namespace penstock::storage {

namespace {

// Returns the first batch that reaches `offset`, or else the last one before it. It changes no file.
base::Result<std::optional<CheckedBatch>> batch_near(const SegmentList& segments, Offset offset) {
  std::size_t i = segments.index_of(offset);
  while (i > 0 && segments[i]->size_bytes() == 0) --i;
  const Segment& segment = *segments[i];
  const LogFiles& files = *segment.log_files();
  TRY_ASSIGN(const auto file, files.disk.open(segment.path(), base::OpenMode::kRead));
  CheckedScanner scanner(*file, {.base = segment.base(), .size_bytes = segment.size_bytes()},
                         BatchScanner::kLookupBytes);
  if (const auto index = base::read_file(files.disk, files.path(segment.base(), ".index"), kSideFileBytesMax))
    TRY(scanner.seek(OffsetIndex::decode(segment.base(), *index, segment.size_bytes()), offset));
  std::optional<CheckedBatch> found;
  while (!found || found->next_offset <= offset) {
    TRY_ASSIGN(auto batch, scanner.next());
    if (!batch) break;
    if (batch->state != CheckedBatch::State::kUnreadable) found = std::move(batch);
  }
  return found;
}

base::Result<> add_epochs_of(const Segment& segment, bool is_first, EpochHistory& epochs) {
  TRY_ASSIGN(const auto file, segment.log_files()->disk.open(segment.path(), base::OpenMode::kRead));
  CheckedScanner scanner(*file, {.base = segment.base(), .size_bytes = segment.size_bytes()},
                         BatchScanner::kScanBytes);
  if (!is_first) scanner.follow(epochs.all());
  while (true) {
    TRY_ASSIGN(const auto batch, scanner.next());
    if (!batch) return {};
    if (batch->state != CheckedBatch::State::kUnreadable)
      epochs.assign(batch->view().leader_epoch(), batch->view().base_offset());
  }
}

}  // namespace

base::Result<bool> agrees_with_batches(const LeaderEpochCache& epochs, const SegmentList& segments,
                                       Offset log_start, Offset flushed_end) {
  if (segments.empty()) return true;
  for (const LeaderEpochCache::Entry& entry : epochs.entries()) {
    for (const Offset offset : {entry.start - 1, entry.start}) {
      if (offset < std::max(log_start, segments[0]->base())) continue;
      const auto batch = batch_near(segments, offset);
      if (!batch && batch.error().code() != base::Errc::kUnsupported) return base::fail(batch.error());
      if (!batch || !*batch || (*batch)->next_offset > flushed_end) continue;
      const kafka::RecordBatchView view = (*batch)->view();
      if (view.last_offset() < log_start || view.leader_epoch() == kafka::kNoLeaderEpoch) continue;
      if (epochs.epoch_at(view.last_offset()) != view.leader_epoch()) return false;
    }
  }
  return true;
}

base::Result<> rebuild_epochs(EpochHistory& epochs, const SegmentList& segments) {
  if (!segments.empty()) epochs.truncate_from_end(segments[0]->base());
  for (const SegmentPtr& segment : segments.all()) {
    const auto added = add_epochs_of(*segment, segment == segments[0], epochs);
    const bool is_skipped =
        !added && added.error().code() == base::Errc::kUnsupported && segment != segments.all().back();
    if (!is_skipped) TRY(added);
  }
  return {};
}

}  // namespace penstock::storage
