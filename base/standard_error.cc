#include "base/standard_error.h"

#include <unistd.h>

#include <cerrno>
#include <cstdio>

namespace penstock::base {

namespace {

ssize_t write_or_drop(void*, const char* bytes, std::size_t size) {
  for (std::size_t done = 0; done < size;) {
    const ssize_t written = ::write(STDERR_FILENO, bytes + done, size - done);
    if (written < 0 && errno == EINTR) continue;
    if (written <= 0) break;
    done += static_cast<std::size_t>(written);
  }
  return static_cast<ssize_t>(size);
}

}  // namespace

void ignore_failures_of_stderr() {
  cookie_io_functions_t functions{};
  functions.write = write_or_drop;
  std::FILE* stream = ::fopencookie(nullptr, "w", functions);
  if (stream == nullptr) return;
  std::setvbuf(stream, nullptr, _IONBF, 0);
  stderr = stream;  // The C library of GNU allows it.
}

}  // namespace penstock::base
