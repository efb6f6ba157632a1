#include "base/disk.h"

#include <dirent.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>

#include <fmt/core.h>

#include "base/disk_calls.h"
#include "base/open_files.h"
#include "base/write_back_pacer.h"

namespace penstock::base {

namespace {

class PosixFile : public File {
 public:
  PosixFile(int descriptor, std::string path) : descriptor_(descriptor), path_(std::move(path)) {}
  ~PosixFile() override {
    ::close(descriptor_);
    take_back_spare_files();
  }
  PosixFile(const PosixFile&) = delete;
  PosixFile& operator=(const PosixFile&) = delete;

  Result<std::size_t> read_at(std::int64_t position, std::span<std::uint8_t> bytes) override {
    const DiskCall call(DiskCall::kRead);
    std::size_t done = 0;
    while (done < bytes.size()) {
      const ssize_t got =
          ::pread(descriptor_, bytes.data() + done, bytes.size() - done, position + static_cast<off_t>(done));
      if (got < 0 && errno == EINTR) continue;
      if (got < 0) return fail_with("read");
      if (got == 0) break;
      done += static_cast<std::size_t>(got);
    }
    return done;
  }

  Result<std::size_t> read_cached(std::int64_t position, std::span<std::uint8_t> bytes) override {
    std::size_t done = 0;
    while (done < bytes.size()) {
      const iovec rest{bytes.data() + done, bytes.size() - done};
      const ssize_t got = ::preadv2(descriptor_, &rest, 1, position + static_cast<off_t>(done), RWF_NOWAIT);
      if (got < 0 && errno == EINTR) continue;
      if (got < 0 && errno == EAGAIN) return fail(Errc::kUnavailable, "not in memory");
      if (got < 0) return read_at(position, bytes);  // A file system that cannot tell.
      if (got == 0) break;
      done += static_cast<std::size_t>(got);
    }
    return done;
  }

  Result<> write_at(std::int64_t position, ByteSpan bytes) override {
    const DiskCall call(DiskCall::kWrite);
    std::size_t done = 0;
    while (done < bytes.size()) {
      const ssize_t put = ::pwrite(descriptor_, bytes.data() + done, bytes.size() - done,
                                   position + static_cast<off_t>(done));
      if (put < 0 && errno == EINTR) continue;
      if (put < 0) return fail_with("write");
      done += static_cast<std::size_t>(put);
    }
    return {};
  }

  Result<> truncate(std::int64_t size) override {
    if (::ftruncate(descriptor_, size) != 0) return fail_with("truncate");
    return {};
  }

  Result<std::int64_t> size() override {
    struct stat info{};
    if (::fstat(descriptor_, &info) != 0) return fail_with("stat");
    if (S_ISFIFO(info.st_mode)) return fail(Errc::kInvalidArgument, path_ + " is a pipe, not a file");
    return info.st_size;
  }

  Result<> sync() override {
    const DiskCall call(DiskCall::kFlush);
    if (::fdatasync(descriptor_) != 0) return fail_with("fdatasync");
    return {};
  }

  Result<> preallocate(std::int64_t position, std::int64_t length) override {
    if (::fallocate(descriptor_, FALLOC_FL_KEEP_SIZE, position, length) != 0 && errno != EOPNOTSUPP)
      return fail_with("fallocate");
    return {};
  }

  void start_write_back(std::int64_t position, std::int64_t length) override {
    static WriteBackPacer pacer;  // A broker has one data volume.
    const MonoTime started = std::chrono::steady_clock::now();
    if (!pacer.may_start(started)) return;
    // A hint only: an error here will come again from sync().
    (void)::sync_file_range(descriptor_, position, length, SYNC_FILE_RANGE_WRITE);
    pacer.note_call(started, std::chrono::steady_clock::now());
  }

  int descriptor() const override { return descriptor_; }
  const std::string& path() const override { return path_; }

 protected:
  std::unexpected<Error> fail_with(const char* call) const {
    return fail(Error::from_errno(errno, fmt::format("{} {}", call, path_)));
  }

 private:
  const int descriptor_;
  const std::string path_;
};

// With O_DIRECT memory, positions and lengths have to be those of whole blocks.
constexpr std::size_t kBlockBytes = 4096;
constexpr std::size_t kDirectBytesMax = 1 << 20;

struct FreeBlocks {
  void operator()(std::uint8_t* blocks) const { std::free(blocks); }
};
using Blocks = std::unique_ptr<std::uint8_t, FreeBlocks>;

Blocks allocate_blocks(std::size_t bytes) {
  return Blocks(static_cast<std::uint8_t*>(std::aligned_alloc(kBlockBytes, bytes)));
}

class DirectFile final : public PosixFile {
 public:
  using PosixFile::PosixFile;

