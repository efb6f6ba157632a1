#include "base/objects/upload_source.h"

#include <algorithm>

#include <fmt/core.h>

#include "base/aio/sleep.h"
#include "base/crc32c.h"
#include "base/objects/store_try.h"

namespace penstock::objects {

namespace {

// A scan gives up its thread after this much, so that it delays neither other blocking work nor a shutdown.
constexpr std::int64_t kScanStepBytes = 8 << 20;

}  // namespace

UploadSource::UploadSource(aio::Reactor& reactor, base::ByteSpan content)
    : reactor_(reactor), content_(content), size_bytes_(std::ssize(content)) {}

UploadSource::UploadSource(aio::Reactor& reactor, const FileRange& range)
    : reactor_(reactor), range_(&range), size_bytes_(range.size_bytes), buffer_(piece_bytes(0)) {}

StoreResult<> UploadSource::verify(std::uint32_t crc32c) const {
  if (expected_crc32c().value_or(crc32c) == crc32c) return {};
  return store_failure(Fault::kCorrupt, fmt::format("the CRC-32C of {} is {:08x}, but {:08x} was expected",
                                                    range_->file->path(), crc32c, *range_->crc32c));
}

std::size_t UploadSource::piece_bytes(std::int64_t position) const {
  return static_cast<std::size_t>(std::min(kPieceBytes, size_bytes_ - position));
}

StoreResult<base::ByteSpan> UploadSource::read_blocking(std::int64_t position) {
  if (range_ == nullptr) return content_.subspan(static_cast<std::size_t>(position), piece_bytes(position));
  const auto piece = std::span(buffer_).first(piece_bytes(position));
  const auto count = range_->file->read_at(range_->position + position, piece);
  if (!count) return store_failure(Fault::kLocalIo, count.error().what());
  if (*count == piece.size()) return piece;
  return store_failure(Fault::kLocalIo, fmt::format("{} ends before position {}", range_->file->path(),
                                                    range_->position + size_bytes_));
}

aio::Task<StoreResult<base::ByteSpan>> UploadSource::read_piece(std::int64_t position) {
  if (range_ == nullptr) co_return read_blocking(position);
  const auto piece = std::span(buffer_).first(piece_bytes(position));
  if (range_->file->read_cached(range_->position + position, piece).value_or(0) == piece.size())
    co_return base::ByteSpan(piece);
  co_return co_await aio::run_blocking(reactor_, [&] { return read_blocking(position); });
}

aio::Task<StoreResult<std::uint32_t>> UploadSource::scan(Consumer consume, aio::CancelToken cancel) {
  std::uint32_t crc32c = 0;
  std::int64_t position = 0;
  const auto step = [&]() -> StoreResult<> {
    const std::int64_t end = std::min(size_bytes_, position + kScanStepBytes);
    while (position < end) {
      TRY_ASSIGN(const base::ByteSpan piece, read_blocking(position));
      crc32c = base::crc32c(piece, crc32c);
      TRY(consume(position, piece));
      position += std::ssize(piece);
    }
    return {};
  };
  while (position < size_bytes_) {
    STORE_CO_TRY(co_await aio::run_blocking(reactor_, step));
    if (cancel.is_cancelled()) co_return store_failure(Fault::kCancelled, "cancelled");
  }
  STORE_CO_TRY(verify(crc32c));
  co_return crc32c;
}

}  // namespace penstock::objects
