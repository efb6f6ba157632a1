// Applies config providers to the static configuration of a broker. Dynamic configs are never resolved.
//
// Threads: the main thread, at startup.
#pragma once

#include "base/config.h"
#include "base/error.h"

namespace penstock::server {

// Resolves the variables in `properties` and logs a warning for each that has no value.
// ERRORS: those of kafka::resolve_config_providers(); kInvalidArgument, without the value, if a resolved
// value is not valid for its config.
base::Result<> apply_config_providers(base::Properties& properties);

}  // namespace penstock::server
