// A command of the penstock program: its names, its help and what it does.
//
// Threads: constants.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "cli/framework/options.h"

namespace penstock::cli {

// What may be done to a noun: `penstock topics create NAME`.
struct Verb {
  std::string_view name;
  // "OWNER [KEY...]": how many there must be is checked by it, and TOPIC, GROUP, BROKER, USER, OWNER and
  // CLUSTER are completed, as they are where they name an option's value.
  std::string_view arguments;
  std::string_view summary;
  std::string_view details;
  std::span<const OptionSpec> options;
  base::Result<int> (*run)(const Options& options);  // As that of a Command.
};

struct Command {
  std::string_view name;  // "topics", as in `penstock topics`.
  std::string_view
      tool_name;  // "kafka-topics": the program's name under which it is this command; may be empty.
  std::string_view summary;   // One line.
  std::string_view synopsis;  // Behind the name: "--list [options]".
  std::string_view details;   // Paragraphs behind the options; may be empty.
  std::span<const OptionSpec> options;
  // The exit status. Errors are written to stderr by the command itself.
  // A usage error is returned instead: it is shown together with the synopsis.
  // Null when there are only verbs.
  base::Result<int> (*run)(const Options& options);
  std::string_view arguments{};  // As those of a Verb; empty: they are not checked.
  // They are not there under the tool's name. "list" is meant when none is named.
  std::span<const Verb> verbs{};
};

std::span<const Command* const> all_commands();
// By name or tool name, the latter with or without ".sh"; null when there is none.
const Command* find_command(std::string_view name);

// The verb among the words behind a command's name, which options may come before; their number when there is
// none.
std::size_t place_of_verb(const Command& command, std::span<const std::string> args);

// "penstock", or "kubectl penstock": for what tells the user what to type.
std::string_view program_name();

// The whole help of a command, as `penstock topics --help` prints it.
std::string help_of(const Command& command, std::string_view called_as);
// The list of commands.
std::string general_help();

// args[0] is the program's path. Returns the exit status.
int run(std::span<const std::string> args);

}  // namespace penstock::cli
