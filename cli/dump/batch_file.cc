#include "cli/dump/batch_file.h"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>

#include <fmt/format.h>

#include "base/crc32c.h"

namespace penstock::dump {

using base::Errc;
using base::Error;
using base::fail;
using base::Result;
using kafka::RecordBatchView;

namespace {

constexpr std::size_t kUpToMagicBytes = kafka::kBatchMagicAt + 1;
constexpr std::size_t kRecordsBytesMax = 1 << 30;  // Of one batch, decompressed.
constexpr std::int64_t kUncheckedBytesMax = 16 << 20;
constexpr std::int64_t kPieceBytes = 1 << 20;

}  // namespace

Result<BatchFile> BatchFile::open(const std::string& path, std::int64_t bytes_max) {
  BatchFile file;
  file.path_ = path;
  file.file_.reset(std::fopen(path.c_str(), "rb"));
  struct stat status{};
  if (!file.file_ || ::fstat(::fileno(file.file_.get()), &status) != 0)
    return fail(Error::from_errno(errno, "open " + path));
  file.size_ = std::min<std::int64_t>(status.st_size, bytes_max);
  return file;
}

Result<> BatchFile::load(std::int64_t position, std::size_t bytes) {
  batch_.resize(bytes);
  if (::fseeko(file_.get(), position, SEEK_SET) == 0 &&
      std::fread(batch_.data(), 1, bytes, file_.get()) == bytes) {
    return {};
  }
  if (std::feof(file_.get()) != 0) return fail(Errc::kIo, path_ + " was truncated while it was being read");
  return fail(Error::from_errno(errno, "read " + path_));
}

// Piece by piece.
Result<bool> BatchFile::has_right_checksum(std::int64_t position, std::int64_t bytes) {
  TRY(load(position, kafka::kBatchAttributesAt));
  const auto claimed = base::load_be<std::uint32_t>(batch_.data() + kafka::kBatchCrcAt);
  std::uint32_t crc = 0;
  for (std::int64_t at = kafka::kBatchAttributesAt; at < bytes; at += kPieceBytes) {
    TRY(load(position + at, static_cast<std::size_t>(std::min(kPieceBytes, bytes - at))));
    crc = base::crc32c(batch_, crc);
  }
  return crc == claimed;
}

Result<std::optional<RecordBatchView>> BatchFile::read(std::int64_t position) {
  if (position < 0 || size_ - position <= static_cast<std::int64_t>(kUpToMagicBytes)) return std::nullopt;
  TRY(load(position, kUpToMagicBytes));
  const auto place = [&] { return fmt::format("{} at position {}", path_, position); };
  const std::int64_t bytes = *kafka::claimed_batch_bytes(batch_);
  if (bytes > size_ - position) return std::nullopt;
  if (bytes < static_cast<std::int64_t>(kUpToMagicBytes))
    return fail(Errc::kCorrupt, fmt::format("{}: invalid batch size of {} bytes", place(), bytes));
  if (bytes > kUncheckedBytesMax) {
    TRY_ASSIGN(const bool is_right, has_right_checksum(position, bytes));
    if (!is_right)
      return fail(
          Errc::kCorrupt,
          fmt::format(
              "{}: corrupt batch: its size field says {} bytes, but the CRC of those bytes does not match",
              place(), bytes));
  }
  TRY(load(position, static_cast<std::size_t>(bytes)));
  const auto batch = RecordBatchView::parse(batch_);
  if (!batch) return fail(batch.error().context(place()));
  return *batch;
}

Result<> BatchFile::each_record(const RecordBatchView& batch,
                                const std::function<void(const kafka::Record&)>& take) {
  const auto place = [&] { return fmt::format("{} at offset {}", path_, batch.base_offset().value()); };
  const auto bytes = batch.records(*decompressor_, kRecordsBytesMax);
  if (!bytes) return fail(bytes.error().context(place()));
  kafka::RecordCursor cursor(batch, *bytes);
  for (kafka::Record record; cursor.next(record);) take(record);
  if (cursor.failed()) return fail(Errc::kCorrupt, fmt::format("{}: {}", place(), cursor.failure()));
  return {};
}

}  // namespace penstock::dump
