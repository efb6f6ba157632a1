#include "broker/storage/active_file.h"

#include <fmt/format.h>

#include <utility>

#include "broker/storage/log_files.h"

namespace penstock::storage {

using base::Errc;

bool ActiveFiles::take() {
  if (++open_ <= files_max_) return true;
  --open_;
  return false;
}

base::Result<std::shared_ptr<base::File>> ActiveFile::open(base::Disk& disk, const std::string& path,
                                                           base::OpenMode mode,
                                                           std::shared_ptr<ActiveFiles> all) {
  if (!all) {
    TRY_ASSIGN(auto file, disk.open(path, mode));
    return std::shared_ptr<base::File>(std::move(file));
  }
  TRY_ASSIGN(auto file, disk.open(path, mode));
  all->take_anyway();
  auto active = std::make_shared<ActiveFile>(disk, path, std::move(all), nullptr);
  active->file_ = std::move(file);
  active->open_ = active->file_.get();
  return active;
}

ActiveFile::ActiveFile(base::Disk& disk, std::string path, std::shared_ptr<ActiveFiles> all,
                       std::shared_ptr<const SegmentFiles> segment)
    : disk_(disk), path_(std::move(path)), all_(std::move(all)), segment_(std::move(segment)) {}

ActiveFile::~ActiveFile() {
  if (file_ && all_) all_->give();
}

base::Result<base::File*> ActiveFile::get(Bound bound) {
  if (base::File* open = open_.load(std::memory_order_acquire)) return open;
  const std::lock_guard lock(mutex_);
  if (file_) return file_.get();
  if (all_ && bound == Bound::kIgnore) {
    all_->take_anyway();
  } else if (all_ && !all_->take()) {
    return base::fail(
        Errc::kLimitExceeded,
        fmt::format("open {}: too many active segments are open; raise the open file limit (ulimit -n)",
                    path_));
  }
  auto file = disk_.open(path_, base::OpenMode::kReadWrite);
  const bool is_stale = (segment_ && segment_->is_gone) || (!file && file.error().code() == Errc::kNotFound);
  if (file && !is_stale) {
    file_ = std::move(*file);
    open_.store(file_.get(), std::memory_order_release);
    return file_.get();
  }
  if (all_) all_->give();
  if (is_stale) return base::fail(Errc::kConflict, fmt::format("segment {} was deleted or replaced", path_));
  return base::fail(file.error());
}

void ActiveFile::wake() { std::ignore = get(Bound::kKeep); }

base::Result<std::size_t> ActiveFile::read_at(std::int64_t position, std::span<std::uint8_t> bytes) {
  auto file = get(Bound::kKeep);
  if (file) return (*file)->read_at(position, bytes);
  if (file.error().code() != Errc::kLimitExceeded) return base::fail(file.error());
  // For this read alone: a consumer of all logs would have all their files open.
  const auto once = disk_.open(path_, base::OpenMode::kRead);
  if (segment_ && segment_->is_gone)
    return base::fail(Errc::kConflict, fmt::format("segment {} was deleted or replaced", path_));
  if (!once) return base::fail(once.error());
  return (*once)->read_at(position, bytes);
}

base::Result<std::size_t> ActiveFile::read_cached(std::int64_t position, std::span<std::uint8_t> bytes) {
  base::File* const file = open_.load(std::memory_order_acquire);
  if (file == nullptr) return base::fail(Errc::kUnavailable, path_ + " is not open");
  return file->read_cached(position, bytes);
}

base::Result<> ActiveFile::write_at(std::int64_t position, base::ByteSpan bytes) {
  TRY_ASSIGN(base::File* const file, get(Bound::kKeep));
  return file->write_at(position, bytes);
}

base::Result<> ActiveFile::truncate(std::int64_t size) {
  TRY_ASSIGN(base::File* const file, get(Bound::kIgnore));
  return file->truncate(size);
}

base::Result<std::int64_t> ActiveFile::size() {
  TRY_ASSIGN(base::File* const file, get(Bound::kIgnore));
  return file->size();
}

base::Result<> ActiveFile::sync() {
  base::File* const file = open_.load(std::memory_order_acquire);
  return file == nullptr ? base::Result<>{} : file->sync();
}

base::Result<> ActiveFile::preallocate(std::int64_t position, std::int64_t length) {
  TRY_ASSIGN(base::File* const file, get(Bound::kIgnore));
  return file->preallocate(position, length);
}

void ActiveFile::start_write_back(std::int64_t position, std::int64_t length) {
  if (base::File* const file = open_.load(std::memory_order_acquire))
    file->start_write_back(position, length);
}

int ActiveFile::descriptor() const {
  const base::File* const file = open_.load(std::memory_order_acquire);
  return file == nullptr ? -1 : file->descriptor();
}

}  // namespace penstock::storage
