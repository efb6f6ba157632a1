// Configs as the verbs show them; the bodies are in configs.cc.
//
// Threads: pure functions.
#pragma once

#include <string>

#include <nlohmann/json_fwd.hpp>

#include "cli/view/configs.h"

namespace penstock::cli {

// An empty line and a table; nothing when there are none.
std::string config_section(const view::Configs& configs);
// A list; null when they are not known.
nlohmann::json configs_json(const view::Configs& configs);

}  // namespace penstock::cli
