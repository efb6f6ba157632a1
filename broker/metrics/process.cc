#include "broker/metrics/process.h"

#include <dirent.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <cstdio>
#include <optional>

#include "base/clock.h"
#include "base/open_files.h"

namespace penstock::metrics {

namespace {

using base::Family;

const Family cpu(Family::kCounter, "process_cpu_seconds_total", "",
                 "Total user and system CPU time in seconds.");
const Family resident(Family::kGauge, "process_resident_memory_bytes", "",
                      "Resident memory in bytes, excluding the page cache of logs.");
const Family start_time(Family::kGauge, "process_start_time_seconds", "",
                        "Start time of the process, in seconds since the Unix epoch.");
const Family open_files(Family::kGauge, "process_open_fds", "", "Number of open file descriptors.");
const Family open_files_max(Family::kGauge, "process_max_fds", "",
                            "Maximum number of open file descriptors.");
const Family bytes_read(Family::kCounter, "kafka_server_kafkaserver_linux_disk_read_bytes", "",
                        "Bytes that this process read from storage devices, excluding page cache hits.");
const Family bytes_written(
    Family::kCounter, "kafka_server_kafkaserver_linux_disk_write_bytes", "",
    "Bytes that this process wrote to storage devices, including dirty pages not yet flushed.");

const std::int64_t started_ms = base::SystemClock().wall_ms();
constexpr std::int64_t kBlockBytes = 512;  // Of getrusage().

std::optional<std::int64_t> resident_bytes() {
  std::FILE* file = std::fopen("/proc/self/statm", "re");
  if (file == nullptr) return std::nullopt;
  long pages = 0;
  const bool is_read = std::fscanf(file, "%*d %ld", &pages) == 1;
  std::fclose(file);
  return is_read ? std::optional(pages * ::sysconf(_SC_PAGESIZE)) : std::nullopt;
}

std::optional<std::int64_t> count_open_files() {
  // Since Linux 6.2 it is the directory's size, which needs no descriptor when there is none left.
  struct stat info{};
  if (::stat("/proc/self/fd", &info) == 0 && info.st_size > 0) return info.st_size;
  DIR* directory = ::opendir("/proc/self/fd");
  if (directory == nullptr) return std::nullopt;
  std::int64_t count = -1;  // Not this one.
  while (const dirent* entry = ::readdir(directory)) count += entry->d_name[0] == '.' ? 0 : 1;
  ::closedir(directory);
  return count;
}

double seconds_of(const timeval& time) {
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
}

}  // namespace

void write_process(base::Exposition& out) {
  if (rusage usage{}; ::getrusage(RUSAGE_SELF, &usage) == 0) {
    out.add(cpu, seconds_of(usage.ru_utime) + seconds_of(usage.ru_stime));
    out.add_count(bytes_read, usage.ru_inblock * kBlockBytes);
    out.add_count(bytes_written, usage.ru_oublock * kBlockBytes);
  }
  if (const auto bytes = resident_bytes()) out.add_count(resident, *bytes);
  out.add(start_time, static_cast<double>(started_ms) / 1000);
  if (const auto count = count_open_files()) out.add_count(open_files, *count);
  out.add(open_files_max, static_cast<double>(base::open_files_max()));
}

}  // namespace penstock::metrics
