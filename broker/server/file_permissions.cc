#include "broker/server/file_permissions.h"

#include <sys/stat.h>

#include <cerrno>
#include <optional>

#include "base/disk.h"
#include "broker/server/env/logger.h"

namespace penstock::server {

void deny_others_new_files() { ::umask(::umask(S_IRWXO) | S_IRWXO); }

void deny_others_existing_files(const std::string& directory) {
  const auto entries = base::PosixDisk().list(directory);
  std::optional<base::Error> failure;
  if (!entries) failure = entries.error();
  for (const base::DirectoryEntry& entry : entries.value_or(std::vector<base::DirectoryEntry>())) {
    const std::string path = directory + "/" + entry.name;
    struct stat status{};
    if (::lstat(path.c_str(), &status) != 0 || S_ISLNK(status.st_mode) || (status.st_mode & S_IRWXO) == 0)
      continue;
    if (::chmod(path.c_str(), status.st_mode & ALLPERMS & ~S_IRWXO) != 0 && errno != ENOENT)
      failure = base::Error::from_errno(errno, "chmod " + path);
  }
  // Only a file's owner may change its mode, and a node can write another owner's files through its group.
  if (failure) {
    log.warn("Other users of this machine may be able to read {}: {}. Run chmod -R o= on it as its owner",
             directory, failure->what());
  }
}

}  // namespace penstock::server
