// Decides which token endpoints a mirror may call, and which sources get tokens of the brokers' AWS identity.
// Only static configs allow either, because the author of a mirror can change dynamic ones. See ADR 0042.
//
// Threads: any. It blocks while it loads the machine's CA certificates.
// Lifetime: the config outlives the provider and its sources.
#pragma once

#include "broker/mirror/config.h"
#include "kafka/mirror/source_settings.h"

namespace penstock::mirror {

// Returns an empty provider if the source needs no tokens. `variables` are this process's cloud_variables().
// ERRORS: kPermissionDenied, naming the setting to change; kInvalidArgument.
base::Result<kafka::TokenProvider> allowed_token_provider(const SourceSettings& source,
                                                          const MirrorConfig& config,
                                                          const base::Properties& variables);

}  // namespace penstock::mirror
