#include "broker/mirror/partition_copy.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/saturating.h"
#include "broker/replication/gap_guard.h"
#include "broker/replication/restored_append.h"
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

// Consumers would skip a foreign control batch, but the log would take it for a marker.
base::Bytes without_foreign_controls(base::ByteSpan batches) {
  base::Bytes kept;
  kept.reserve(batches.size());
  kafka::BatchCursor cursor(batches);
  for (auto next = cursor.next(); next && *next; next = cursor.next()) {
    const kafka::RecordBatchView& batch = **next;
    base::Bytes filler;
    if (is_foreign_control_batch(batch) && batch.is_crc_valid())
      filler = filler_batch(batch.base_offset().value(), batch.last_offset().value());
    const base::ByteSpan bytes = filler.empty() ? batch.bytes() : base::ByteSpan(filler);
    kept.insert(kept.end(), bytes.begin(), bytes.end());
  }
  return kept;
}

}  // namespace

base::Result<LocalLog> LocalLog::of(std::int64_t start, std::int64_t end, base::ByteSpan last_batch) {
  LocalLog log{.start = start, .end = end};
  if (last_batch.empty()) return log;
  TRY_ASSIGN(const auto batch, kafka::RecordBatchView::parse(last_batch));
  TRY_ASSIGN(const auto digests, digest_records(batch));
  log.last_records.assign(digests.end() - std::min(std::ssize(digests), kComparedRecordsMax), digests.end());
  return log;
}

std::int64_t PartitionCopy::fetch_offset() const {
  return mode_ == Mode::kCompare ? local_.last_records.front().offset : std::max(local_.end, skip_to_);
}

void PartitionCopy::set_rules(const CopyRules& rules) {
  rules_ = rules;
  sync_point_.raise(rules.synced_ms);
}

void PartitionCopy::on_local_log(LocalLog log) {
  local_ = std::move(log);
  need_ = Need::kFetch;
  mode_ = local_.last_records.empty() ? Mode::kCopy : Mode::kCompare;
  skip_to_ = 0;
}

void PartitionCopy::restart() {
  if (need_ != Need::kStop) need_ = Need::kLocalLog;
}

void PartitionCopy::stop(std::string reason, std::string message) {
  need_ = Need::kStop;
  stop_reason_ = {std::move(reason), std::move(message)};
}

PartitionCopy::Step PartitionCopy::on_fetched(const FetchedPartition& fetched) {
  Step step;
  if (fetched.error == kafka::ErrorCode::kOffsetOutOfRange) {
    need_ = Need::kSourceStart;
  } else if (fetched.error != kafka::ErrorCode::kNone || fetched.high_watermark < 0) {
    restart();
    step.backs_off = true;
  } else if (mode_ == Mode::kProbe) {
    mode_ = Mode::kCompare;
    rejections_ = 0;
    step.backs_off = true;
  } else if (!gaps_.accepts(fetch_offset(), fetched.records)) {
    step.discarded_bytes = std::ssize(fetched.records);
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
  if (start > local_.end && local_.end > 0 && !rules_.accepts_data_loss) {
    stop("SourceDataLost", fmt::format("the source has deleted the offsets {} to {} before they were copied",
                                       local_.end, start - 1));
    return {};
  }
  skip_to_ = start;
  std::erase_if(local_.last_records, [start](const RecordDigest& record) { return record.offset < start; });
  mode_ = local_.last_records.empty() ? Mode::kCopy : Mode::kCompare;
  return {};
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
    for (const RecordDigest& theirs : digest_records(batch).value_or(std::vector<RecordDigest>())) {
      const auto ours = std::ranges::find(local_.last_records, theirs.offset, &RecordDigest::offset);
      if (ours == local_.last_records.end()) continue;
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
bool PartitionCopy::allows_gap(const FetchedPartition& fetched) {
  const std::int64_t behind_ms = base::saturating_sub(fetched.received_ms, sync_point_.synced_ms());
  if (local_.start == local_.end || rules_.accepts_data_loss || behind_ms < rules_.delete_retention_ms / 2)
    return true;
  stop("SourceDataLost",
       fmt::format(
           "the source has compacted the offsets after {}, and the copy was behind for more than half of "
           "delete.retention.ms, so it may have missed tombstones or transaction markers",
           local_.end));
  return false;
}

base::Result<> PartitionCopy::append(base::ByteSpan batches, Step& step) {
  base::Bytes own = without_foreign_controls(batches);
  TRY_ASSIGN(const auto runs, replication::prepare_chunk(own));
  for (const replication::RestoredRun& run : runs) {
    step.appends.push_back(replication::make_restored_append(kafka::Offset(local_.end), run.batches));
    local_.end = run.end_offset;
  }
  return {};
}

void PartitionCopy::copy(const FetchedPartition& fetched, Step& step) {
  const std::int64_t position = fetch_offset();
  if (local_.start == local_.end) sync_point_.raise(fetched.requested_ms);
  auto batches = new_batches(fetched.records);
  // A source that has deleted all its records starts where it ends, and the copy must end there too.
  const bool is_source_empty = skip_to_ > local_.end && fetched.high_watermark == skip_to_;
  base::Bytes filler;
  if (batches && batches->empty() && is_source_empty)
    batches = filler = filler_batch(skip_to_ - 1, skip_to_ - 1);
  if (batches && replication::has_offset_gap(*batches, kafka::Offset(position)) && !allows_gap(fetched))
    return;
  const base::Result<> appended = batches ? append(*batches, step) : base::fail(batches.error());
  if (!appended) {
    const base::Errc code = appended.error().code();
    if (code == base::Errc::kConflict) return stop("Diverged", appended.error().what());
    if (!batches && code == base::Errc::kUnsupported)
      return stop("UnsupportedFormat", appended.error().what());
    if (++corrupt_responses_ >= kConfirmations)
      stop("SourceCorrupt",
           fmt::format("the records after offset {} are corrupt: {}", position, appended.error().what()));
    step.backs_off = true;
    return;
  }
  corrupt_responses_ = rejections_ = 0;
  sync_point_.observe(local_.end, fetched.high_watermark, fetched.requested_ms);
  if (fetched.log_start > local_.start && fetched.log_start <= local_.end)
    step.log_start = local_.start = fetched.log_start;
}

}  // namespace penstock::mirror
