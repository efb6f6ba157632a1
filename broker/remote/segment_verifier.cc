#include "broker/remote/segment_verifier.h"

#include <fmt/format.h>

#include "base/crc32c.h"

namespace penstock::remote {

SegmentVerifier::SegmentVerifier(const storage::LogView& view, std::size_t index, base::File& file,
                                 const storage::LeaderEpochCache& epochs)
    : segment_(*view.segment(index)),
      end_(view.end_of(index)),
      is_gapless_(view.is_gapless),
      epochs_(epochs),
      scanner_(file, 0, segment_.size_bytes(), storage::BatchScanner::kScanBytes),
      next_(segment_.base()),
      aborted_(view.segment(index), {.view = view, .i = index, .may_have_gaps = !view.is_gapless}) {}

base::Result<bool> SegmentVerifier::advance(std::int64_t bytes) {
  if (scanner_.next_position() == 0) {
    TRY_ASSIGN(const storage::AbortedList aborted, segment_.aborted());
    aborted_.set_index(storage::encode_aborted(aborted));
  }
  for (const std::int64_t until = scanner_.next_position() + bytes; scanner_.next_position() < until;) {
    const base::Result<bool> is_done = verify_next();
    if (!is_done) return base::fail(is_done.error().context(segment_.path()));
    if (*is_done) return true;
  }
  return false;
}

base::Result<bool> SegmentVerifier::verify_next() {
  TRY_ASSIGN(const auto header, scanner_.next());
  if (!header) {
    TRY(verify_end());
    return true;
  }
  TRY_ASSIGN(const kafka::RecordBatchView batch, scanner_.whole());
  // The CRC covers neither the base offset nor the leader epoch.
  const kafka::Offset first = batch.base_offset();
  const bool is_in_order = (is_gapless_ ? first == next_ : first >= next_) && first < end_;
  const auto epoch = epochs_.epoch_at(first);
  if (!batch.is_crc_valid() || !is_in_order || (epoch && *epoch != batch.leader_epoch())) {
    return base::fail(
        base::Errc::kCorrupt,
        fmt::format("the batch at position {} has a wrong CRC, offset or leader epoch", scanner_.position()));
  }
  next_ = batch.next_offset();
  TRY(aborted_.add(batch));
  digest_.add(batch);
  crc32c_ = base::crc32c(batch.bytes(), crc32c_);
  return false;
}

base::Result<> SegmentVerifier::verify_end() const {
  if (is_gapless_ ? next_ != end_ : next_ > end_)
    return base::fail(base::Errc::kCorrupt, fmt::format("it ends at offset {} instead of {}", next_, end_));
  if (aborted_.judge())
    return base::fail(base::Errc::kCorrupt, "its transaction index contradicts its batches");
  const auto sound = segment_.known_sound();
  if (sound && sound->digest.content() == digest_.content() && sound->digest.places() != digest_.places())
    return base::fail(base::Errc::kCorrupt, "an offset or a leader epoch has changed since it was written");
  return {};
}

}  // namespace penstock::remote
