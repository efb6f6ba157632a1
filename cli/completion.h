// What a shell offers for the word at the cursor. The scripts of `penstock completion` know nothing of
// commands: they ask `penstock __complete PROGRAM WORD...`, and kubectl asks `kubectl_complete-penstock
// WORD...`.
//
// Threads: one.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cli/framework/options.h"

namespace penstock::cli {

struct Completions {
  std::vector<std::string> lines;  // A word, and maybe a tab and what it means.
  bool takes_files = false;
};

// The names that there are of a kind ("TOPIC"), where the options on the line say.
using NameSource = std::function<std::vector<std::string>(std::string_view kind, const Options& where)>;

// `words` are those behind the program's name; the last one is at the cursor, and may be empty.
Completions completions_of(std::string_view program, std::span<const std::string> words,
                           const NameSource& names);

// Prints them, and then ":4", or ":0" for files, as kubectl wants it. Returns the exit status. A cluster that
// does not answer within about a second has no names.
int complete(std::string_view program, std::span<const std::string> words);

// "--output", or "-o".
bool is_written_as(const OptionSpec& option, std::string_view word);

}  // namespace penstock::cli
