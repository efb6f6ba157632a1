// JSON values as YAML.
//
// Threads: pure functions.
#pragma once

#include <string>

#include <nlohmann/json_fwd.hpp>

namespace penstock::cli {

// One document, with a line's end. Text that some reader would take for something else ("no", "1e3") is
// quoted.
std::string yaml_text(const nlohmann::json& json);

}  // namespace penstock::cli
