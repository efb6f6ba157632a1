// The environment variables that configure cloud identities.
//
// Threads: any.
#pragma once

#include <string>
#include <string_view>

#include "base/config.h"

namespace penstock::identity {

// Returns the AWS_* variables, the proxy variables and HOME of this process.
base::Properties cloud_variables();

// Removes the whitespace around the value.
std::string variable_or_empty(const base::Properties& environment, std::string_view name);

}  // namespace penstock::identity
