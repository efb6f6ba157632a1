#include "broker/tiering/remote_reader.h"

#include <algorithm>
#include <utility>

#include "base/aio/sleep.h"
#include "broker/remote/aborted_search.h"
#include "broker/remote/batch_search.h"
#include "broker/remote/log_inspection.h"
#include "broker/remote/object_names.h"
#include "broker/replication/read_beside.h"

namespace penstock::remote {

namespace {

// With the default index.interval.bytes, an index entry is at most this far before its offset's batch.
constexpr std::int64_t kIndexSlackBytes = 8 << 10;
constexpr std::size_t kFollowingSegmentsMax = 8;
constexpr std::size_t kReadEndsMax = 4096;
constexpr std::int64_t kSearchWindowBytes = 256 << 10;

// Returns how much of what a consumer has recently read still counts after `age`.
std::int64_t decayed_bytes(std::int64_t bytes, base::Duration age) {
  return bytes * std::max<std::int64_t>(1000 - age / base::milliseconds(1), 0) / 1000;
}

// The bytes of a .log object that a scan needs next.
struct ScanWindow {
  std::int64_t object_bytes = 0;
  std::int64_t position = 0;
  std::int64_t size_bytes = 0;
  OffsetBounds offsets;

  OffsetBounds bounds() const {
    return {offsets.start, offsets.end, offsets.is_indexed && position > 0, end() == object_bytes};
  }
  std::int64_t end() const { return std::min(position + size_bytes, object_bytes); }

