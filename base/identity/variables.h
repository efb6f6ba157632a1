// The environment variables that configure cloud identities.
//
// Threads: any.
#pragma once

#include <string>
#include <string_view>

#include "base/config.h"

namespace penstock::identity {

inline constexpr char kGoogleTokenVariable[] = "CLOUDSDK_AUTH_ACCESS_TOKEN";
inline constexpr char kGoogleMetadataVariable[] = "GCE_METADATA_HOST";

// Returns the AWS_* and AZURE_* variables, those above, the proxy variables and HOME of this process.
base::Properties cloud_variables();

// Removes the whitespace around the value.
std::string variable_or_empty(const base::Properties& environment, std::string_view name);

}  // namespace penstock::identity
