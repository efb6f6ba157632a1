// The formats of --output.
//
// Threads: pure functions.
#pragma once

#include <string>

#include <nlohmann/json_fwd.hpp>

#include "cli/framework/options.h"

namespace penstock::cli {

enum class Format { kTable, kJson, kYaml };
// ERRORS: kInvalidArgument.
base::Result<Format> format_of(const Options& options);
// With `is_one_of_many`, JSON is on one line, and YAML follows "---". REQUIRES: the format is not kTable.
std::string formatted(const nlohmann::json& json, Format format, bool is_one_of_many = false);
// Returns a YAML document that follows "---".
std::string json_as_yaml(std::string_view json);

}  // namespace penstock::cli
