#include "cli/local/background.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "cli/framework/interrupt.h"
#include "cli/framework/output.h"

namespace penstock::cli {

namespace {

constexpr int kStatusPipe = 3;
constexpr int kInterruptPollMs = 100;

base::Result<int> wait_for_status(pid_t child, int pipe) {
  pollfd readable{.fd = pipe, .events = POLLIN, .revents = 0};
  for (bool is_forwarded = false; ::poll(&readable, 1, kInterruptPollMs) <= 0;) {
    if (is_interrupted() && !std::exchange(is_forwarded, true)) ::kill(child, SIGTERM);
  }
  unsigned char status = 0;
  const bool has_status = ::read(pipe, &status, 1) == 1;
  ::close(pipe);
  if (has_status) return status;
  return base::fail(base::Errc::kUnavailable, "The background process was killed during startup.");
}

}  // namespace

base::Result<int> Background::start(const std::function<int(Background&)>& work) {
  (void)flush_output();
  int ends[2] = {-1, -1};
  if (::pipe(ends) != 0) return base::fail(base::Error::from_errno(errno, "Failed to create a pipe"));
  const pid_t child = ::fork();
  if (child < 0) return base::fail(base::Error::from_errno(errno, "Failed to fork"));
  if (child > 0) {
    ::close(ends[1]);
    return wait_for_status(child, ends[0]);
  }
  ::setsid();
  // The caller may wait until every copy of one of its descriptors is closed.
  ::dup2(ends[1], kStatusPipe);
  ::closefrom(kStatusPipe + 1);
  Background background(kStatusPipe);
  const int status = work(background);
  (void)flush_output();
  background.report(status);
  return status;
}

void Background::detach(int status, const std::string& log_path) {
  (void)flush_output();
  const int null = ::open("/dev/null", O_RDWR | O_CLOEXEC);
  const int log = ::open(log_path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
  ::dup2(null, STDIN_FILENO);
  for (const int output : {STDOUT_FILENO, STDERR_FILENO}) ::dup2(log < 0 ? null : log, output);
  ::close(null);
  ::close(log);
  // The caller's directory must remain free to unmount.
  [[maybe_unused]] const int changed = ::chdir("/");
  report(status);
}

void Background::report(int status) {
  if (pipe_ < 0) return;
  const auto byte = static_cast<unsigned char>(status);
  // The write fails only if the parent has already exited.
  [[maybe_unused]] const ssize_t written = ::write(pipe_, &byte, 1);
  ::close(std::exchange(pipe_, -1));
}

}  // namespace penstock::cli
