// An LD_PRELOAD library that delays or blocks writes and flushes, in Penstock or in a JVM.
//
// FAULT_WRITE_CONTROL names a file. While that file holds `MS INCLUDE EXCLUDE`, each write or flush of a path that
// contains INCLUDE but not EXCLUDE takes MS milliseconds. Removing the file releases the calls that are waiting.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { kPollMs = 10 };

static int delay_ms(int fd) {
  const char* control = getenv("FAULT_WRITE_CONTROL");
  const int control_fd = control ? open(control, O_RDONLY | O_CLOEXEC) : -1;
  if (control_fd < 0) return 0;
  char text[1024] = "", include[512], exclude[512], link[64], path[PATH_MAX] = "";
  const ssize_t size = read(control_fd, text, sizeof text - 1);
  close(control_fd);
  int ms = 0;
  if (size <= 0 || sscanf(text, "%d %511s %511s", &ms, include, exclude) != 3) return 0;
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  if (readlink(link, path, sizeof path - 1) < 0) return 0;
  return strstr(path, include) != NULL && strstr(path, exclude) == NULL ? ms : 0;
}

static void wait_for_disk(int fd) {
  const int error = errno;
  const struct timespec pause = {0, kPollMs * 1000000L};
  for (int waited_ms = 0; waited_ms < delay_ms(fd); waited_ms += kPollMs) nanosleep(&pause, NULL);
  errno = error;
}

#define DELAYED(type, name, parameters, arguments)                     \
  type name parameters {                                               \
    static type(*real) parameters;                                     \
    if (real == NULL) real = (type(*) parameters)dlsym(RTLD_NEXT, #name); \
    wait_for_disk(fd);                                                 \
    return real arguments;                                             \
  }

DELAYED(ssize_t, write, (int fd, const void* bytes, size_t size), (fd, bytes, size))
DELAYED(ssize_t, pwrite, (int fd, const void* bytes, size_t size, off_t at), (fd, bytes, size, at))
DELAYED(ssize_t, pwrite64, (int fd, const void* bytes, size_t size, off64_t at), (fd, bytes, size, at))
DELAYED(int, fsync, (int fd), (fd))
DELAYED(int, fdatasync, (int fd), (fd))
