#include "cli/framework/progress.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <chrono>
#include <cstdio>

#include <fmt/format.h>

#include "cli/framework/output.h"
#include "cli/framework/words.h"

namespace penstock::cli {

namespace {

constexpr auto kTick = std::chrono::milliseconds(500);

// A line that wraps could not be drawn over.
std::size_t line_width() {
  winsize size{};
  return ::ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 1 ? size.ws_col - 1U : 79;
}

}  // namespace

Progress::Progress(std::string what) : what_(std::move(what)) {
  if (::isatty(STDERR_FILENO) == 1) drawer_ = std::thread([this] { draw_until_done(); });
}

Progress::~Progress() {
  if (!drawer_.joinable()) return;
  {
    const std::lock_guard lock(mutex_);
    is_done_ = true;
  }
  done_.notify_one();
  drawer_.join();
}

void Progress::set(std::string what) {
  const std::lock_guard lock(mutex_);
  what_ = std::move(what);
}

void Progress::tell(std::string what) {
  if (!drawer_.joinable() && what != what_) fmt::print(stderr, "{}\n", printable(what));
  set(std::move(what));
}

void Progress::draw_until_done() {
  const auto start = std::chrono::steady_clock::now();
  std::unique_lock lock(mutex_);
  bool is_drawn = false;
  while (!done_.wait_for(lock, kTick, [this] { return is_done_; })) {
    const auto seconds = (std::chrono::steady_clock::now() - start) / std::chrono::seconds(1);
    // The cursor goes back, so that a warning takes the line's place.
    const std::string line = fmt::format("[{} s] {}", seconds, printable(what_)).substr(0, line_width());
    write_verbatim_to_stderr(fmt::format("\x1b[K{}\r", line));
    is_drawn = true;
  }
  if (is_drawn) write_verbatim_to_stderr("\x1b[K");
}

}  // namespace penstock::cli
