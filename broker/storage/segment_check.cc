#include "broker/storage/segment_check.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/crc32c.h"
#include "broker/storage/batch_scanner.h"
#include "broker/storage/unsupported_format.h"

namespace penstock::storage {

namespace {

using base::Errc;

constexpr std::size_t kWindowBytes = 256 << 10;
// What is looked through at once for a whole batch behind damage.
constexpr std::int64_t kSearchBytes = 4 << 20;
constexpr std::size_t kCheckedBlockBytes = 4096;
// A device that has lost more in one segment fails as a whole, and each such read may take seconds.
constexpr int kUnreadableMax = 64;
// More stretches than that are one, up to the end.
constexpr std::size_t kStretchesMax = 100;

base::Result<base::Bytes> read_uncached(base::Disk& disk, const std::string& path) {
  TRY_ASSIGN(const auto file, disk.open_uncached(path));
  TRY_ASSIGN(const std::int64_t size, file->size());
  if (size > kSideFileBytesMax) return base::fail(Errc::kCorrupt, path + " is too large");
  base::Bytes content(static_cast<std::size_t>(size));
  TRY_ASSIGN(const std::size_t got, file->read_at(0, content));
  content.resize(got);
  return content;
}

}  // namespace

// --- The indexes -------------------------------------------------------------------------------------------

base::Result<> SegmentCheck::Indexes::load(const Segment& segment) {
  base_ = segment.base();
  base::Disk& disk = segment.log_files()->disk;
  for (const auto& [suffix, into] : {std::pair{".index", &offsets_}, std::pair{".timeindex", &times_}}) {
    auto content = read_uncached(disk, segment.log_files()->path(base_, suffix));
    if (!content && content.error().code() == Errc::kLimitExceeded) return base::fail(content.error());
    is_damaged_ |= !content.has_value();
    if (content) *into = std::move(*content);
  }
  return {};
}

void SegmentCheck::Indexes::add(const kafka::RecordBatchView& batch, std::int64_t position) {
  const std::int64_t first = batch.base_offset() - base_;
  const std::int64_t last = batch.last_offset() - base_;
  largest_timestamp_ = std::max(largest_timestamp_, batch.max_timestamp());
  if (promised_ >= 0 && last >= promised_) {
    is_damaged_ |= last != promised_;
    promised_ = -1;
  }
  if (offsets_at_ + OffsetIndex::kEntryBytes <= offsets_.size()) {
    const std::uint8_t* entry = offsets_.data() + offsets_at_;
    const auto at = base::load_be<std::int32_t>(entry + 4);
    if (at <= position) {
      const auto offset = base::load_be<std::int32_t>(entry);
      is_damaged_ |= at != position || offset < last || promised_ >= 0;
      if (offset > last) promised_ = offset;
      offsets_at_ += OffsetIndex::kEntryBytes;
    }
  }
  while (times_at_ + TimeIndex::kEntryBytes <= times_.size()) {
    const std::uint8_t* entry = times_.data() + times_at_;
    const auto offset = base::load_be<std::int32_t>(entry + 8);
    if (offset > last) break;
    is_damaged_ |= offset < first || base::load_be<std::int64_t>(entry) != batch.max_timestamp();
    times_at_ += TimeIndex::kEntryBytes;
  }
}

bool SegmentCheck::Indexes::are_sound() const {
  // The last entry of the time index must hold the largest timestamp, or retention deletes too early.
  if (largest_timestamp_ > std::max<std::int64_t>(TimeIndex::decode(base_, times_).last_timestamp(), 0))
    return false;
  return !is_damaged_ && promised_ < 0 && offsets_at_ == offsets_.size() && times_at_ == times_.size();
}

// --- Reading -----------------------------------------------------------------------------------------------

LeaderEpochCache SegmentCheck::epochs_of(const Log& log, Offset from, Offset to) {
  LeaderEpochCache epochs;
  for (Offset at = std::max(from, log.log_start_offset()); at < to;) {
    const auto epoch = log.epoch_at(at);
    if (!epoch) break;
    epochs.assign(*epoch, at);
    const Offset next = log.end_offset_for_epoch(*epoch).end_offset;
    if (next <= at) break;  // The log has become shorter.
    at = next;
  }
  return epochs;
}

SegmentCheck::Expected SegmentCheck::expect(const Log& log, const LogView& view, std::size_t i) {
  const Segment& segment = *view.segment(i);
  Expected expected{.end = view.end_of(i),
                    .epochs = epochs_of(log, segment.base(), view.end_of(i)),
                    .digest = {},
                    .where = {.view = view,
                              .i = i,
                              .may_have_gaps = log.cleaned_until() ? segment.base() < *log.cleaned_until()
                                                                   : log.config().may_be_compacted()}};
  if (const auto sound = segment.known_sound()) expected.digest = sound->digest;
  return expected;
}

SegmentCheck::SegmentCheck(SegmentPtr segment, Expected expected)
    : segment_(std::move(segment)),
      expected_(std::move(expected)),
      next_(segment_->base()),
      transactions_(segment_, expected_.where) {}

base::Result<> SegmentCheck::open() {
  TRY_ASSIGN(auto file, segment_->open_uncached());
  TRY(segment_->save_side_files());  // Else they may still be on their way.
  TRY(indexes_.load(*segment_));
  auto aborted =
      read_uncached(segment_->log_files()->disk, segment_->log_files()->path(segment_->base(), ".txnindex"));
  if (!aborted && aborted.error().code() == Errc::kLimitExceeded) return base::fail(aborted.error());
  std::optional<base::Bytes> index;
  if (aborted) index = std::move(*aborted);
  if (!aborted && aborted.error().code() == Errc::kNotFound) index.emplace();
  transactions_.set_index(std::move(index));
  file_ = std::move(file);
  return {};
}

// Blocks that the device cannot read come as zeros, which are no batch.
base::Result<std::size_t> SegmentCheck::read(std::int64_t position, std::span<std::uint8_t> bytes) {
  bytes_read_ += static_cast<std::int64_t>(bytes.size());
  auto got = file_->read_at(position, bytes);
  if (got || got.error().code() != Errc::kIo) return got;
  std::size_t done = 0;
  while (done < bytes.size()) {
    const std::int64_t at = position + static_cast<std::int64_t>(done);
    const std::size_t left = kCheckedBlockBytes - static_cast<std::size_t>(at) % kCheckedBlockBytes;
    const auto block = bytes.subspan(done, std::min(left, bytes.size() - done));
    got = file_->read_at(at, block);
    if (!got) {
      if (++unreadable_ > kUnreadableMax) return got;
      std::ranges::fill(block, std::uint8_t{0});
    } else if (*got < block.size()) {
      return done + *got;
    }
    done += block.size();
  }
  return done;
}

// What is at hand from there on: `least` bytes, or fewer at the end of the segment.
base::Result<base::ByteSpan> SegmentCheck::bytes_at(std::int64_t position, std::size_t least) {
  const std::int64_t left = segment_->size_bytes() - position;
  least = std::min(least, static_cast<std::size_t>(left));
  const auto at_hand = [&] {
    const std::int64_t skip = position - window_at_;
    if (skip < 0 || skip > static_cast<std::int64_t>(window_.size())) return base::ByteSpan{};
    return base::ByteSpan(window_).subspan(static_cast<std::size_t>(skip));
  };
  if (const base::ByteSpan found = at_hand(); !found.empty() && found.size() >= least) return found;
  window_.resize(static_cast<std::size_t>(std::min<std::int64_t>(left, kWindowBytes)));
  window_at_ = position;
  auto got = read(position, window_);
  window_.resize(got.value_or(0));
  TRY(got);
  if (window_.size() < least && segment_->files()->is_gone)
    return base::fail(Errc::kConflict, segment_->path() + " was deleted or replaced");
  return at_hand();
}

// --- Batches -----------------------------------------------------------------------------------------------

base::Result<bool> SegmentCheck::advance(std::int64_t bytes) {
  if (!file_) TRY(open());
  const std::int64_t until = bytes_read_ + bytes;
  while (bytes_read_ < until) {
    if (position_ >= segment_->size_bytes()) {
      finish();
      return true;
    }
    if (searched_from_) {
      TRY(search());
    } else if (summed_to_ < 0) {
      TRY(begin_batch());
    } else {
      TRY(sum_up());
    }
  }
  return false;
}

std::string SegmentCheck::fault_of_header(base::ByteSpan header, std::int64_t position) const {
  const auto view = kafka::RecordBatchView::parse_header(header);
  if (!view) return view.error().what();
  const auto size = static_cast<std::int64_t>(view->size_bytes());
  if (size > segment_->size_bytes() - position) return fmt::format("batch of {} bytes is truncated", size);
  if (view->last_offset_delta() < 0) return "batch has a negative last offset delta";
  return {};
}

base::Result<> SegmentCheck::begin_batch() {
  TRY_ASSIGN(const base::ByteSpan bytes, bytes_at(position_, kafka::kBatchHeaderBytes));
  const base::ByteSpan header = bytes.first(std::min(bytes.size(), kafka::kBatchHeaderBytes));
  if (std::string fault = fault_of_header(header, position_); !fault.empty()) {
    const auto read = [this](std::int64_t position, std::size_t size) { return bytes_at(position, size); };
    TRY(reject_unsupported_format({segment_->path(), segment_->size_bytes(), read}, position_));
    note_damage({position_, next_}, std::move(fault));
    searched_from_ = position_ + 1;
    return {};
  }
  std::ranges::copy(header, header_.begin());
  sum_ = 0;
  summed_to_ = position_ + static_cast<std::int64_t>(kafka::kBatchAttributesAt);
  return {};
}

// Of a large batch a window at a time.
base::Result<> SegmentCheck::sum_up() {
  const std::int64_t end = position_ + static_cast<std::int64_t>(batch().size_bytes());
  TRY_ASSIGN(const base::ByteSpan bytes, bytes_at(summed_to_, 1));
  const auto taken = std::min<std::int64_t>(static_cast<std::int64_t>(bytes.size()), end - summed_to_);
  sum_ = base::crc32c(bytes.first(static_cast<std::size_t>(taken)), sum_);
  summed_to_ += taken;
  if (taken == 0) {  // The file is shorter than it was.
    note_damage({position_, next_}, "unexpected end of file");
    position_ = segment_->size_bytes();
    return {};
  }
  return summed_to_ == end ? end_batch() : base::Result<>{};
}

std::string SegmentCheck::fault_of_epoch() const {
  if (expected_.digest) return {};  // That knows more.
  const auto epoch = expected_.epochs.epoch_at(batch().base_offset());
  if (!epoch || *epoch == batch().leader_epoch()) return {};
  return fmt::format("batch has leader epoch {}, expected {}", batch().leader_epoch(), *epoch);
}

base::Result<> SegmentCheck::end_batch() {
  summed_to_ = -1;
  const kafka::RecordBatchView view = batch();
  if (view.crc() != sum_) {
    note_damage({position_, next_},
                fmt::format("CRC mismatch: computed {:08x}, stored {:08x}", sum_, view.crc()));
    return skip_damaged_batch();
  }
  const std::int64_t end = position_ + static_cast<std::int64_t>(view.size_bytes());
  const bool is_before = view.base_offset() < next_;
  // The sum must not overflow.
  const bool is_behind =
      !is_before && view.base_offset() > expected_.end - (std::int64_t{view.last_offset_delta()} + 1);
  if (std::string fault = is_before || is_behind ? "" : fault_of_epoch(); !fault.empty()) {
    note_damage({position_, next_}, std::move(fault));
  } else if (is_before || is_behind) {
    // Either this one's offset is too low, or that of the one before was too high.
    const Seen first = is_before && before_ ? *before_ : Seen{position_, next_};
    next_ = first.from;
    note_damage(first, fmt::format("offset {} is out of order", view.base_offset()));
  } else {
    if (view.base_offset() > next_ && segment_->is_incomplete() && !expected_.where.may_have_gaps)
      note_damage({position_, next_}, "the batches are missing");
    note_sound_batch();
    TRY(note_transaction());
  }
  position_ = end;
  return {};
}

void SegmentCheck::note_sound_batch() {
  const kafka::RecordBatchView view = batch();
  if (std::exchange(is_in_damage_, false)) {
    verdict_.damage.back().to = view.base_offset();
    verdict_.damage.back().end_position = position_;
  }
  verdict_.digest.add(view);
  indexes_.add(view, position_);
  before_ = Seen{position_, next_};
  next_ = view.next_offset();
}

base::Result<> SegmentCheck::note_transaction() {
  constexpr std::size_t kMarkerBytesMax = 4096;
  kafka::RecordBatchView view = batch();
  if (view.is_control()) {
    if (view.size_bytes() > kMarkerBytesMax) return {};
    TRY_ASSIGN(const base::ByteSpan bytes, bytes_at(position_, view.size_bytes()));
    TRY_ASSIGN(view, kafka::RecordBatchView::parse(bytes));
  }
  return transactions_.add(view);
}

void SegmentCheck::note_damage(const Seen& first, std::string reason) {
  std::vector<Damage>& found = verdict_.damage;
  before_.reset();
  if (std::exchange(is_in_damage_, true)) return;
  const bool is_one =
      !found.empty() && (found.back().end_position == first.position || found.size() == kStretchesMax);
  if (is_one) return;
  found.push_back({.from = first.from, .position = first.position, .reason = std::move(reason)});
}

// Its length is under the checksum too, but more often than not it is right.
base::Result<> SegmentCheck::skip_damaged_batch() {
  const std::int64_t end = position_ + static_cast<std::int64_t>(batch().size_bytes());
  bool is_next_there = end == segment_->size_bytes();
  if (!is_next_there) {
    TRY_ASSIGN(const base::ByteSpan bytes, bytes_at(end, kafka::kBatchHeaderBytes));
    const base::ByteSpan header = bytes.first(std::min(bytes.size(), kafka::kBatchHeaderBytes));
    is_next_there = fault_of_header(header, end).empty();
  }
  if (is_next_there) {
    position_ = end;
  } else {
    searched_from_ = position_ + 1;
  }
  return {};
}

// Not what a client has packed into a record, which has offsets of its own.
base::Result<> SegmentCheck::search() {
  const std::int64_t size = segment_->size_bytes();
  base::Bytes bytes(static_cast<std::size_t>(std::min(size - *searched_from_, kSearchBytes)));
  TRY_ASSIGN(const std::size_t got, read(*searched_from_, bytes));
  std::size_t from = 0;
  while (const auto found = find_valid_batch(base::ByteSpan(bytes).first(got).subspan(from))) {
    from += *found;
    const auto view = *kafka::RecordBatchView::parse_header(base::ByteSpan(bytes).subspan(from));
    if (view.base_offset() >= next_ && view.base_offset() < expected_.end) {
      position_ = *std::exchange(searched_from_, std::nullopt) + static_cast<std::int64_t>(from);
      return {};
    }
    ++from;
  }
  *searched_from_ += static_cast<std::int64_t>(bytes.size());
  if (*searched_from_ < size) return {};
  searched_from_.reset();
  position_ = size;
  return {};
}

void SegmentCheck::finish() {
  std::vector<Damage>& found = verdict_.damage;
  if (segment_->is_incomplete() || (next_ < expected_.end && expected_.where.view.is_gapless))
    note_damage({segment_->size_bytes(), next_}, "the batches are missing");
  if (std::exchange(is_in_damage_, false)) {
    found.back().to = expected_.end;
    found.back().end_position = segment_->size_bytes();
  }
  const auto& known = expected_.digest;
  // With other checksums it is of another content, and says nothing.
  if (found.empty() && known && known->content() == verdict_.digest.content() && *known != verdict_.digest) {
    found.push_back({.from = segment_->base(),
                     .to = expected_.end,
                     .position = 0,
                     .end_position = segment_->size_bytes(),
                     .reason = "a batch's offset or leader epoch has changed since the last check"});
  }
  if (!found.empty()) return;
  verdict_.are_indexes_damaged = !indexes_.are_sound();
  verdict_.aborted = transactions_.judge();
}

}  // namespace penstock::storage
