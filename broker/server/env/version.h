// What this build calls itself.
#pragma once

#include "base/version.h"

namespace penstock::server {

inline constexpr const char* kVersion = PENSTOCK_PROJECT_VERSION;
inline constexpr const char* kVersionText =
    "penstock-broker " PENSTOCK_PROJECT_VERSION " (serves the protocol of Apache Kafka 4.4)";

}  // namespace penstock::server
