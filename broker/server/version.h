// What this build calls itself.
#pragma once

namespace penstock::server {

#define PENSTOCK_BROKER_VERSION "0.1.0"
inline constexpr const char* kVersion = PENSTOCK_BROKER_VERSION;
inline constexpr const char* kVersionText =
    "penstock-broker " PENSTOCK_BROKER_VERSION " (serves the protocol of Apache Kafka 4.4)";

}  // namespace penstock::server