  Result<std::size_t> read_at(std::int64_t position, std::span<std::uint8_t> bytes) override {
    if (bytes.empty()) return std::size_t{0};
    const DiskCall call(DiskCall::kRead);
    const std::size_t skip_first = static_cast<std::size_t>(position) % kBlockBytes;
    const std::size_t blocks = (skip_first + bytes.size() + kBlockBytes - 1) / kBlockBytes;
    const std::size_t room = std::min(blocks * kBlockBytes, kDirectBytesMax);
    const Blocks buffer = allocate_blocks(room);
    if (!buffer) return fail(Errc::kLimitExceeded, "failed to allocate a buffer to read " + path());
    std::size_t done = 0;
    while (done < bytes.size()) {
      const std::int64_t at = position + static_cast<std::int64_t>(done);
      const std::size_t skip = static_cast<std::size_t>(at) % kBlockBytes;
      const ssize_t got = ::pread(descriptor(), buffer.get(), room, at - static_cast<off_t>(skip));
      if (got < 0 && errno == EINTR) continue;
      if (got < 0) return fail_with("read");
      if (static_cast<std::size_t>(got) <= skip) break;
      const std::size_t taken = std::min(static_cast<std::size_t>(got) - skip, bytes.size() - done);
      std::copy_n(buffer.get() + skip, taken, bytes.data() + done);
      done += taken;
    }
    return done;
  }

