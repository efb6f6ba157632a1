// LD_PRELOAD: makes fsync and fdatasync fail when it is told to, and notes how much of each file they have made safe.
// Makes a disk slow to read.
//
// FAULT_SHIM_CONTROL names a file; while it holds text, syncs of paths that contain that text fail with EIO.
// FAULT_SHIM_JOURNAL names a file; each sync that succeeded adds a line `SIZE PATH`, each file that gets
// another name a line `mv PATH PATH`.
// FAULT_SHIM_SLOW names a file; while it holds `MS TEXT`, nothing of paths that contain TEXT is in memory, and a read of
// them takes MS milliseconds. FAULT_SHIM_READERS names a file; each such read first adds a line `THREAD PATH`.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

// What the file named by `variable` holds; empty when there is none.
static void read_order(const char* variable, char* text, size_t room) {
  text[0] = '\0';
  const char* name = getenv(variable);
  const int fd = name ? open(name, O_RDONLY | O_CLOEXEC) : -1;
  if (fd < 0) return;
  const ssize_t size = read(fd, text, room - 1);
  close(fd);
  text[size > 0 ? size : 0] = '\0';
}

static int must_fail(const char* path) {
  char part[256];
  read_order("FAULT_SHIM_CONTROL", part, sizeof part);
  return part[0] != '\0' && strstr(path, part) != NULL;
}

static void add_line(const char* variable, const char* line) {
  const char* name = getenv(variable);
  const int fd = name ? open(name, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0644) : -1;
  if (fd < 0) return;
  const ssize_t length = strlen(line);
  if (write(fd, line, length) != length) abort();
  close(fd);
}

static void note(const char* path, off_t size) {
  char line[PATH_MAX + 32];
  snprintf(line, sizeof line, "%lld %s\n", (long long)size, path);
  add_line("FAULT_SHIM_JOURNAL", line);
}

static void path_of(int fd, char path[PATH_MAX]) {
  char link[64];
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  const ssize_t length = readlink(link, path, PATH_MAX - 1);
  path[length > 0 ? length : 0] = '\0';
}

static int sync_with(const char* symbol, int fd) {
  int (*real)(int) = (int (*)(int))dlsym(RTLD_NEXT, symbol);
  char path[PATH_MAX];
  path_of(fd, path);
  if (must_fail(path)) {
    errno = EIO;
    return -1;
  }
  struct stat before;
  const int is_file = fstat(fd, &before) == 0 && S_ISREG(before.st_mode);
  const int outcome = real(fd);
  const int error = errno;
  if (outcome == 0 && is_file) note(path, before.st_size);  // What came meanwhile may not be safe.
  errno = error;
  return outcome;
}

int fsync(int fd) { return sync_with("fsync", fd); }
int fdatasync(int fd) { return sync_with("fdatasync", fd); }

int rename(const char* from, const char* to) {
  int (*real)(const char*, const char*) = (int (*)(const char*, const char*))dlsym(RTLD_NEXT, "rename");
  const int outcome = real(from, to);
  const int error = errno;
  char line[2 * PATH_MAX + 8];
  snprintf(line, sizeof line, "mv %s %s\n", from, to);
  if (outcome == 0) add_line("FAULT_SHIM_JOURNAL", line);
  errno = error;
  return outcome;
}

// How long a read of this file takes; 0 unless its disk is slow.
static int slow_ms(int fd, char path[PATH_MAX]) {
  char order[256];
  read_order("FAULT_SHIM_SLOW", order, sizeof order);
  const char* part = strchr(order, ' ');
  if (part == NULL) return 0;
  path_of(fd, path);
  return strstr(path, part + 1) != NULL ? atoi(order) : 0;
}

static void wait_for_disk(int fd) {
  char path[PATH_MAX], line[PATH_MAX + 32], thread[16] = "";
  const int ms = slow_ms(fd, path);
  if (ms == 0) return;
  prctl(PR_GET_NAME, thread);
  snprintf(line, sizeof line, "%s %s\n", thread, path);
  add_line("FAULT_SHIM_READERS", line);
  // Removing the file releases the reads that are waiting.
  for (int left_ms = ms; left_ms > 0 && slow_ms(fd, path) > 0; left_ms -= 50) {
    const struct timespec pause = {0, (left_ms < 50 ? left_ms : 50) * 1000000L};
    nanosleep(&pause, NULL);
  }
}

ssize_t pread(int fd, void* bytes, size_t size, off_t at) {
  static ssize_t (*real)(int, void*, size_t, off_t);
  if (real == NULL) real = (ssize_t(*)(int, void*, size_t, off_t))dlsym(RTLD_NEXT, "pread");
  wait_for_disk(fd);
  return real(fd, bytes, size, at);
}

ssize_t preadv2(int fd, const struct iovec* parts, int count, off_t at, int flags) {
  static ssize_t (*real)(int, const struct iovec*, int, off_t, int);
  if (real == NULL) real = (ssize_t(*)(int, const struct iovec*, int, off_t, int))dlsym(RTLD_NEXT, "preadv2");
  char path[PATH_MAX];
  if (flags & RWF_NOWAIT && slow_ms(fd, path) > 0) {
    errno = EAGAIN;
    return -1;
  }
  return real(fd, parts, count, at, flags);
}
