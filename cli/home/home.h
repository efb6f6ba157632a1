// The directory that holds a local cluster's data, state and logs, and the lock that gives one process
// control of it.
//
// The directory may also hold the user's files. `penstock up` starts in it only if Penstock's entries are
// unused or already belong to a cluster, and only the files that own_files.h lists are ever deleted.
//
// Threads: one. The lock is a POSIX record lock, so its holder must not open the marker file a second time.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/error.h"

namespace penstock::cli {

class LocalHome {
 public:
  // Resolves symbolic links, because the cluster's processes are found by this path.
  static base::Result<LocalHome> at(const std::string& path);
  // Returns $XDG_STATE_HOME/penstock, or ~/.local/state/penstock.
  static base::Result<LocalHome> of_user();

  const std::string& path() const { return path_; }
  std::string file(std::string_view name) const { return path_ + "/" + std::string(name); }
  std::string kubeconfig() const { return file("kubeconfig"); }
  std::string log(std::string_view program) const { return file("logs/" + std::string(program) + ".log"); }

  // Returns whether the directory has the marker, or the state that penstock-local writes.
  bool is_owned() const;
  // Returns the top-level entries that have one of Penstock's names and are not empty directories.
  std::vector<std::string> entries_in_use() const;
  // ERRORS: kConflict if the directory is not owned and one of Penstock's entries is already in use.
  base::Result<> check_no_foreign_files() const;
  // Creates the directory if necessary.
  // ERRORS: kConflict if remove_data() was interrupted; those of check_no_foreign_files() and mkdir().
  base::Result<> create() const;
  // Deletes Penstock's files, and the directory if that empties it. The marker goes last, so that an
  // interrupted call can be repeated. REQUIRES: the caller holds the lock, and nothing is running.
  base::Result<> remove_data() const;

  // Replaces a file atomically, and creates its parent directory. Only the owner can read either.
  base::Result<> write(std::string_view name, std::string_view content) const;

  // Returns the process that holds the lock as supervisor. The ID is 0 in another PID namespace.
  std::optional<pid_t> supervisor() const;

 private:
  explicit LocalHome(std::string path) : path_(std::move(path)) {}

  std::string path_;
};

// The kernel releases the lock when its holder exits, so it is never stale.
class HomeLock {
 public:
  enum class Role { kSupervisor, kStopper };

  // Creates the marker. REQUIRES: the home is owned, or create() has succeeded.
  // ERRORS: kConflict if another process holds the lock; those of open().
  static base::Result<HomeLock> acquire(const LocalHome& home, Role role);

  HomeLock(HomeLock&& other) noexcept : path_(std::move(other.path_)), fd_(std::exchange(other.fd_, -1)) {}
  HomeLock& operator=(HomeLock&&) = delete;
  ~HomeLock();

  // Returns false once the marker file has been deleted or replaced.
  bool is_valid() const;

 private:
  HomeLock(std::string path, int fd) : path_(std::move(path)), fd_(fd) {}

  std::string path_;
  int fd_;
};

}  // namespace penstock::cli