  // Returns false at the end of the object.
  base::Result<bool> advance(const MoreBytes& more) {
    position += static_cast<std::int64_t>(more.position);
    offsets.start = more.next_offset;
    offsets.is_indexed &= more.position == 0;
    if (position == object_bytes) return false;
    if (std::cmp_greater(more.bytes_min, object_bytes - position))
      return base::fail(base::Errc::kCorrupt, "a batch extends beyond the end of the object");
    size_bytes = std::max(size_bytes, static_cast<std::int64_t>(more.bytes_min));
    return true;
  }
};

}  // namespace

base::Error RemoteReader::in_segment(const SegmentMetadata& segment, const base::Error& error) {
  downloads_.forget(segment.id);
  return error.context(context_.store.location() + object_name(segment, ObjectKind::kLog));
}

base::Result<std::optional<RemoteReader::Range>> RemoteReader::locate(const Target& target,
                                                                      Offset offset) const {
  TRY_ASSIGN(Partition * partition, find_unchanged(context_.set, target.key, target.stamp));
  if (offset >= partition->log().local_start_offset()) return std::nullopt;
  if (offset < partition->log_start_offset())
    return base::fail(base::Errc::kConflict, "the offset has expired");
  TRY_ASSIGN(const PartitionSegments* segments, context_.catalog.segments_to_read(name_of(*partition)));
  const Lineage lineage = lineage_of(partition->log());
  TRY_ASSIGN(const SegmentRange range, RemoteLog(*segments, lineage).find(offset));
  return Range{std::make_shared<const SegmentMetadata>(*range.segment), range.from, range.end};
}

// The read that needs a segment reports any error.
std::vector<SegmentDownloads::Segment> RemoteReader::segments_from(const Target& target, Offset offset,
                                                                   std::int64_t bytes) const {
  std::vector<SegmentDownloads::Segment> segments;
  while (bytes > 0 && segments.size() < kFollowingSegmentsMax) {
    const auto range = locate(target, offset);
    if (!range || !*range || (*range)->segment->start != offset) break;
    bytes -= segments.emplace_back((*range)->segment)->size_bytes;
    offset = (*range)->end;
  }
  return segments;
}

aio::Task<base::Result<storage::ReadResult>> RemoteReader::read(PartitionKey key,
                                                                replication::RemoteRead read) {
  const Target target{key, read.stamp};
  storage::ReadRequest& request = read.request;
  // Only a log that was once compacted has a range without a batch.
  while (request.from < request.end) {
    CO_TRY_ASSIGN(const std::optional<Range> range, locate(target, request.from));
    if (!range) {
      request.is_memory_required = true;
      const auto read_local = [&request](const storage::LogView& view) { return view.read(request); };
      co_return co_await read_beside(context_.set, key, &replication::DiskReads::consumers, read_local);
    }
    CO_TRY_ASSIGN(storage::ReadResult result, co_await read_range(target, *range, request));
    if (result.records.size() == 0) {
      request.from = range->end;
      continue;
    }
    if (request.is_committed) {
      CO_TRY_ASSIGN(result.aborted, co_await find_aborted(target, request.from, result.end));
    }
    co_return result;
  }
  co_return storage::ReadResult{};
}

aio::Task<base::Result<storage::ReadResult>> RemoteReader::read_range(Target target, Range range,
                                                                      storage::ReadRequest request) {
  constexpr base::MonoTime kNoDeadline = base::MonoTime::max();
  const SegmentMetadata& segment = *range.segment;
  request.end = std::min(request.end, range.end);
  request.is_one_batch_required = true;
  CO_TRY_ASSIGN(const auto indexes, co_await downloads_.indexes(range.segment, kNoDeadline));
  // The scan includes the preceding batch, which shows if corruption has lowered the wanted batch's offset.
  ScanWindow window{segment.size_bytes,
                    indexes->position_of(std::max(request.from - 1, segment.start)),
                    request.bytes_max + kIndexSlackBytes,
                    {segment.start, segment.end, true}};
  const base::MonoTime now = context_.reactor().now();
  SegmentDownloads::Consumer consumer;
  if (const auto previous = read_ends_.extract({target.key, request.from})) {
    const ReadEnd& ended = previous.mapped();
    consumer.recent_bytes = decayed_bytes(ended.recent_bytes, now - ended.time);
    if (ended.segment == segment.id) {
      window.position = ended.position;
      window.offsets = {request.from, segment.end};
    }
  }
  while (true) {
    consumer.following =
        segments_from(target, range.end, window.end() + consumer.ahead_bytes() - segment.size_bytes);
    CO_TRY_ASSIGN(base::Bytes bytes, co_await downloads_.read(range.segment, window.position, window.end(),
                                                              kNoDeadline, consumer));
    kafka::RecordsRef records = kafka::RecordsRef::shared(std::move(bytes));
    const auto selected = select_batches(records.bytes, request, window.bounds());
    if (!selected) co_return base::fail(in_segment(segment, selected.error()));
    if (!selected->records.empty()) {
      if (read_ends_.size() >= kReadEndsMax) read_ends_.clear();
      const std::int64_t size = std::ssize(selected->records);
      read_ends_[{target.key, selected->end}] = {
          segment.id, window.position + (selected->records.data() - records.bytes.data()) + size, now,
          consumer.recent_bytes + size};
    }
    records.bytes = selected->records;
    if (!selected->more) co_return storage::ReadResult{.records = std::move(records), .end = selected->end};
    const auto has_more = window.advance(*selected->more);
    if (!has_more) co_return base::fail(in_segment(segment, has_more.error()));
    if (!*has_more) co_return storage::ReadResult{};
  }
}

aio::Task<base::Result<std::vector<storage::AbortedTransaction>>> RemoteReader::find_aborted(Target target,
                                                                                             Offset from,
                                                                                             Offset end) {
  AbortedSearch search(from, end);
  while (!search.is_complete()) {
    CO_TRY_ASSIGN(const std::optional<Range> range, locate(target, search.position()));
    if (range) {
      CO_TRY_ASSIGN(const auto indexes, co_await downloads_.indexes(range->segment, base::MonoTime::max()));
      search.add_remote({range->segment.get(), range->from, range->end}, *indexes);
      continue;
    }
    const auto search_local = [&search](const storage::LogView& view) -> base::Result<AbortedSearch> {
      AbortedSearch completed = search;
      TRY(completed.add_local(view));
      return completed;
    };
    CO_TRY_ASSIGN(search, co_await read_beside(context_.set, target.key, &replication::DiskReads::consumers,
                                               search_local));
  }
  co_return search.aborted();
}

aio::Task<base::Result<replication::RemoteTier::TimeSearch>> RemoteReader::find_by_time(
    PartitionKey key, std::int64_t timestamp_ms, base::MonoTime deadline) {
  Partition* partition = context_.set.find(key);
  if (partition == nullptr) co_return base::fail(base::Errc::kConflict, "the partition was removed");
  const replication::LogStamp stamp = partition->stamp();
  for (Offset from{0};;) {
    CO_TRY_ASSIGN(const PartitionSegments* segments, context_.catalog.segments_to_read(name_of(*partition)));
    const Lineage lineage = lineage_of(partition->log());
    CO_TRY_ASSIGN(const auto next, RemoteLog(*segments, lineage).find_by_time(timestamp_ms, from));
    if (!next) co_return replication::RemoteTier::TimeSearch{.searched_until = lineage.local_start};
    const Range range{std::make_shared<const SegmentMetadata>(*next->segment), next->from, next->end};
    CO_TRY_ASSIGN(const auto found, co_await search_range(range, timestamp_ms, deadline));
    CO_TRY_ASSIGN(partition, find_unchanged(context_.set, key, stamp));
    if (found) co_return replication::RemoteTier::TimeSearch{.found = found};
    from = range.end;
  }
}

aio::Task<base::Result<std::optional<storage::TimestampOffset>>> RemoteReader::search_range(
    Range range, std::int64_t timestamp_ms, base::MonoTime deadline) {
  const SegmentMetadata& segment = *range.segment;
  CO_TRY_ASSIGN(const auto indexes, co_await downloads_.indexes(range.segment, deadline));
  ScanWindow window{segment.size_bytes,
                    indexes->position_of_time(timestamp_ms, range.from),
                    kSearchWindowBytes,
                    {segment.start, segment.end}};
  while (true) {
    CO_TRY_ASSIGN(const base::Bytes bytes,
                  co_await downloads_.read(range.segment, window.position, window.end(), deadline));
    // The search decompresses batches.
    const auto search = [&] {
      return find_timestamp(bytes, timestamp_ms, range.from, range.end, window.bounds());
    };
    const auto match = co_await aio::run_blocking(context_.reactor(), search);
    if (!match) co_return base::fail(in_segment(segment, match.error()));
    if (!match->more) co_return match->found;
    const auto has_more = window.advance(*match->more);
    if (!has_more) co_return base::fail(in_segment(segment, has_more.error()));
    if (!*has_more) co_return std::nullopt;
  }
}

}  // namespace penstock::remote
