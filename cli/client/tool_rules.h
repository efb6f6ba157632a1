// Which options of one of Kafka's tools go together, and how such a tool ends.
//
// Lists of options are their names without dashes, parted by commas.
// Threads: one.
#pragma once

#include <span>
#include <string_view>

#include "base/error.h"
#include "cli/framework/options.h"

namespace penstock::cli {

// ERRORS of these four: kInvalidArgument naming the options.
base::Result<> require_all(const Options& options, std::string_view names);
base::Result<> require_one(const Options& options, std::string_view names);
base::Result<> allow_one(const Options& options, std::string_view names);
// No option but these, when `what` is asked for.
base::Result<> allow_only(const Options& options, std::string_view names, std::string_view what);
// ERRORS: kInvalidArgument naming the first argument that is no option.
base::Result<> allow_no_words(const Options& options);

// The exit status: 0, or 1 after stderr was told why.
int exit_status(const base::Result<>& done);

// What a tool does for the one word among its options: `kafka-cluster cluster-id`.
struct Subcommand {
  std::string_view name;
  std::string_view required;
  std::string_view optional;
  base::Result<> (*run)(const Options& options);
};

// Returns the exit status. `common` are options of all subcommands.
// ERRORS: kInvalidArgument: no such word, an option that is missing or not for it.
base::Result<int> run_subcommand(const Options& options, std::span<const Subcommand> subcommands,
                                 std::string_view common);

}  // namespace penstock::cli
