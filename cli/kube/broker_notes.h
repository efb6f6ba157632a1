// The lines of `penstock status` about single brokers: what their disks have lost, and whom they throttle.
//
// Threads: pure functions.
#pragma once

#include <string>

#include <nlohmann/json_fwd.hpp>

namespace penstock::cli {

// `broker`: as status_report() has it. Empty when there is nothing to tell.
std::string broker_notes(const nlohmann::json& broker);

}  // namespace penstock::cli
