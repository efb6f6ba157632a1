#include "cli/framework/output.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <tuple>

#include "cli/framework/words.h"

namespace penstock::cli {

namespace {

int first_error = 0;

void remember_error() {
  if (first_error == 0) first_error = errno == 0 ? EIO : errno;
}

bool is_stdout_a_terminal() {
  static const bool is_terminal = ::isatty(STDOUT_FILENO) == 1;
  return is_terminal;
}

std::string escape_for_terminal(std::string_view text) {
  std::string escaped;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find_first_of("\n\t"), text.size());
    escaped += printable(text.substr(0, end));
    escaped += text.substr(end, 1);
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return escaped;
}

ssize_t write_escaped_to_stream(void* stream, const char* bytes, std::size_t size) {
  const std::string escaped = escape_for_terminal({bytes, size});
  std::fwrite(escaped.data(), 1, escaped.size(), static_cast<std::FILE*>(stream));
  return static_cast<ssize_t>(size);
}

}  // namespace

void write_output(std::string_view text) {
  if (!is_stdout_a_terminal()) return write_verbatim(text);
  write_verbatim(escape_for_terminal(text));
}

std::string output_name(std::string_view name) {
  return is_stdout_a_terminal() ? printable(name) : std::string(name);
}

void escape_stderr_on_terminal() {
  if (::isatty(STDERR_FILENO) != 1) return;
  cookie_io_functions_t functions{};
  functions.write = write_escaped_to_stream;
  std::FILE* stream = ::fopencookie(stderr, "w", functions);
  if (stream == nullptr) return;
  std::setvbuf(stream, nullptr, _IONBF, 0);
  stderr = stream;
}

void write_verbatim_to_stderr(std::string_view text) {
  std::ignore = ::write(STDERR_FILENO, text.data(), text.size());
}

void write_verbatim(std::string_view text) {
  if (std::fwrite(text.data(), 1, text.size(), stdout) != text.size()) remember_error();
}

base::Result<> flush_output() {
  if (std::fflush(stdout) != 0) remember_error();
  if (first_error == 0) return {};
  return base::fail(base::Error::from_errno(first_error, "Failed to write to standard output"));
}

bool is_output_closed() { return first_error == EPIPE; }

}  // namespace penstock::cli
