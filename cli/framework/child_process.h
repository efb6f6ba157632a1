// A program that runs beside a command and ends with it, even if the command is killed. Ctrl-C does not
// reach it, so that the command can still use it to end well. Its standard output is dropped.
//
// Threads: the one that started it; start() may be called while others run.
#pragma once

#include <sys/types.h>

#include <map>
#include <string>
#include <vector>

#include "base/error.h"

namespace penstock::cli {

class ChildProcess {
 public:
  static constexpr int kNotThere = 127;

  // `arguments[0]` is looked for on the PATH; a program that is not there ends with kNotThere.
  // ERRORS: that of fork().
  static base::Result<ChildProcess> start(const std::vector<std::string>& arguments);

  ChildProcess(ChildProcess&& other) noexcept;
  ChildProcess& operator=(ChildProcess&& other) noexcept;
  ChildProcess(const ChildProcess&) = delete;
  ChildProcess& operator=(const ChildProcess&) = delete;
  // Kills it with its process group, and waits.
  ~ChildProcess();

  bool is_running();
  // Once it has ended.
  int exit_status() const { return exit_status_; }
  // The last line of the first 4 KiB of its errors.
  std::string last_words() const;

 private:
  ChildProcess(pid_t pid, int errors) : pid_(pid), errors_(errors) {}
  void end();

  pid_t pid_ = 0;  // 0: it has ended.
  int exit_status_ = 0;
  int errors_ = -1;  // A file in memory that cannot grow.
};

// Runs a program to its end, with more variables, and gives what it has printed; its errors are shown.
// ERRORS: kNotFound; kLimitExceeded above 4 MiB; kUnavailable when it fails.
base::Result<std::string> output_of(const std::vector<std::string>& arguments,
                                    const std::map<std::string, std::string>& variables = {},
                                    bool has_input = false);

}  // namespace penstock::cli
