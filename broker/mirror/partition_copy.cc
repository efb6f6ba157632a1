#include "broker/mirror/partition_copy.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/aio/bulk_share.h"
#include "base/saturating.h"
#include "broker/replication/gap_guard.h"
#include "broker/replication/restored_append.h"
#include "kafka/decompression_memory.h"
#include "kafka/record_batch_builder.h"
#include "kafka/record_validation.h"

namespace penstock::mirror {

namespace {

static_assert(kCopiedProducerIdShift == replication::kProducerIdShift);

constexpr std::ptrdiff_t kComparedRecordsMax = 16;
// An observation that could be transient must repeat this often before it has consequences.
constexpr int kConfirmations = 3;

base::Bytes filler_batch(std::int64_t first, std::int64_t last) {
  kafka::RecordBatchOptions options;
  options.base_offset = kafka::Offset(first);
  return kafka::empty_batch(options, kafka::Offset(last), kafka::kNoTimestamp);
}

bool starts_with_old_format(base::ByteSpan records) {
  return records.size() > kafka::kBatchMagicAt && records[kafka::kBatchMagicAt] < kafka::kBatchMagic;
}

bool has_invalid_offsets(base::ByteSpan records) {
  kafka::BatchCursor cursor(records);
  for (auto next = cursor.next(); next && *next; next = cursor.next()) {
    if (!kafka::has_valid_offsets(**next)) return true;
  }
  return false;
}

void erase_producer(std::vector<OpenTransaction>& transactions, const kafka::RecordBatchView& batch) {
  std::erase_if(transactions,
                [&](const OpenTransaction& open) { return open.producer_id == batch.producer_id().value(); });
}

// Returns nothing if the batch cannot be read.
std::vector<RecordDigest> digests_at_offsets_of(const std::vector<RecordDigest>& wanted,
                                                const kafka::RecordBatchView& batch) {
  std::vector<RecordDigest> found;
  kafka::Decompressor decompressor;
  const auto visited = visit_record_digests(batch, decompressor, [&](const RecordDigest& digest) {
    if (found.size() < wanted.size() &&
        std::ranges::find(wanted, digest.offset, &RecordDigest::offset) != wanted.end())
      found.push_back(digest);
  });
  return visited ? found : std::vector<RecordDigest>();
}

}  // namespace

base::Result<LocalLog> LocalLog::of(std::int64_t start, std::int64_t end, base::ByteSpan last_batch) {
  LocalLog log{.start = start, .end = end};
  if (last_batch.empty()) return log;
  TRY_ASSIGN(const auto batch, kafka::RecordBatchView::parse(last_batch));
  kafka::Decompressor decompressor;
  const kafka::DecompressionScope scope(decompressor);
  std::int64_t records_left = batch.count();
  TRY(visit_record_digests(batch, decompressor, [&](const RecordDigest& digest) {
    if (--records_left < kComparedRecordsMax) log.last_records.push_back(digest);
  }));
  return log;
}

std::int64_t PartitionCopy::fetch_offset() const {
  if (mode_ == Mode::kSurvey) return survey_.fetch_offset();
  if (mode_ == Mode::kCheckTransactions) return checked_until_.value_or(local_.end);
  return mode_ == Mode::kCompare ? local_.last_records.front().offset : std::max(local_.end, skip_to_);
}

void PartitionCopy::set_rules(const CopyRules& rules) {
  rules_ = rules;
  sync_point_.raise(rules.synced_ms);
}

void PartitionCopy::on_local_log(LocalLog log) {
  local_ = std::move(log);
  survey_.on_local_log(local_.start, local_.end);
  need_ = Need::kFetch;
  mode_ = local_.last_records.empty() ? Mode::kCopy : Mode::kCompare;
  skip_to_ = 0;
  has_appended_ = false;
  ended_.clear();
  checked_until_.reset();
}

void PartitionCopy::restart() {
  if (need_ != Need::kStop) need_ = Need::kLocalLog;
}

void PartitionCopy::stop(std::string reason, std::string message) {
  need_ = Need::kStop;
  stop_reason_ = {std::move(reason), std::move(message)};
}

void PartitionCopy::count_corrupt_response(std::int64_t offset, std::string_view cause) {
  if (++corrupt_responses_ >= kConfirmations)
    stop("SourceCorrupt", fmt::format("the records after offset {} are corrupt: {}", offset, cause));
}

PartitionCopy::Step PartitionCopy::on_fetched(const FetchedPartition& fetched) {
  Step step;
  if (std::exchange(source_broker_, fetched.broker) != fetched.broker) survey_.discard();
  if (fetched.error == kafka::ErrorCode::kOffsetOutOfRange && mode_ != Mode::kSurvey) {
    need_ = Need::kSourceStart;
  } else if (fetched.error != kafka::ErrorCode::kNone || fetched.high_watermark < 0) {
    restart();
    step.backs_off = true;
  } else if (mode_ == Mode::kProbe) {
    mode_ = Mode::kCompare;
    rejections_ = 0;
    step.backs_off = true;
  } else if (has_invalid_offsets(fetched.records)) {
    count_corrupt_response(fetch_offset(), "a batch has an invalid offset range");
    step.backs_off = true;
  } else if (!gaps_.accepts(fetch_offset(), fetched.records)) {
    step.discarded_bytes = std::ssize(fetched.records);
  } else if (mode_ == Mode::kCheckTransactions) {
    check_transactions(fetched);
    step.discarded_bytes = std::ssize(fetched.records);
  } else if (mode_ == Mode::kSurvey) {
    // The last copied records are compared again, because the source may have changed meanwhile.
    if (!survey_.read(fetched.records)) restart();
    step.surveyed_bytes = std::ssize(fetched.records);
  } else if (mode_ == Mode::kCopy || compare(fetched, step)) {
    copy(fetched, step);
  }
  return step;
}

PartitionCopy::Step PartitionCopy::on_source_start(std::int64_t start) {
  const std::int64_t rejected = fetch_offset();
  need_ = Need::kFetch;
  if (start <= rejected) {
    // The log start only grows, so the offset was beyond the leader's log end. A leader that was elected
    // cleanly has every offset that a consumer has read, even while its high watermark is behind.
    if (++rejections_ >= kConfirmations)
      stop("Diverged", fmt::format("the source's log ends before offset {}, and the copy ends at {}. The "
                                   "source was truncated or recreated",
                                   rejected, local_.end));
    restart();
    return {.backs_off = true};
  }
  ended_.clear();
  checked_until_.reset();
  if (start > local_.end && local_.end > 0 && !prepare_skip(start)) return {};
  skip_to_ = start;
  std::erase_if(local_.last_records, [start](const RecordDigest& record) { return record.offset < start; });
  mode_ = local_.last_records.empty() ? Mode::kCopy : Mode::kCompare;
  return {};
}

// Returns whether the copy may continue at `start`. It then deletes all its records, so aborting its open
// transactions loses nothing more.
bool PartitionCopy::prepare_skip(std::int64_t start) {
  const bool may_skip = rules_.accepts_data_loss || rules_.skips_deleted_records;
  if (may_skip && has_appended_) {
    restart();
    return false;
  }
  if (may_skip && std::ssize(local_.open) <= start - local_.end) {
    ended_ = local_.open;
    return true;
  }
  stop("SourceDataLost",
       fmt::format(
           "the source has deleted the offsets {} to {} before they were copied{}", local_.end, start - 1,
           may_skip ? ", and they are too few to end the open transactions. Copy the topic again" : ""));
  return false;
}

// Compaction keeps a marker for as long as its transaction has a record.
void PartitionCopy::check_transactions(const FetchedPartition& fetched) {
  kafka::BatchCursor cursor(fetched.records);
  for (auto next = cursor.next(); next && *next && mode_ == Mode::kCheckTransactions; next = cursor.next()) {
    const kafka::RecordBatchView& batch = **next;
    const bool is_copied = batch.base_offset().value() < local_.end;
    std::erase_if(ended_, [&](const OpenTransaction& open) {
      return is_copied && batch.count() > 0 && open.producer_id == batch.producer_id().value() &&
             batch.last_offset().value() >= open.first_offset;
    });
    checked_until_ = batch.next_offset().value();
    if (batch.next_offset().value() >= local_.end) mode_ = Mode::kCopy;
  }
}

bool PartitionCopy::compare(const FetchedPartition& fetched, Step& step) {
  if (fetched.high_watermark < local_.end) mode_ = Mode::kProbe;
  bool has_batch = false;
  bool has_match = false;
  kafka::BatchCursor cursor(fetched.records);
  for (auto next = cursor.next(); next && *next && !has_match; next = cursor.next()) {
    const kafka::RecordBatchView& batch = **next;
    has_batch = true;
    if (!batch.is_crc_valid() || batch.base_offset().value() >= local_.end) break;
    for (const RecordDigest& theirs : digests_at_offsets_of(local_.last_records, batch)) {
      const auto ours = std::ranges::find(local_.last_records, theirs.offset, &RecordDigest::offset);
      has_match = true;
      if (ours->hash == theirs.hash) continue;
      stop("Diverged",
           fmt::format("the source now has another record at offset {}. It was truncated or recreated",
                       theirs.offset));
      return false;
    }
  }
  if (mode_ == Mode::kProbe) return false;
  if (!has_batch && !starts_with_old_format(fetched.records)) return false;
  step.is_unverified = !has_match;
  mode_ = Mode::kCopy;
  return true;
}

// Returns the whole batches that follow the local end. ERRORS: kUnsupported, kConflict and kCorrupt.
base::Result<base::ByteSpan> PartitionCopy::new_batches(base::ByteSpan records) {
  std::size_t first = 0;
  kafka::BatchCursor cursor(records);
  for (std::int64_t end = local_.end;;) {
    const std::size_t at = cursor.position();
    const bool is_old = starts_with_old_format(records.subspan(at));
    if (is_old && at == first)
      return base::fail(
          base::Errc::kUnsupported,
          fmt::format("the records after offset {} have message format {}, and only format 2 can be mirrored",
                      fetch_offset(), records[at + kafka::kBatchMagicAt]));
    if (is_old) return records.subspan(first, at - first);
    TRY_ASSIGN(const auto batch, cursor.next());
    if (!batch) return records.subspan(first, at - first);
    if (at == first && batch->next_offset().value() <= end) {
      first = cursor.position();
    } else if (batch->base_offset().value() < end) {
      return base::fail(at == first ? base::Errc::kConflict : base::Errc::kCorrupt,
                        fmt::format("the source's batch at offset {} overlaps the offsets below {}",
                                    batch->base_offset(), end));
    } else {
      end = batch->next_offset().value();
    }
  }
}

// A gap may hide a tombstone or a marker for a record that the copy has. Half of delete.retention.ms is kept
// as a margin, as in replication/gap_guard.h.
bool PartitionCopy::allows_gap(const FetchedPartition& fetched, base::ByteSpan& batches) {
  const std::int64_t behind_ms = base::saturating_sub(fetched.received_ms, sync_point_.synced_ms());
  if (local_.start == local_.end || behind_ms < rules_.delete_retention_ms / 2) return true;
  // The copy is about to delete every record for which it could miss something.
  if (skip_to_ > local_.end) return true;
  if (rules_.accepts_data_loss) {
    if (local_.open.empty() || checked_until_) return true;
    ended_ = local_.open;
    checked_until_ = std::max(std::ranges::min(ended_, {}, &OpenTransaction::first_offset).first_offset,
                              fetched.log_start);
    mode_ = Mode::kCheckTransactions;
    return false;
  }
  if (const auto bytes = survey_.proven_bytes(batches)) {
    batches = batches.first(*bytes);
    return !batches.empty();
  }
  if (survey_.start(fetched.log_start, fetched.high_watermark)) {
    mode_ = Mode::kSurvey;
    return false;
  }
  stop("SourceDataLost",
       fmt::format(
           "the source has compacted the offsets after {}, and the copy was behind for more than half of "
           "delete.retention.ms, so it may have missed tombstones or transaction markers",
           local_.end));
  return false;
}

// Returns abort markers for the offsets from `offset` up to `end`, and advances `offset`.
base::Bytes PartitionCopy::abort_ended(std::int64_t& offset, std::int64_t end, std::int64_t time_ms) {
  base::ByteWriter markers;
  for (; !ended_.empty() && offset < end; ended_.pop_back()) {
    const OpenTransaction& ended = ended_.back();
    kafka::RecordBatchOptions options;
    options.base_offset = kafka::Offset(offset++);
    options.producer_id = kafka::ProducerId(ended.producer_id);
    options.producer_epoch = kafka::ProducerEpoch(ended.producer_epoch);
    markers.write_bytes(kafka::end_transaction_marker(options, time_ms, false, ended.coordinator_epoch));
    std::erase_if(local_.open,
                  [&](const OpenTransaction& open) { return open.producer_id == ended.producer_id; });
  }
  return markers.take();
}

base::Bytes PartitionCopy::prepare_batches(base::ByteSpan batches, std::int64_t time_ms) {
  base::Bytes own;
  own.reserve(batches.size());
  const auto keep = [&own](base::ByteSpan bytes) { own.insert(own.end(), bytes.begin(), bytes.end()); };
  std::int64_t offset = local_.end;
  kafka::BatchCursor cursor(batches);
  for (auto next = cursor.next(); next && *next; next = cursor.next()) {
    const kafka::RecordBatchView& batch = **next;
    if (!ended_.empty()) keep(abort_ended(offset, batch.base_offset().value(), time_ms));
    offset = batch.next_offset().value();
    erase_producer(ended_, batch);
    if (batch.is_control()) erase_producer(local_.open, batch);
    // Consumers would skip a foreign control batch, but the log would take it for a marker.
    if (is_foreign_control_batch(batch) && batch.is_crc_valid()) {
      keep(filler_batch(batch.base_offset().value(), batch.last_offset().value()));
    } else {
      keep(batch.bytes());
    }
  }
  return own;
}

base::Result<> PartitionCopy::append(base::Bytes batches, Step& step) {
  // The partition's reactor serves no client while it checks and writes a run.
  TRY_ASSIGN(const auto runs, replication::prepare_chunk(batches, aio::BulkShare::kSliceBytes));
  for (const replication::RestoredRun& run : runs) {
    step.appends.push_back(replication::make_restored_append(kafka::Offset(local_.end), run.batches));
    local_.end = run.end_offset;
    has_appended_ = true;
  }
  return {};
}

void PartitionCopy::copy(const FetchedPartition& fetched, Step& step) {
  const std::int64_t position = fetch_offset();
  if (local_.start == local_.end) sync_point_.raise(fetched.requested_ms);
  auto batches = new_batches(fetched.has_disk_space ? fetched.records : base::ByteSpan());
  step.backs_off = !fetched.has_disk_space;
  if (batches && replication::has_offset_gap(*batches, kafka::Offset(position)) &&
      !allows_gap(fetched, *batches))
    return;
  base::Bytes own = prepare_batches(batches.value_or(base::ByteSpan()), fetched.received_ms);
  // A source that has deleted all its records starts where it ends, and the copy must end there too.
  if (batches && own.empty() && skip_to_ > local_.end && fetched.high_watermark == skip_to_) {
    std::int64_t offset = local_.end;
    own = abort_ended(offset, skip_to_, fetched.received_ms);
    const base::Bytes filler = offset < skip_to_ ? filler_batch(skip_to_ - 1, skip_to_ - 1) : base::Bytes();
    own.insert(own.end(), filler.begin(), filler.end());
  }
  const base::Result<> appended = batches ? append(std::move(own), step) : base::fail(batches.error());
  if (!appended) {
    const base::Errc code = appended.error().code();
    if (code == base::Errc::kConflict) return stop("Diverged", appended.error().what());
    if (!batches && code == base::Errc::kUnsupported)
      return stop("UnsupportedFormat", appended.error().what());
    count_corrupt_response(position, appended.error().what());
    // The list of open transactions has changed, although nothing is appended.
    if (batches) restart();
    step.backs_off = true;
    return;
  }
  corrupt_responses_ = rejections_ = 0;
  survey_.on_appended(*batches);
  sync_point_.observe(local_.end, fetched.high_watermark, fetched.requested_ms);
  if (fetched.log_start > local_.start && fetched.log_start <= local_.end)
    step.log_start = local_.start = fetched.log_start;
}

}  // namespace penstock::mirror
