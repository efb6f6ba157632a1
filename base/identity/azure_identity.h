// Exchanges a pod's ServiceAccount token for an access token of Microsoft Entra ID.
//
// Source: "Access token request with a federated credential" in the Microsoft identity platform's
// documentation. Threads: the environment's reactor.
#pragma once

#include <string>

#include "base/aio/cancel.h"
#include "base/config.h"
#include "base/identity/credentials.h"
#include "base/rest/environment.h"

namespace penstock::identity {

// `variables` has what the workload identity webhook sets: AZURE_CLIENT_ID, AZURE_TENANT_ID,
// AZURE_AUTHORITY_HOST and AZURE_FEDERATED_TOKEN_FILE. None has a default. The file is reread. The caller
// keeps the references alive. ERRORS: see credentials.h.
aio::Task<base::Result<Credentials>> fetch_azure_token(const rest::Environment& environment,
                                                       const base::Properties& variables, std::string scope,
                                                       base::Duration timeout, aio::CancelToken cancel);

}  // namespace penstock::identity
