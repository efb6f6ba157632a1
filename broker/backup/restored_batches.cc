#include "broker/backup/restored_batches.h"

#include <algorithm>
#include <utility>

#include "broker/backup/markers.h"
#include "kafka/compression.h"
#include "kafka/decompression_memory.h"
#include "kafka/record.h"
#include "kafka/record_batch.h"
#include "kafka/record_batch_builder.h"
#include "kafka/record_validation.h"

namespace penstock::backup {

namespace {

// Rebuilds a batch with the records that remain, in the way that compaction does.
base::Result<> trim_batch(const kafka::RecordBatchView& batch, std::int64_t start_offset,
                          std::int64_t end_offset, base::Bytes& out) {
  TRY(kafka::check_batch(batch));
  if (batch.count() == 0) return {};
  kafka::Decompressor decompressor;
  const kafka::DecompressionScope scope(decompressor);
  TRY_ASSIGN(const base::ByteSpan records, batch.records(decompressor, INT32_MAX));
  kafka::RecordBatchBuilder builder({.base_offset = batch.base_offset(),
                                     .compression = batch.compression(),
                                     .compression_level = std::nullopt,
                                     .timestamp_type = batch.timestamp_type(),
                                     .log_append_time_ms = batch.max_timestamp(),
                                     .producer_id = batch.producer_id(),
                                     .producer_epoch = batch.producer_epoch(),
                                     .base_sequence = batch.base_sequence(),
                                     .is_transactional = batch.is_transactional(),
                                     .is_control = batch.is_control(),
                                     .delete_horizon_ms = batch.delete_horizon_ms()});
  kafka::RecordCursor cursor(batch, records);
  for (kafka::Record record; cursor.next(record);) {
    if (record.offset.value() >= start_offset && record.offset.value() < end_offset)
      builder.append_at(record.offset, record.timestamp, record.key, record.value, record.headers());
  }
  if (cursor.failed()) return base::fail(base::Errc::kCorrupt, cursor.failure());
  if (builder.is_empty()) return {};
  TRY_ASSIGN(const base::Bytes rebuilt, builder.build());
  out.insert(out.end(), rebuilt.begin(), rebuilt.end());
  return {};
}

// Returns nothing unless the batch is a commit marker that has to be replaced.
base::Bytes abort_marker_for(const kafka::RecordBatchView& batch, const TransactionCut* transactions) {
  const auto end = transactions != nullptr ? read_marker(batch) : std::nullopt;
  if (!end || !end->is_commit || transactions->includes(end->marker)) return {};
  kafka::RecordBatchOptions options;
  options.base_offset = batch.base_offset();
  options.producer_id = batch.producer_id();
  options.producer_epoch = batch.producer_epoch();
  return kafka::end_transaction_marker(options, end->marker.time_ms, false, end->coordinator_epoch);
}

}  // namespace

base::Result<base::Bytes> trim_chunk(base::Bytes chunk, std::int64_t start_offset, std::int64_t end_offset,
                                     const TransactionCut* transactions) {
  const auto is_whole = [&](const kafka::RecordBatchView& batch) {
    return batch.base_offset().value() >= start_offset && batch.next_offset().value() <= end_offset;
  };
  std::vector<kafka::RecordBatchView> batches;
  for (kafka::BatchCursor cursor(chunk); cursor.remaining() > 0;) {
    TRY_ASSIGN(const auto batch, cursor.next());
    if (!batch) return base::fail(base::Errc::kCorrupt, "it ends with a partial batch");
    batches.push_back(*batch);
  }
  if (transactions == nullptr && std::ranges::all_of(batches, is_whole)) return chunk;
  base::Bytes out;
  for (const kafka::RecordBatchView& batch : batches) {
    if (is_whole(batch)) {
      const base::Bytes abort = abort_marker_for(batch, transactions);
      const base::ByteSpan kept = abort.empty() ? batch.bytes() : base::ByteSpan(abort);
      out.insert(out.end(), kept.begin(), kept.end());
    } else if (batch.next_offset().value() > start_offset && batch.base_offset().value() < end_offset) {
      TRY(trim_batch(batch, start_offset, end_offset, out));
    }
  }
  return out;
}

}  // namespace penstock::backup
