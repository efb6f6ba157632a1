// Standard error for programs that write to it with fmt::print(), which throws when a write fails.
#pragma once

namespace penstock::base {

// From now on what `stderr` cannot write, to a full disk for example, is dropped: the program finishes its
// work and ends with its own status. fileno(stderr) is -1 then; STDERR_FILENO stays what it is.
// Threads: before others run.
void ignore_failures_of_stderr();

}  // namespace penstock::base
