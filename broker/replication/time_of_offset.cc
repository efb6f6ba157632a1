#include "broker/replication/time_of_offset.h"

#include <algorithm>
#include <optional>
#include <set>

#include "broker/replication/read_beside.h"
#include "broker/storage/batch_scanner.h"

namespace penstock::replication {

namespace {

using kafka::ErrorCode;

// After this many batches in a row without a record to consume, the search only samples the rest of the log.
constexpr int kScannedBatchesMax = 1'000;
constexpr int kBatchesPerSample = 16;

struct ScanResult {
  std::optional<OffsetAnswer> answer;  // Not set when the scan ran out of batches to look at.
  kafka::Offset next_offset;           // Where it stopped in that case.
};

// Tells which batches a read_committed consumer receives. It must see the batches in order and without gaps.
class ConsumableBatches {
 public:
  explicit ConsumableBatches(const storage::LogView& view) : view_(view) {}

  base::Result<bool> contains(const kafka::RecordBatchView& batch) {
    if (batch.is_control()) aborting_.erase(batch.producer_id());
    if (batch.is_control() || batch.count() <= 0) return false;
    if (!batch.is_transactional()) return true;
    if (aborting_.contains(batch.producer_id())) return false;
    TRY_ASSIGN(const auto aborted, view_.aborted_transactions(batch.base_offset(), batch.base_offset() + 1));
    for (const storage::AbortedTransaction& transaction : aborted) aborting_.insert(transaction.producer_id);
    return !aborting_.contains(batch.producer_id());
  }

 private:
  const storage::LogView& view_;
  std::set<kafka::ProducerId> aborting_;  // Producers whose current transaction ends with an abort marker.
};

base::Result<ScanResult> scan_for_records(const storage::LogView& view, kafka::Offset from, int batches_max) {
  ConsumableBatches consumable(view);
  for (std::size_t i = view.index_of(from); i < view.size(); ++i) {
    const storage::Segment& segment = *view.segment(i);
    if (segment.size_bytes() == 0) continue;
    TRY_ASSIGN(const storage::OpenSegmentPtr open, segment.open());
    storage::BatchScanner scanner(*open->file, open->offsets.lookup(std::max(from, segment.base())),
                                  segment.size_bytes(), storage::BatchScanner::kLookupBytes);
    while (true) {
      TRY_ASSIGN(const auto batch, scanner.next());
      if (!batch) break;
      if (batch->last_offset() < from) continue;
      if (batch->base_offset() >= view.high_watermark) return ScanResult{.answer = OffsetAnswer{}};
      TRY_ASSIGN(const bool is_found, consumable.contains(*batch));
      if (is_found)
        return ScanResult{OffsetAnswer{.timestamp = batch->max_timestamp(), .offset = batch->base_offset()}};
      if (--batches_max == 0) return ScanResult{.next_offset = batch->next_offset()};
    }
  }
  return ScanResult{.answer = OffsetAnswer{}};
}

// The distance between samples doubles, then halves towards the high watermark: at most 126 samples. A sample
// may miss earlier records, so the reported lag can be too small but never too large.
base::Result<OffsetAnswer> look(const storage::LogView& view, kafka::Offset offset) {
  TRY_ASSIGN(ScanResult scanned,
             scan_for_records(view, std::max(offset, view.local_start), kScannedBatchesMax));
  std::int64_t stride = kBatchesPerSample;
  while (!scanned.answer) {
    stride = std::clamp<std::int64_t>((view.high_watermark - scanned.next_offset) / 2, 0, stride);
    TRY_ASSIGN(scanned, scan_for_records(view, scanned.next_offset + stride, kBatchesPerSample));
    stride *= 2;
  }
  return *scanned.answer;
}

}  // namespace

aio::Task<OffsetAnswer> find_time_of(PartitionSet& set, PartitionKey key, kafka::Offset offset,
                                     base::MonoTime deadline) {
  const Partition* partition = set.find(key);
  const ErrorCode error =
      partition == nullptr ? ErrorCode::kNotLeaderOrFollower : partition->check_leader(kafka::kNoLeaderEpoch);
  if (error != ErrorCode::kNone) co_return OffsetAnswer{.error = error};
  if (set.reactor().now() > deadline) co_return OffsetAnswer{.error = ErrorCode::kRequestTimedOut};
  const auto read = [offset](const storage::LogView& view) { return look(view, offset); };
  const auto found = co_await read_beside(set, key, &DiskReads::consumers, read, deadline);
  if (!found && found.error().code() == base::Errc::kTimedOut)
    co_return OffsetAnswer{.error = ErrorCode::kRequestTimedOut};
  co_return found.value_or(OffsetAnswer{.error = ErrorCode::kKafkaStorageError});
}

}  // namespace penstock::replication
