// What this process may use of the machine: its cgroup counts, not what the host has.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace penstock::server {

struct CgroupLimits {
  std::optional<std::size_t> cores;  // The CPU quota, rounded up.
  std::optional<std::size_t> memory_bytes;
};

// Returns the lowest limits of this process's cgroup and of its visible ancestors, in cgroup v1 and v2. They
// include systemd's CPUQuota, MemoryMax and MemoryHigh. A file that is missing or malformed sets no limit.
// `root` is put before every path, so that tests can supply their own /proc and /sys.
//
// Source: cgroups(7) and proc_pid_mountinfo(5).
CgroupLimits read_cgroup_limits(const std::string& root = "");

// Returns one reactor for each of `cores`, up to the CPU `quota`. Without a quota, the bound is `max_text`
// instead, if that is a positive number.
std::size_t choose_reactor_count(std::size_t cores, std::optional<std::size_t> quota,
                                 std::string_view max_text);

// Applies choose_reactor_count() to this process's CPU affinity, its cgroup and the environment variable
// PENSTOCK_DEFAULT_REACTORS_MAX, which the operator sets. The result is at least 1.
std::size_t default_reactor_count();

// In bytes: the cgroup's limit, or the machine's memory when that is less.
std::size_t available_memory();

// Reads the same limit as available_memory() repeatedly, because it changes when a pod is resized in place.
// The cgroup's files stay open, so it also works while the process has no file descriptor to spare.
//
// Threads: one at a time.
class MemoryLimitReader {
 public:
  // `root` is as for read_cgroup_limits().
  explicit MemoryLimitReader(const std::string& root = "");
  ~MemoryLimitReader();
  MemoryLimitReader(const MemoryLimitReader&) = delete;
  MemoryLimitReader& operator=(const MemoryLimitReader&) = delete;

  // A file that cannot be read keeps the limit that it had last.
  std::size_t read();

 private:
  struct File {
    int descriptor = -1;
    std::optional<std::size_t> limit;
  };
  std::vector<File> files_;
};

}  // namespace penstock::server
