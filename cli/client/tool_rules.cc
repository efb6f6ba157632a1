#include "cli/client/tool_rules.h"

#include <algorithm>
#include <cstdio>

#include <fmt/format.h>

#include "base/text.h"
#include "cli/client/admin_command.h"
#include "cli/client/kubeconfig.h"
#include "cli/framework/output.h"

namespace penstock::cli {

using base::Errc;
using base::fail;
using base::Result;

namespace {

std::vector<std::string> given_of(const Options& options, std::string_view names) {
  std::vector<std::string> given = base::split_list(names);
  std::erase_if(given, [&](const std::string& name) { return !options.has(name); });
  return given;
}

}  // namespace

Result<> require_all(const Options& options, std::string_view names) {
  for (const std::string& name : base::split_list(names)) {
    if (!options.has(name))
      return fail(Errc::kInvalidArgument, fmt::format("Missing required argument \"[{}]\"", name));
  }
  return {};
}

Result<> require_one(const Options& options, std::string_view names) {
  if (!given_of(options, names).empty()) return allow_one(options, names);
  return fail(Errc::kInvalidArgument,
              fmt::format("One of --{} is required.", fmt::join(base::split_list(names), ", --")));
}

Result<> allow_one(const Options& options, std::string_view names) {
  const std::vector<std::string> given = given_of(options, names);
  if (given.size() <= 1) return {};
  return fail(Errc::kInvalidArgument,
              fmt::format("--{} cannot be specified together.", fmt::join(given, " and --")));
}

Result<> allow_only(const Options& options, std::string_view names, std::string_view what) {
  std::vector<std::string> allowed = given_of(options, names);
  // They stand for --bootstrap-server.
  allowed.insert(allowed.end(), std::begin(kWhereNames), std::end(kWhereNames));
  for (const std::string& name : options.order()) {
    if (std::ranges::find(allowed, name) == allowed.end())
      return fail(Errc::kInvalidArgument, fmt::format("Option --{} can't be used with {}", name, what));
  }
  return {};
}

Result<> allow_no_words(const Options& options) {
  if (options.positional().empty()) return {};
  return fail(Errc::kInvalidArgument,
              fmt::format("unrecognized argument '{}'", options.positional().front()));
}

int exit_status(const Result<>& done) {
  if (done) return 0;
  (void)flush_output();  // In the order in which it happened.
  fmt::print(stderr, "{}\n", done.error().what());
  return 1;
}

Result<int> run_subcommand(const Options& options, std::span<const Subcommand> subcommands,
                           std::string_view common) {
  const std::vector<std::string>& words = options.positional();
  if (words.size() > 1)
    return fail(Errc::kInvalidArgument, fmt::format("unrecognized argument '{}'", words[1]));
  std::vector<std::string> names;
  for (const Subcommand& one : subcommands) {
    names.emplace_back(one.name);
    if (words.empty() || words.front() != one.name) continue;
    TRY(allow_only(options, fmt::format("{},{},{}", common, one.required, one.optional), one.name));
    TRY(require_all(options, one.required));
    return exit_status(one.run(options));
  }
  return fail(Errc::kInvalidArgument,
              fmt::format("{}: choose from {}",
                          words.empty() ? "too few arguments" : "unknown subcommand " + words[0],
                          fmt::join(names, ", ")));
}

}  // namespace penstock::cli
