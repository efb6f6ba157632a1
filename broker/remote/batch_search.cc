#include "broker/remote/batch_search.h"

#include <algorithm>

#include <fmt/format.h>

#include "broker/storage/log_view.h"
#include "kafka/record_batch.h"

namespace penstock::remote {

namespace {

// Iterates over the batches that have an offset at or after `from`.
class VerifiedBatches {
 public:
  VerifiedBatches(base::ByteSpan bytes, kafka::Offset from, const OffsetBounds& bounds)
      : bytes_(bytes), from_(from), bounds_(bounds), next_offset_(bounds.start) {}

  // Skipped batches are verified too, because a corrupt offset delta could hide the wanted records.
  base::Result<std::optional<kafka::RecordBatchView>> next() {
    while (true) {
      TRY_ASSIGN(const auto batch, kafka::BatchCursor(bytes_.subspan(position_)).next());
      if (!batch) return std::nullopt;
      const kafka::Offset base = batch->base_offset();
      const base::ByteSpan rest = bytes_.subspan(position_ + batch->size_bytes());
      bool is_valid = batch->is_crc_valid() && base >= next_offset_ && base < bounds_.end &&
                      batch->next_offset() <= bounds_.end;
      // Compaction leaves gaps, but so does a base offset that corruption has raised. Only the latter
      // overlaps the next batch.
      if (is_valid && base > std::max(next_offset_, from_)) {
        const bool has_successor = rest.size() >= sizeof(std::int64_t);
        if (!has_successor && !bounds_.reaches_end_of_object) return std::nullopt;
        is_valid =
            (position_ > 0 || !bounds_.is_indexed) &&
            (!has_successor || base::load_be<std::int64_t>(rest.data()) >= batch->next_offset().value());
      }
      if (!is_valid) {
        return base::fail(base::Errc::kCorrupt,
                          fmt::format("the batch at offset {} has a wrong CRC or is out of order", base));
      }
      position_ += batch->size_bytes();
      next_offset_ = batch->next_offset();
      if (next_offset_ > from_) return batch;
    }
  }

  // Call this after next() has returned no batch.
  MoreBytes more() const {
    const base::ByteSpan rest = bytes_.subspan(position_);
    auto wanted = static_cast<std::size_t>(
        std::max<std::int64_t>(kafka::claimed_batch_bytes(rest).value_or(0), kafka::kBatchHeaderBytes));
    if (wanted <= rest.size()) wanted += sizeof(std::int64_t);  // The next batch's offset is missing.
    return {position_, wanted, next_offset_};
  }

 private:
  base::ByteSpan bytes_;
  kafka::Offset from_;
  OffsetBounds bounds_;
  std::size_t position_ = 0;
  kafka::Offset next_offset_;
};

}  // namespace

base::Result<SelectedBatches> select_batches(base::ByteSpan bytes, const storage::ReadRequest& request,
                                             const OffsetBounds& bounds) {
  SelectedBatches selected{.end = request.from};
  VerifiedBatches batches(bytes, request.from, bounds);
  while (selected.end < request.end) {
    const bool is_first = selected.records.empty();
    const auto next = batches.next();
    // The batches before corruption are still served. The next read starts at it and fails.
    if (!next && is_first) return base::fail(next.error());
    if (next && !*next && is_first) selected.more = batches.more();
    if (!next || !*next || (*next)->next_offset() > request.end) break;
    const kafka::RecordBatchView& batch = **next;
    const std::size_t size_bytes = selected.records.size() + batch.size_bytes();
    const bool is_required = is_first && request.is_one_batch_required;
    if (static_cast<std::int64_t>(size_bytes) > request.bytes_max && !is_required) break;
    selected.records = {is_first ? batch.bytes().data() : selected.records.data(), size_bytes};
    selected.end = batch.next_offset();
  }
  return selected;
}

base::Result<TimestampMatch> find_timestamp(base::ByteSpan bytes, std::int64_t timestamp_ms,
                                            kafka::Offset from, kafka::Offset end,
                                            const OffsetBounds& bounds) {
  VerifiedBatches batches(bytes, from, bounds);
  for (kafka::Offset searched = from; searched < end;) {
    TRY_ASSIGN(const auto batch, batches.next());
    if (!batch) return TimestampMatch{.more = batches.more()};
    searched = batch->next_offset();
    if (batch->max_timestamp() < timestamp_ms) continue;
    TRY_ASSIGN(const auto found, storage::find_timestamp_in_batch(*batch, timestamp_ms, from));
    if (found && found->offset < end) return TimestampMatch{.found = found};
  }
  return TimestampMatch{};
}

}  // namespace penstock::remote
