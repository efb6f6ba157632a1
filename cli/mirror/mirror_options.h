// Reads the options of `penstock mirror`.
//
// Threads: These block while they read files. Errors: kInvalidArgument naming the option, and those of
// reading.
#pragma once

#include <optional>
#include <string>

#include "cli/framework/options.h"
#include "kafka/mirror/spec.h"

namespace penstock::cli {

// Splits each value of a repeatable option at its commas.
mirror::Patterns patterns_of(const Options& options, std::string_view name);
// Returns the values that are not empty, for an option whose values may contain commas.
std::vector<std::string> whole_values_of(const Options& options, std::string_view name);

struct MirrorSource {
  std::string addresses;
  std::string settings;  // This is a source_settings_text(), which holds credentials.
};
// Reads --source and --source-config. Returns nullopt if neither is given.
// The addresses default to `stored`.
base::Result<std::optional<MirrorSource>> mirror_source_of(const Options& options,
                                                           const std::string& stored = {});

// Changes the fields whose options are given.
base::Result<mirror::Spec> apply_spec_options(mirror::Spec spec, const Options& options);

}  // namespace penstock::cli
