// Fetches the credentials for Azure Storage from the one source that is configured.
//
// The result has one of three parts. `token` is a bearer token, `key.secret` is the account key in base64,
// and `key.session_token` is the query of a shared access signature (SAS). Threads: the environment's
// reactor.
#pragma once

#include "base/aio/cancel.h"
#include "base/objects/settings.h"
#include "base/rest/environment.h"

namespace penstock::objects::azure {

// The caller keeps both references alive. ERRORS: see base/identity/credentials.h.
aio::Task<base::Result<identity::Credentials>> fetch_azure_credentials(const rest::Environment& environment,
                                                                       const AzureSettings& settings,
                                                                       aio::CancelToken cancel);

// Returns the secret parameter of a SAS, still percent-encoded, or an empty string if it has none.
std::string_view signature_in(std::string_view sas);

}  // namespace penstock::objects::azure
