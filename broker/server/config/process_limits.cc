#include "broker/server/config/process_limits.h"

#include <fcntl.h>
#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdlib>
#include <fstream>
#include <map>
#include <sstream>
#include <string>
#include <vector>

#include "base/text.h"

namespace penstock::server {

namespace {

// Returns the paths of /proc/self/cgroup by controller. The empty name stands for cgroup v2.
std::map<std::string, std::string> own_cgroups(const std::string& root) {
  std::map<std::string, std::string> paths;
  std::ifstream file(root + "/proc/self/cgroup");
  for (std::string line; std::getline(file, line);) {
    std::istringstream fields(line);
    std::string id, controllers, path;
    if (!std::getline(fields, id, ':') || !std::getline(fields, controllers, ':') ||
        !std::getline(fields, path))
      continue;
    for (const std::string_view name : base::split(controllers, ',')) paths[std::string(name)] = path;
  }
  return paths;
}

// The kernel writes white space and backslashes in mountinfo as three octal digits, such as \040.
std::string unescape_mount_path(const std::string& text) {
  std::string path;
  for (std::size_t i = 0; i < text.size(); ++i) {
    unsigned code = static_cast<unsigned char>(text[i]);
    if (text[i] == '\\' && i + 3 < text.size()) {
      std::from_chars(&text[i + 1], &text[i + 4], code, 8);
      i += 3;
    }
    path.push_back(static_cast<char>(code));
  }
  return path;
}

struct CgroupMount {
  std::string cgroup;  // The cgroup that is mounted. In a container, this is often not the root cgroup.
  std::string directory;
};

// Returns the mounts of the cgroup v1 hierarchy with `controller`, or those of cgroup v2 if it is empty.
std::vector<CgroupMount> cgroup_mounts(const std::string& root, const std::string& controller) {
  std::vector<CgroupMount> mounts;
  std::ifstream file(root + "/proc/self/mountinfo");
  for (std::string line; std::getline(file, line);) {
    std::istringstream fields(line);
    std::string skipped, cgroup, directory, type, options;
    fields >> skipped >> skipped >> skipped >> cgroup >> directory;
    while (fields >> skipped && skipped != "-") continue;
    fields >> type;
    options = "," + line.substr(line.rfind(' ') + 1) + ",";
    if (controller.empty() ? type == "cgroup2" : type == "cgroup" && options.contains("," + controller + ","))
      mounts.push_back({unescape_mount_path(cgroup), unescape_mount_path(directory)});
  }
  return mounts;
}

// Returns the directories of this process's cgroup and of its ancestors in the hierarchy with `controller`.
std::vector<std::string> cgroup_directories(const std::string& root, const std::string& controller) {
  const auto with_slash = [](const std::string& path) { return path.ends_with('/') ? path : path + "/"; };
  std::vector<std::string> directories;
  const auto paths = own_cgroups(root);
  if (const auto found = paths.find(controller); found != paths.end()) {
    const std::string own = with_slash(found->second);
    for (const CgroupMount& mount : cgroup_mounts(root, controller)) {
      const std::string mounted = with_slash(mount.cgroup);
      if (!own.starts_with(mounted)) continue;
      const std::string below = own.substr(mounted.size() - 1);
      if (below.contains("/../")) continue;  // The process is outside of its cgroup namespace.
      for (std::size_t end = 0; end != std::string::npos; end = below.find('/', end + 1))
        directories.push_back(root + mount.directory + below.substr(0, end));
    }
  }
  // Sandboxes such as gVisor may show a container's limits at the usual place without describing it in /proc.
  if (directories.empty()) directories.push_back(root + "/sys/fs/cgroup/" + controller);
  return directories;
}

std::optional<std::size_t> parse_process_limit(std::string_view word) {
  std::size_t value = 0;
  const auto [end, code] = std::from_chars(word.data(), word.data() + word.size(), value);
  if (code != std::errc{} || end != word.data() + word.size() || value == 0) return std::nullopt;
  return value;
}

// Returns the word at `index` of a file if it is a positive number. "max" and "-1" mean that there is no
// limit.
std::optional<std::size_t> cgroup_number(const std::string& path, int index = 0) {
  std::ifstream file(path);
  std::string word;
  for (int i = 0; i <= index; ++i) {
    if (!(file >> word)) return std::nullopt;
  }
  return parse_process_limit(word);
}

std::optional<std::size_t> cores_of(std::optional<std::size_t> quota, std::optional<std::size_t> period) {
  if (!quota || !period) return std::nullopt;
  return (*quota - 1) / *period + 1;
}

void lower_limit(std::optional<std::size_t>& limit, std::optional<std::size_t> other) {
  if (other && (!limit || *other < *limit)) limit = other;
}

std::vector<std::string> memory_limit_paths(const std::string& root) {
  std::vector<std::string> paths;
  for (const std::string& directory : cgroup_directories(root, ""))
    paths.insert(paths.end(), {directory + "/memory.max", directory + "/memory.high"});
  for (const std::string& directory : cgroup_directories(root, "memory"))
    paths.push_back(directory + "/memory.limit_in_bytes");
  return paths;
}

std::size_t machine_memory() {
  const long pages = ::sysconf(_SC_PHYS_PAGES);
  const long page_bytes = ::sysconf(_SC_PAGESIZE);
  constexpr std::size_t kUnknown = std::size_t{1} << 30;
  return pages > 0 && page_bytes > 0 ? static_cast<std::size_t>(pages) * static_cast<std::size_t>(page_bytes)
                                     : kUnknown;
}

}  // namespace

CgroupLimits read_cgroup_limits(const std::string& root) {
  CgroupLimits limits;
  for (const std::string& directory : cgroup_directories(root, "")) {
    lower_limit(limits.cores,
                cores_of(cgroup_number(directory + "/cpu.max"), cgroup_number(directory + "/cpu.max", 1)));
  }
  for (const std::string& directory : cgroup_directories(root, "cpu")) {
    lower_limit(limits.cores, cores_of(cgroup_number(directory + "/cpu.cfs_quota_us"),
                                       cgroup_number(directory + "/cpu.cfs_period_us")));
  }
  for (const std::string& path : memory_limit_paths(root))
    lower_limit(limits.memory_bytes, cgroup_number(path));
  return limits;
}

std::size_t choose_reactor_count(std::size_t cores, std::optional<std::size_t> quota,
                                 std::string_view max_text) {
  // A quota wins because admission, such as a LimitRange, can add a CPU limit that the operator does not see.
  const std::size_t bound = quota ? *quota : parse_process_limit(max_text).value_or(cores);
  return std::max<std::size_t>(std::min(cores, bound), 1);
}

std::size_t default_reactor_count() {
  cpu_set_t set;
  CPU_ZERO(&set);
  std::size_t cores = 1;
  if (::sched_getaffinity(0, sizeof set, &set) == 0) cores = static_cast<std::size_t>(CPU_COUNT(&set));
  const char* max_text = std::getenv("PENSTOCK_DEFAULT_REACTORS_MAX");
  return choose_reactor_count(cores, read_cgroup_limits().cores, max_text != nullptr ? max_text : "");
}

std::size_t available_memory() {
  return std::min(machine_memory(), read_cgroup_limits().memory_bytes.value_or(SIZE_MAX));
}

MemoryLimitReader::MemoryLimitReader(const std::string& root) {
  for (const std::string& path : memory_limit_paths(root)) {
    const int descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
    if (descriptor >= 0) files_.push_back({descriptor, std::nullopt});
  }
}

MemoryLimitReader::~MemoryLimitReader() {
  for (const File& file : files_) ::close(file.descriptor);
}

std::size_t MemoryLimitReader::read() {
  std::size_t bytes = machine_memory();
  for (File& file : files_) {
    std::array<char, 32> buffer{};
    if (const ssize_t size = ::pread(file.descriptor, buffer.data(), buffer.size(), 0); size > 0) {
      const std::string_view text(buffer.data(), static_cast<std::size_t>(size));
      file.limit = parse_process_limit(text.substr(0, text.find('\n')));
    }
    bytes = std::min(bytes, file.limit.value_or(SIZE_MAX));
  }
  return bytes;
}

}  // namespace penstock::server
