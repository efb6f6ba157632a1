// Gets a pod's access token from the metadata server of GKE.
//
// Threads: the environment's reactor.
// Lifetime: the caller keeps `environment` alive.
// Errors: see credentials.h.
#pragma once

#include <string>

#include "base/aio/cancel.h"
#include "base/identity/credentials.h"
#include "base/rest/environment.h"

namespace penstock::identity {

// `host` may have a port. The requests use neither TLS nor a proxy.
aio::Task<base::Result<Credentials>> fetch_google_token(const rest::Environment& environment,
                                                        std::string host, base::Duration timeout,
                                                        aio::CancelToken cancel);
// Returns the service account or the workload identity pool that the tokens belong to.
aio::Task<base::Result<std::string>> fetch_google_account(const rest::Environment& environment,
                                                          std::string host, base::Duration timeout,
                                                          aio::CancelToken cancel);

}  // namespace penstock::identity
