#include "broker/storage/batch_scanner.h"

#include <algorithm>

#include <fmt/format.h>

#include "broker/storage/unsupported_format.h"

namespace penstock::storage {

namespace {

// How far behind a bad batch a good one is looked for.
constexpr std::int64_t kResyncBytesMax = 16 << 20;
// What may be checksummed for it.
constexpr std::int64_t kResyncWorkMax = 256 << 20;

}  // namespace

BatchScanner::BatchScanner(base::File& file, std::int64_t from, std::int64_t end, std::size_t window_bytes,
                           MayWait may_wait)
    : file_(file),
      end_(end),
      window_bytes_(window_bytes),
      may_wait_(may_wait),
      position_(from),
      next_(from) {}

base::Result<base::ByteSpan> BatchScanner::bytes_at(std::int64_t position, std::size_t wanted) {
  wanted = std::min(wanted, static_cast<std::size_t>(std::max<std::int64_t>(end_ - position, 0)));
  const auto window_end = window_at_ + static_cast<std::int64_t>(window_.size());
  if (position < window_at_ || position + static_cast<std::int64_t>(wanted) > window_end) {
    const auto left = static_cast<std::size_t>(std::max<std::int64_t>(end_ - position, 0));
    window_.resize(std::min(std::max(wanted, window_bytes_), left));
    window_at_ = position;
    const auto read =
        may_wait_ == MayWait::kYes ? file_.read_at(position, window_) : file_.read_cached(position, window_);
    if (!read) window_.clear();
    TRY_ASSIGN(const std::size_t got, read);
    if (got < window_.size()) {
      window_.clear();
      return base::fail(base::Errc::kConflict,
                        fmt::format("{} was truncated at position {} during a read", file_.path(),
                                    position + static_cast<std::int64_t>(got)));
    }
  }
  const auto skip = static_cast<std::size_t>(position - window_at_);
  return base::ByteSpan(window_).subspan(skip, std::min(wanted, window_.size() - skip));
}

base::Result<std::optional<kafka::RecordBatchView>> BatchScanner::next() {
  position_ = next_;
  if (position_ >= end_) return std::nullopt;
  TRY_ASSIGN(const base::ByteSpan bytes, bytes_at(position_, kafka::kBatchHeaderBytes));
  auto header = kafka::RecordBatchView::parse_header(bytes);
  if (!header) {
    const auto read = [this](std::int64_t position, std::size_t size) { return bytes_at(position, size); };
    TRY(reject_unsupported_format({file_.path(), end_, read}, position_));
    return base::fail(base::Errc::kCorrupt,
                      fmt::format("{} at position {}: {}", file_.path(), position_, header.error().what()));
  }
  const auto size = static_cast<std::int64_t>(header->size_bytes());
  // The base offset is not under the batch's CRC.
  if (size > end_ - position_ || header->last_offset_delta() < 0 ||
      header->base_offset() < kafka::Offset{0} ||
      header->base_offset().value() > INT64_MAX - header->last_offset_delta() - 1) {
    return base::fail(base::Errc::kCorrupt,
                      fmt::format("{} at position {}: batch of {} bytes is truncated or malformed",
                                  file_.path(), position_, size));
  }
  next_ = position_ + size;
  return *header;
}

base::Result<kafka::RecordBatchView> BatchScanner::whole() {
  TRY_ASSIGN(const base::ByteSpan bytes, bytes_at(position_, static_cast<std::size_t>(next_ - position_)));
  return kafka::RecordBatchView::parse(bytes);
}

base::Result<std::optional<std::int64_t>> find_valid_batch(base::File& file, std::int64_t from,
                                                           std::int64_t end) {
  base::Bytes bytes(static_cast<std::size_t>(std::clamp<std::int64_t>(end - from, 0, kResyncBytesMax)));
  TRY_ASSIGN(const std::size_t got, file.read_at(from, bytes));
  const auto found = find_valid_batch(base::ByteSpan(bytes.data(), got));
  if (!found) return std::nullopt;
  return from + static_cast<std::int64_t>(*found);
}

std::optional<std::size_t> find_valid_batch(base::ByteSpan bytes) {
  std::int64_t work = 0;
  for (std::size_t at = 0; at + kafka::kBatchHeaderBytes <= bytes.size() && work < kResyncWorkMax; ++at) {
    if (bytes[at + kafka::kBatchMagicAt] != kafka::kBatchMagic) continue;
    const auto batch = kafka::RecordBatchView::parse(bytes.subspan(at));
    if (!batch) continue;
    if (batch->is_crc_valid()) return at;
    work += static_cast<std::int64_t>(batch->size_bytes());
  }
  return std::nullopt;
}

}  // namespace penstock::storage
