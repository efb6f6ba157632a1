#include "cli/dump/batch_file.h"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>

#include <fmt/format.h>

namespace penstock::dump {

using base::Errc;
using base::Error;
using base::fail;
using base::Result;
using kafka::RecordBatchView;

namespace {

constexpr std::size_t kUpToMagicBytes = kafka::kBatchMagicAt + 1;
constexpr std::size_t kRecordsBytesMax = 1 << 30;  // Of one batch, decompressed.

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

// The bytes from `from` to `to` of the batch at `position`.
Result<> BatchFile::load(std::int64_t position, std::size_t from, std::size_t to) {
  batch_.resize(to);
  if (::fseeko(file_.get(), position + static_cast<std::int64_t>(from), SEEK_SET) == 0 &&
      std::fread(batch_.data() + from, 1, to - from, file_.get()) == to - from) {
    return {};
  }
  if (std::feof(file_.get()) != 0) return fail(Errc::kIo, path_ + " was cut while it was read");
  return fail(Error::from_errno(errno, "read " + path_));
}

Result<std::optional<RecordBatchView>> BatchFile::read(std::int64_t position) {
  if (position < 0 || size_ - position <= static_cast<std::int64_t>(kUpToMagicBytes)) return std::nullopt;
  TRY(load(position, 0, kUpToMagicBytes));
  const auto place = [&] { return fmt::format("{} at position {}", path_, position); };
  const std::int64_t bytes = *kafka::claimed_batch_bytes(batch_);
  if (bytes > size_ - position) return std::nullopt;
  if (bytes < static_cast<std::int64_t>(kUpToMagicBytes))
    return fail(Errc::kCorrupt, fmt::format("{}: no batch has {} bytes", place(), bytes));
  TRY(load(position, kUpToMagicBytes, static_cast<std::size_t>(bytes)));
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
