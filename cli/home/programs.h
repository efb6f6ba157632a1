// Starts, finds and stops the processes of a local cluster.
//
// A process is identified by a marker in its environment and by its start time, never by a PID file alone, so
// a process that reuses a PID is never signaled. The PID files in run/ are for users and their scripts.
//
// Threads: one; the calls block.
#pragma once

#include <string>
#include <vector>

#include "cli/home/home.h"
#include "operator/local/process.h"

namespace penstock::cli {

// These are the names of the executables, and of their log and PID files.
inline constexpr const char* kRuntimeProgram = "penstock-local";
inline constexpr const char* kOperatorProgram = "penstock-operator";
inline constexpr const char* kConsoleProgram = "penstock";

// Returns the directory of the running executable, with symbolic links resolved.
// ERRORS: kNotFound if one of the four programs is missing there.
base::Result<std::string> find_program_directory();

// Runs the program in its own session, with its output appended to its log.
base::Result<local::ProcessId> start_program(const LocalHome& home, const std::string& directory,
                                             const std::string& name, std::vector<std::string> arguments);
// Returns an empty ID if the program is not running.
local::ProcessId find_program(const LocalHome& home, const std::string& name);
std::vector<std::string> arguments_of(const local::ProcessId& process);

// Sends SIGTERM and waits. Processes that are still running after 45 seconds are killed.
base::Result<> stop_processes(const std::vector<local::ProcessId>& processes);
// Stops the console, the operator, the runtime and the brokers, in that order.
// ERRORS: kConflict if a penstock-local that was started by hand uses this home; kTimedOut.
base::Result<> stop_programs(const LocalHome& home);
// Stops the supervisor, if there is one, and takes the lock. REQUIRES: the home is owned.
base::Result<HomeLock> stop_supervisor(const LocalHome& home);

// Returns whether a supervisor or the runtime is running. The holder of the lock must not call this.
bool is_cluster_running(const LocalHome& home);

}  // namespace penstock::cli
