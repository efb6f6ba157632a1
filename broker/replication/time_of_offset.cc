#include "broker/replication/time_of_offset.h"

#include <algorithm>

#include "broker/replication/read_beside.h"
#include "broker/storage/batch_scanner.h"

namespace penstock::replication {

namespace {

using kafka::ErrorCode;

// After so many in a row the last of them answers: whatever record follows is hardly older.
constexpr int kMarkersMax = 1'000;

base::Result<OffsetAnswer> look(const storage::LogView& view, kafka::Offset offset) {
  const kafka::Offset from = std::max(offset, view.log_start);
  int markers = 0;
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
      if (batch->base_offset() >= view.high_watermark) return OffsetAnswer{};
      if ((!batch->is_control() && batch->count() > 0) || ++markers > kMarkersMax)
        return OffsetAnswer{.timestamp = batch->max_timestamp(), .offset = batch->base_offset()};
    }
  }
  return OffsetAnswer{};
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
