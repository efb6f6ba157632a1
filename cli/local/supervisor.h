// Runs the runtime, the operator and the console of a local cluster, and restarts them as a kubelet would.
//
// The programs outlive a supervisor that is killed, and the next supervisor adopts them.
//
// Threads: one. Lifetime: the caller holds the home's lock for as long as this object is used.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "cli/home/home.h"
#include "cli/local/logs.h"
#include "operator/local/process.h"

namespace penstock::cli {

class Supervisor {
 public:
  Supervisor(LocalHome home, std::string program_directory, std::string manifests, int port);

  // Starts whichever of the runtime and the operator is not running yet, and never restarts one. Call it
  // repeatedly during startup, because the operator must wait for the runtime's kubeconfig.
  // ERRORS: kUnavailable with the exit status and the end of the log, if a program has exited.
  base::Result<> advance_startup();
  // Starts the console, on a free port if 9640 is in use.
  base::Result<> start_console(const std::string& client_properties);

  // Restarts the programs that have exited, and rotates the logs. Call it repeatedly after startup.
  // ERRORS: kUnavailable if the runtime or the operator has exited more than 20 times within a minute.
  base::Result<> supervise();

  base::Result<> stop();

 private:
  using Clock = std::chrono::steady_clock;

  struct Program {
    std::string name;
    local::ProcessId process{};
    std::optional<LogFollower> log{};  // This is empty until the program is started or adopted.
    Clock::time_point restart_after{};
  };

  base::Result<> start_or_adopt(Program& program);
  std::vector<std::string> arguments_for(const Program& program) const;
  // Returns a description of the exit, once, if the program has exited.
  static std::optional<std::string> collect_exit(Program& program);

  const LocalHome home_;
  const std::string program_directory_;
  const std::string manifests_;
  const int port_;  // This is 0 without --port.
  Program runtime_;
  Program operator_;
  Program console_;
  int recent_restarts_ = 0;
  Clock::time_point restarts_counted_until_{};
  Clock::time_point next_rotation_{};
};

}  // namespace penstock::cli
