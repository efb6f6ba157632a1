// Lets a command continue in the background after it has reported, on the terminal, how its start went.
//
// Threads: call start() before any other thread exists, because it forks.
#pragma once

#include <functional>
#include <string>

#include "base/error.h"

namespace penstock::cli {

class Background {
 public:
  // Runs `work` in a child process with its own session. The parent forwards Ctrl-C and SIGTERM to the child,
  // and returns the status that the child passes to detach() or returns from `work`.
  // ERRORS: those of fork(); kUnavailable if the child is killed first.
  static base::Result<int> start(const std::function<int(Background&)>& work);

  // Redirects the output to a log file, and lets the parent exit with `status`.
  void detach(int status, const std::string& log_path);

 private:
  explicit Background(int pipe) : pipe_(pipe) {}
  void report(int status);

  int pipe_;
};

}  // namespace penstock::cli
