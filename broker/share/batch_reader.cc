#include "broker/share/batch_reader.h"

#include <algorithm>
#include <set>
#include <utility>

#include "broker/replication/fetch.h"
#include "broker/replication/partition_set.h"
#include "kafka/record_batch.h"

namespace penstock::share {

kafka::RecordsRef BatchRead::slice(std::int64_t first_offset, std::int64_t last_offset) const {
  const LogBatch& first = *std::ranges::lower_bound(batches, first_offset, {}, &LogBatch::last_offset);
  const LogBatch& last = *std::ranges::lower_bound(batches, last_offset, {}, &LogBatch::last_offset);
  return {.bytes = records.bytes.subspan(first.position, last.position + last.size_bytes - first.position),
          .owner = records.owner};
}

std::vector<LogBatch> list_batches(base::ByteSpan bytes, std::vector<storage::AbortedTransaction> aborted) {
  std::ranges::sort(aborted, {}, &storage::AbortedTransaction::first_offset);
  auto next_aborted = aborted.begin();
  std::set<kafka::ProducerId> aborting;  // These producers are between an aborted record and its marker.
  std::vector<LogBatch> batches;
  kafka::BatchCursor cursor(bytes);
  for (auto next = cursor.next(); next && *next; next = cursor.next()) {
    const kafka::RecordBatchView& batch = **next;
    // The base offset is not covered by the CRC, so corruption on the disk can put it out of order.
    const std::int64_t previous = batches.empty() ? -1 : batches.back().last_offset;
    const std::int64_t first = batch.base_offset().value();
    if (first <= previous || first > INT64_MAX / 2 || batch.last_offset_delta() < 0) break;
    for (; next_aborted != aborted.end() && next_aborted->first_offset <= batch.last_offset(); ++next_aborted)
      aborting.insert(next_aborted->producer_id);
    if (batch.is_control()) aborting.erase(batch.producer_id());
    const bool is_aborted = batch.is_transactional() && aborting.contains(batch.producer_id());
    batches.push_back({.first_offset = first,
                       .last_offset = batch.last_offset().value(),
                       .is_deliverable = !batch.is_control() && !is_aborted && batch.count() != 0,
                       .position = cursor.position() - batch.size_bytes(),
                       .size_bytes = batch.size_bytes()});
  }
  return batches;
}

aio::Task<BatchRead> BatchReader::read(Request request) {
  const std::int64_t bytes_max = std::min(request.bytes_max, kReadBytesMax);
  request.bytes_max = std::min(estimated_bytes(request.records), bytes_max);
  BatchRead read = co_await read_bytes(request);
  if (read.batches.empty()) co_return read;
  learn_sizes(read);
  // If the records are larger than expected, one more read with the corrected estimate gets the rest.
  const std::int64_t corrected = std::min(estimated_bytes(request.records), bytes_max);
  const bool is_short = read.batches.back().last_offset + 1 - request.offset < request.records;
  const bool may_have_more =
      static_cast<std::int64_t>(read.records.size()) + batch_bytes_ > request.bytes_max;
  if (!is_short || !may_have_more || corrected <= request.bytes_max) co_return read;
  request.bytes_max = corrected;
  BatchRead longer = co_await read_bytes(request);
  co_return std::move(longer.is_disk_busy ? read : longer);
}

aio::Task<BatchRead> BatchReader::read_bytes(Request request) {
  std::vector<replication::FetchItem> items(1);
  items.front().key = key_;
  items.front().request = {.offset = kafka::Offset(request.offset),
                           .bytes_max = static_cast<std::int32_t>(request.bytes_max),
                           .isolation = request.isolation,
                           .is_memory_required = true};
  replication::FetchShare fetch(set_, std::move(items), nullptr);
  std::vector<replication::FetchOutcome> outcomes = co_await fetch.read(request.bytes_max, false);
  replication::ReadOutcome& outcome = outcomes.front().read;
  BatchRead read{.error = outcome.error,
                 .is_disk_busy = (outcomes.front().has_more && outcome.records.size() == 0) ||
                                 outcomes.front().is_downloading,
                 .is_downloading = outcomes.front().is_downloading};
  if (!outcome.is_ok()) co_return read;
  read.records = std::move(outcome.records);
  read.batches = list_batches(read.records.bytes, std::move(outcome.aborted));
  // An offset beyond the end of the read is corrupt, and must not be taken for proof of a gap before it.
  const bool has_bytes = read.records.size() > 0;
  while (!read.batches.empty() && read.batches.back().last_offset >= outcome.high_watermark.value())
    read.batches.pop_back();
  if (has_bytes && read.batches.empty()) {
    set_.report_damage(key_);
    read.error = kafka::ErrorCode::kKafkaStorageError;
  }
  co_return read;
}

// One batch is added because the last record that is wanted may be anywhere in its batch.
std::int64_t BatchReader::estimated_bytes(std::int64_t records) const {
  return std::min(records, kReadBytesMax) * record_bytes_ + batch_bytes_;
}

void BatchReader::learn_sizes(const BatchRead& read) {
  const std::int64_t offsets = read.batches.back().last_offset + 1 - read.batches.front().first_offset;
  record_bytes_ = static_cast<std::int64_t>(read.records.size()) / offsets + 1;
  batch_bytes_ =
      static_cast<std::int64_t>(std::ranges::max(read.batches, {}, &LogBatch::size_bytes).size_bytes);
}

}  // namespace penstock::share