  // Some file systems take the flag and then refuse to read.
  bool can_read() {
    const Blocks buffer = allocate_blocks(kBlockBytes);
    return buffer && (::pread(descriptor(), buffer.get(), kBlockBytes, 0) >= 0 || errno != EINVAL);
  }
};

int open_flags(OpenMode mode) {
  switch (mode) {
    case OpenMode::kRead:
      return O_RDONLY | O_NONBLOCK;  // The same for a file; a pipe would wait for its writer for ever.
    case OpenMode::kReadWrite:
      return O_RDWR;
    case OpenMode::kCreate:
      return O_RDWR | O_CREAT;
    case OpenMode::kCreateNew:
      return O_RDWR | O_CREAT | O_EXCL;
    case OpenMode::kTruncate:
      return O_RDWR | O_CREAT | O_TRUNC;
  }
  return O_RDONLY;
}

std::unexpected<Error> fail_at(const char* call, const std::string& path) {
  return fail(Error::from_errno(errno, fmt::format("{} {}", call, path)));
}

// For what is written and closed at once.
int open_with_spares(const std::string& path, int flags) {
  while (true) {
    const int descriptor = ::open(path.c_str(), flags | O_CLOEXEC, 0644);
    const bool is_out = descriptor < 0 && (errno == EMFILE || errno == ENFILE);
    if (!is_out || !let_go_of_spare_file()) return descriptor;
  }
}

// Updating the access time would write an inode for each file that a start reads. Only the file's owner may
// turn that off. Linux checks that after it has created the file, so a second attempt with O_EXCL would fail
// on a volume that maps owners.
int open_without_access_time(const std::string& path, int flags) {
  if ((flags & O_EXCL) != 0) return ::open(path.c_str(), flags | O_CLOEXEC, 0644);
  const int descriptor = ::open(path.c_str(), flags | O_CLOEXEC | O_NOATIME, 0644);
  return descriptor < 0 && errno == EPERM ? ::open(path.c_str(), flags | O_CLOEXEC, 0644) : descriptor;
}

}  // namespace

Result<std::unique_ptr<File>> PosixDisk::open(const std::string& path, OpenMode mode) {
  // Other modes are for files that stay open.
  const int descriptor = mode == OpenMode::kTruncate ? open_with_spares(path, open_flags(mode))
                                                     : open_without_access_time(path, open_flags(mode));
  if (descriptor < 0) return fail_at("open", path);
  return std::make_unique<PosixFile>(descriptor, path);
}

Result<std::unique_ptr<File>> PosixDisk::open_uncached(const std::string& path) {
  if (const int direct = ::open(path.c_str(), O_RDONLY | O_DIRECT | O_CLOEXEC); direct >= 0) {
    auto file = std::make_unique<DirectFile>(direct, path);
    if (file->can_read()) return file;
  }
  return open(path, OpenMode::kRead);
}

Result<> PosixDisk::remove(const std::string& path) {
  if (::unlink(path.c_str()) != 0 && errno != ENOENT) return fail_at("unlink", path);
  return {};
}

Result<> PosixDisk::remove_all(const std::string& path) {
  std::error_code code;
  std::filesystem::remove_all(path, code);
  if (code) return fail(Error::from_errno(code.value(), fmt::format("remove {}", path)));
  return {};
}

Result<> PosixDisk::rename(const std::string& from, const std::string& to) {
  if (::rename(from.c_str(), to.c_str()) != 0) return fail_at("rename", from);
  return {};
}

Result<> PosixDisk::create_directories(const std::string& path) {
  std::error_code code;
  std::filesystem::create_directories(path, code);
  if (code) return fail(Error::from_errno(code.value(), fmt::format("mkdir {}", path)));
  return {};
}

// A start lists every partition. std::filesystem would parse a path for each entry, and update the access
// time of each directory.
Result<std::vector<DirectoryEntry>> PosixDisk::list(const std::string& path) {
  const int descriptor = open_without_access_time(path, O_RDONLY | O_DIRECTORY);
  if (descriptor < 0) return fail_at("list", path);
  const PosixFile owner(descriptor, path);
  std::vector<DirectoryEntry> entries;
  alignas(dirent64) char buffer[32 << 10];
  while (true) {
    const ssize_t size = ::getdents64(descriptor, buffer, sizeof buffer);
    if (size < 0 && errno == EINTR) continue;
    // As for readdir(), a directory that has been removed meanwhile has no more entries.
    if (size == 0 || (size < 0 && errno == ENOENT)) return entries;
    if (size < 0) return fail_at("list", path);
    for (ssize_t at = 0; at < size;) {
      const auto* entry = reinterpret_cast<const dirent64*>(buffer + at);
      at += entry->d_reclen;
      const std::string_view name = entry->d_name;
      if (name == "." || name == "..") continue;
      struct stat target{};
      const bool is_resolved = (entry->d_type == DT_LNK || entry->d_type == DT_UNKNOWN) &&
                               ::fstatat(descriptor, entry->d_name, &target, 0) == 0;
      entries.push_back({std::string(name), is_resolved ? S_ISDIR(target.st_mode) : entry->d_type == DT_DIR});
    }
  }
}

// What cannot be looked at may be there. Who goes on to open it is told why not.
bool PosixDisk::exists(const std::string& path) {
  return ::access(path.c_str(), F_OK) == 0 || (errno != ENOENT && errno != ENOTDIR);
}

Result<> PosixDisk::sync_directory(const std::string& path) {
  const DiskCall call(DiskCall::kFlush);
  const int descriptor = open_with_spares(path, O_RDONLY | O_DIRECTORY);
  if (descriptor < 0) return fail_at("open", path);
  const int status = ::fsync(descriptor);
  const int error_number = errno;
  ::close(descriptor);
  take_back_spare_files();
  if (status != 0) return fail(Error::from_errno(error_number, fmt::format("fsync {}", path)));
  return {};
}

Result<> Disk::sync_many(std::span<const std::string> files, std::span<const std::string> directories) {
  for (const std::string& path : files) {
    TRY_ASSIGN(const auto file, open(path, OpenMode::kReadWrite));
    TRY(file->sync());
  }
  for (const std::string& path : directories) TRY(sync_directory(path));
  return {};
}

// syncfs() also writes other files' data, so it is not counted as a disk call that may indicate a hung disk.
Result<> PosixDisk::sync_many(std::span<const std::string> files, std::span<const std::string> directories) {
  constexpr std::size_t kWholeFileSystemFrom = 128;
  if (files.size() + directories.size() < kWholeFileSystemFrom) return Disk::sync_many(files, directories);
  const int descriptor = ::open((files.empty() ? directories : files).front().c_str(), O_RDONLY | O_CLOEXEC);
  struct statfs about{};
  // On network and FUSE file systems, syncfs() may not reach the server's disk.
  const bool is_local = descriptor >= 0 && ::fstatfs(descriptor, &about) == 0 &&
                        (about.f_type == EXT4_SUPER_MAGIC || about.f_type == XFS_SUPER_MAGIC ||
                         about.f_type == BTRFS_SUPER_MAGIC);
  const bool is_synced = is_local && ::syncfs(descriptor) == 0;
  if (descriptor >= 0) ::close(descriptor);
  // Its error may belong to any file, so each of ours is then flushed.
  if (!is_synced) return Disk::sync_many(files, directories);
  // It reports no error that another call has reported, and none at all before Linux 5.8. This needs no
  // flush.
  for (const std::string& path : files) {
    TRY_ASSIGN(const auto file, open(path, OpenMode::kReadWrite));
    if (::sync_file_range(file->descriptor(), 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE) != 0)
      return fail_at("sync_file_range", path);
  }
  return {};
}

Result<std::int64_t> PosixDisk::modified_ms(const std::string& path) {
  struct stat info{};
  if (::stat(path.c_str(), &info) != 0) return fail_at("stat", path);
  return info.st_mtim.tv_sec * 1000 + info.st_mtim.tv_nsec / 1'000'000;
}

Result<Bytes> read_file(Disk& disk, const std::string& path, std::int64_t size_max) {
  TRY_ASSIGN(auto file, disk.open(path, OpenMode::kRead));
  TRY_ASSIGN(const std::int64_t size, file->size());
  if (size > size_max)
    return fail(
        Errc::kLimitExceeded,
        fmt::format("read {}: the file has {} bytes, which exceeds the limit of {}", path, size, size_max));
  Bytes content(static_cast<std::size_t>(size));
  TRY_ASSIGN(const std::size_t got, file->read_at(0, content));
  content.resize(got);
  return content;
}

Result<> write_file_atomically(Disk& disk, const std::string& path, ByteSpan content) {
  const std::string temporary = path + ".tmp";
  {
    TRY_ASSIGN(auto file, disk.open(temporary, OpenMode::kTruncate));
    TRY(file->write_at(0, content));
    TRY(file->sync());
  }
  TRY(disk.rename(temporary, path));
  const std::size_t slash = path.rfind('/');
  return disk.sync_directory(slash == std::string::npos ? "." : path.substr(0, slash == 0 ? 1 : slash));
}

}  // namespace penstock::base
