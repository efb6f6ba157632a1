#include "cli/home/home.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>

#include <fmt/format.h>

#include "base/disk.h"
#include "cli/home/own_files.h"
#include "operator/doctor/rules/words.h"

namespace penstock::cli {

namespace fs = std::filesystem;
using base::Errc;
using base::fail;
using base::Result;

namespace {

constexpr const char* kHomeMarker = ".penstock-home";
constexpr const char* kDeletionMarker = ".penstock-deleting";
constexpr const char* kOwnedEntries[] = {
    "state",  "volumes",           "pods",       "logs",           "run",
    "client", "default-manifests", "kubeconfig", "kubeconfig.tmp", "lock"};

// Every holder locks byte 0 of the marker. A supervisor also locks byte 1, which identifies it.
constexpr off_t kSupervisorByte = 1;

struct flock write_lock(off_t start, off_t length) {
  struct flock range{};
  range.l_type = F_WRLCK;
  range.l_whence = SEEK_SET;
  range.l_start = start;
  range.l_len = length;
  return range;
}

Result<> check_call(const std::error_code& error, std::string_view action, const std::string& path) {
  if (!error) return {};
  return fail(base::Error::from_errno(error.value(), fmt::format("Failed to {} {}", action, path)));
}

bool is_plain_file(const std::string& path) {
  std::error_code ignored;
  return fs::is_regular_file(fs::symlink_status(path, ignored));
}

Result<> create_private_directory(const fs::path& path) {
  std::error_code error;
  if (fs::create_directories(path, error)) fs::permissions(path, fs::perms::owner_all, error);
  return check_call(error, "create the directory", path);
}

}  // namespace

Result<LocalHome> LocalHome::at(const std::string& path) {
  std::error_code error;
  fs::path resolved = fs::absolute(path, error);
  if (!error) resolved = fs::weakly_canonical(resolved, error);
  TRY(check_call(error, "resolve", path));
  return LocalHome(resolved.has_filename() ? resolved : resolved.parent_path());
}

Result<LocalHome> LocalHome::of_user() {
  // The XDG Base Directory Specification says to ignore a relative path.
  if (const char* state = std::getenv("XDG_STATE_HOME"); state != nullptr && *state == '/')
    return at(std::string(state) + "/penstock");
  if (const char* home = std::getenv("HOME"); home != nullptr && *home == '/')
    return at(std::string(home) + "/.local/state/penstock");
  return fail(Errc::kNotFound, "$HOME is not set. Set $PENSTOCK_HOME to a directory for the cluster's data.");
}

bool LocalHome::is_owned() const {
  return is_plain_file(file(kHomeMarker)) ||
         (is_plain_file(file("lock")) && is_plain_file(file("state/snapshot.jsonl")));
}

std::vector<std::string> LocalHome::entries_in_use() const {
  std::vector<std::string> entries;
  for (const char* entry : kOwnedEntries) {
    std::error_code ignored;
    const fs::file_status status = fs::symlink_status(file(entry), ignored);
    if (fs::exists(status) && !(fs::is_directory(status) && fs::is_empty(file(entry), ignored)))
      entries.emplace_back(entry);
  }
  return entries;
}

Result<> LocalHome::check_no_foreign_files() const {
  if (is_owned()) return {};
  const std::vector<std::string> entries = entries_in_use();
  if (entries.empty()) return {};
  return fail(Errc::kConflict,
              fmt::format("{} is not the directory of a Penstock cluster, and already contains '{}'. "
                          "Move that entry away, or set $PENSTOCK_HOME to another directory.",
                          path_, entries.front()));
}

Result<> LocalHome::create() const {
  TRY(check_no_foreign_files());
  if (is_plain_file(file(kDeletionMarker))) {
    return fail(
        Errc::kConflict,
        fmt::format("The cluster in {} is partly deleted. Run `PENSTOCK_HOME={} penstock down --clean` "
                    "to finish deleting it.",
                    path_, diagnosis::shell_word(path_)));
  }
  return create_private_directory(path_);
}

Result<> LocalHome::remove_data() const {
  // This may fail on a full disk, which is a reason to delete the data.
  if (const int fd = ::open(file(kDeletionMarker).c_str(), O_WRONLY | O_CREAT | O_NOFOLLOW, 0600); fd >= 0)
    ::close(fd);
  TRY(remove_own_files(*this));
  std::error_code error;
  fs::remove(file(kDeletionMarker), error);
  TRY(check_call(error, "delete", file(kDeletionMarker)));
  fs::remove(file(kHomeMarker), error);
  // The default directory stays, so that commands do not turn to ~/.kube/config (location.h). Removing
  // another one fails if the user keeps other files there.
  if (const Result<LocalHome> user = of_user(); !user || user->path() != path_) (void)::rmdir(path_.c_str());
  return check_call(error, "delete", file(kHomeMarker));
}

Result<> LocalHome::write(std::string_view name, std::string_view content) const {
  TRY(create_private_directory(fs::path(file(name)).parent_path()));
  base::PosixDisk disk;
  const mode_t previous = ::umask(0077);
  Result<> written = base::write_file_atomically(disk, file(name), base::as_bytes(content));
  ::umask(previous);
  return written;
}

std::optional<pid_t> LocalHome::supervisor() const {
  const int fd = ::open(file(kHomeMarker).c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
  if (fd < 0) return std::nullopt;
  struct flock range = write_lock(kSupervisorByte, 1);
  const bool is_held = ::fcntl(fd, F_GETLK, &range) == 0 && range.l_type != F_UNLCK;
  ::close(fd);
  return is_held ? std::optional(range.l_pid) : std::nullopt;
}

Result<HomeLock> HomeLock::acquire(const LocalHome& home, Role role) {
  const std::string path = home.file(kHomeMarker);
  const int fd = ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
  if (fd < 0) return fail(base::Error::from_errno(errno, "Failed to open " + path));
  HomeLock lock(path, fd);
  struct flock range = write_lock(0, role == Role::kSupervisor ? kSupervisorByte + 1 : kSupervisorByte);
  const bool is_locked = ::fcntl(fd, F_SETLK, &range) == 0;
  if (!is_locked && errno != EAGAIN && errno != EACCES)
    return fail(base::Error::from_errno(errno, "Failed to lock " + path));
  // The previous holder may have deleted the file after it was opened here.
  if (!is_locked || !lock.is_valid()) {
    return fail(Errc::kConflict,
                fmt::format("Another command is starting or stopping the cluster in {}.", home.path()));
  }
  return lock;
}

HomeLock::~HomeLock() {
  if (fd_ >= 0) ::close(fd_);
}

bool HomeLock::is_valid() const {
  struct stat held{};
  struct stat named{};
  if (::stat(path_.c_str(), &named) != 0) return errno != ENOENT;
  return ::fstat(fd_, &held) != 0 || (held.st_dev == named.st_dev && held.st_ino == named.st_ino);
}

}  // namespace penstock::cli
