// Configs as the verbs show them.
//
// Threads: pure functions.
#pragma once

#include <string>

#include <nlohmann/json_fwd.hpp>

#include "kafka/client/configs.h"

namespace penstock::cli {

// Returns the value as it is displayed. A sensitive value is hidden.
std::string value_text(const view::Config& config);
// An empty line and a table; nothing when there are none.
std::string config_section(const view::Configs& configs);
// A list; null when they are not known.
nlohmann::json configs_json(const view::Configs& configs);

}  // namespace penstock::cli
