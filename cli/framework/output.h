// Standard output of a command. A full disk or a closed pipe is noticed: what cannot be written is
// remembered, and the command ends with an error instead of 0.
//
// Clients choose the names of groups, principals and more, and a terminal obeys the control characters in
// them. On a terminal, stdout and stderr therefore show such characters as "\x1b". Output to a pipe or a file
// is never changed.
//
// Threads: one.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "base/error.h"

namespace penstock::cli {

// Escapes control characters other than line feeds and tabs if stdout is a terminal.
void write_output(std::string_view text);
// Never escapes. For record payloads, and for the program's own control sequences.
void write_verbatim(std::string_view text);
// Returns a name for a line of output. On a terminal its line feeds and tabs are escaped too, so that it
// cannot pass for another row or column.
std::string output_name(std::string_view name);

// Makes `stderr` escape as write_output() does, if it is a terminal. Call it before other threads start.
void escape_stderr_on_terminal();
// Writes the program's own control sequences to standard error.
void write_verbatim_to_stderr(std::string_view text);

template <typename... Args>
void print_out(fmt::format_string<Args...> format, Args&&... args) {
  write_output(fmt::format(format, std::forward<Args>(args)...));
}

// Writes what is buffered. ERRORS: those of the first write that failed since the start.
base::Result<> flush_output();
// Returns whether a write has failed because the reader of the pipe has exited.
bool is_output_closed();

}  // namespace penstock::cli
