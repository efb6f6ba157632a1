// Authenticates a command-line tool with the files, variables and AWS profiles of its user. Brokers and the
// operator must not call this for a mirror.
//
// Threads: any. The functions block.
// Errors: kInvalidArgument, kUnsupported, and those of reading the files.
#pragma once

#include "kafka/login/token_options.h"

namespace penstock::kafka {

// Extends client_security() with OAUTHBEARER and AWS_MSK_IAM.
base::Result<ClientSecurity> tool_security(const base::Properties& client, base::Disk& disk);

base::Result<TokenProvider> tool_token_provider(const TokenOptions& options);

}  // namespace penstock::kafka
