#include "broker/backup/partition_scan.h"

#include <algorithm>

#include "broker/backup/markers.h"
#include "kafka/decompression_memory.h"
#include "kafka/record.h"

namespace penstock::backup {

PartitionScan::PartitionScan(const Options& options)
    : options_(options),
      result_{.last_quiet_offset = options.start_offset},
      transactions_(options.commits_until_ms),
      next_offset_(options.start_offset) {}

base::Result<> PartitionScan::add_chunk(base::ByteSpan chunk) {
  for (kafka::BatchCursor cursor(chunk); cursor.remaining() > 0;) {
    TRY_ASSIGN(const auto batch, cursor.next());
    if (!batch) return base::fail(base::Errc::kCorrupt, "it ends with a partial batch");
    const std::int64_t end = batch->next_offset().value();
    if (end <= next_offset_) continue;
    removed_ += std::max<std::int64_t>(end - next_offset_ - batch->count(), 0);
    bytes_ += std::ssize(batch->bytes());
    next_offset_ = end;
    if (batch->is_control()) {
      add_marker(*batch);
    } else if (batch->count() > 0) {
      TRY(add_records(*batch));
    }
    if (open_.empty()) result_.last_quiet_offset = end;
  }
  return {};
}

void PartitionScan::cut_at(std::int64_t offset) {
  if (result_.cut_offset) return;
  result_.cut_offset = offset;
  result_.size_bytes = bytes_;
  result_.removed_offsets = removed_;
}

void PartitionScan::add_marker(const kafka::RecordBatchView& batch) {
  const auto ended = open_.extract(batch.producer_id().value());
  auto end = read_marker(batch);
  if (!end) return;
  CommitMarker& marker = end->marker;
  if (marker.time_ms > options_.records_until_ms) {
    cut_at(batch.base_offset().value());
  } else {
    result_.cut_offset.reset();
    result_.early_records_after = 0;
  }
  if (!end->is_commit) return;
  marker.has_own_epoch = ended && marker.producer_epoch > ended.mapped().epoch;
  // A repeated marker ends no records, and would look like a second transaction in this partition.
  if (ended) transactions_.add(options_.partition, marker, late_producers_.contains(marker.producer_id));
  if (!ended || marker.time_ms <= options_.commits_until_ms) return;
  late_producers_.insert(marker.producer_id);
  result_.first_late_commit = std::min(result_.first_late_commit, ended.mapped().first_offset);
}

base::Result<> PartitionScan::add_records(const kafka::RecordBatchView& batch) {
  const std::int64_t first = std::max(batch.base_offset().value(), options_.start_offset);
  if (batch.is_transactional()) {
    open_.try_emplace(batch.producer_id().value(), first, batch.producer_epoch().value());
    if (result_.cut_offset) return {};
  }
  if (batch.max_timestamp() <= options_.records_until_ms) {
    if (result_.cut_offset) result_.early_records_after += batch.count();
    return {};
  }
  const kafka::DecompressionScope scope(decompressor_);
  TRY_ASSIGN(const base::ByteSpan records, batch.records(decompressor_, INT32_MAX));
  kafka::RecordCursor cursor(batch, records);
  for (kafka::Record record; cursor.next(record);) {
    if (record.offset.value() < first) continue;
    if (record.timestamp > options_.records_until_ms) {
      cut_at(record.offset.value());
    } else if (result_.cut_offset && !batch.is_transactional()) {
      ++result_.early_records_after;
    }
  }
  if (cursor.failed()) return base::fail(base::Errc::kCorrupt, cursor.failure());
  return {};
}

const ScanResult& PartitionScan::finish(std::int64_t end_offset) {
  if (result_.cut_offset) return result_;
  result_.size_bytes = bytes_;
  result_.removed_offsets = removed_ + std::max<std::int64_t>(end_offset - next_offset_, 0);
  return result_;
}

}  // namespace penstock::backup
