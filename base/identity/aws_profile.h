// Reads a profile of the AWS CLI, for commands that a person runs. Brokers use only their configured source.
//
// Source: "Shared config and credentials files" and "Service-specific endpoints" in the AWS SDK reference
// guide. Threads: any. It blocks while it reads the files.
#pragma once

#include "base/config.h"
#include "base/disk.h"
#include "base/error.h"

namespace penstock::identity {

// Returns `environment` with the profile's credentials, region, endpoints and CA bundle as AWS_* variables.
// Variables that are already set take precedence. Without AWS_PROFILE or AWS_DEFAULT_PROFILE, the profile
// "default" is read if it exists. ERRORS: those of reading; kInvalidArgument if the profile is absent or
// invalid; kUnsupported if it gets its credentials through SSO, a process or another role. No error quotes
// the files.
base::Result<base::Properties> with_aws_profile(base::Properties environment, base::Disk& disk);

}  // namespace penstock::identity
