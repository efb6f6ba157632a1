// What this process may use of the machine: its cgroup counts, not what the host has.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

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

// The smaller of CPU affinity and the cgroup's quota; at least 1.
std::size_t available_cores();

// In bytes: the cgroup's limit, or the machine's memory when that is less.
std::size_t available_memory();

}  // namespace penstock::server
