// A line on standard error that says what a command waits for, and for how long it has. It appears only on a
// terminal, and only when the wait is long enough to be noticed.
//
// Lifetime: the line is gone with it: destroy it before anything else is written. Threads: has one of its
// own.
#pragma once

#include <condition_variable>
#include <mutex>
#include <string>
#include <thread>

namespace penstock::cli {

class Progress {
 public:
  explicit Progress(std::string what);
  ~Progress();

  void set(std::string what);
  // As set(); where there is no terminal, as in CI, each news is a line of its own.
  void tell(std::string what);

 private:
  void draw_until_done();

  std::mutex mutex_;
  std::condition_variable done_;
  bool is_done_ = false;
  std::string what_;
  std::thread drawer_;
};

}  // namespace penstock::cli
