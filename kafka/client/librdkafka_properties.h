// Translates librdkafka's connection and security properties to those of the Java client.
//
// Threads: pure functions.
#pragma once

#include <string>
#include <string_view>

#include "base/config.h"

namespace penstock::kafka {

// A Java property, trust store or key store that is already set wins. Translated properties are removed.
base::Properties with_java_names(base::Properties client);

// Returns the sasl.jaas.config for PLAIN or SCRAM.
std::string jaas_config_of(std::string_view mechanism, const std::string& user, const std::string& password);

}  // namespace penstock::kafka
