// Gets OAuth access tokens from a token endpoint, from a file, or from the options themselves.
//
// Source: RFC 6749, sections 4.3, 4.4 and 6, and RFC 7523, section 2.2.
// Threads: any.
#pragma once

#include "kafka/login/token_options.h"

namespace penstock::kafka {

// Loads the trust store of the endpoint, so it blocks. `variables` select the proxy.
// ERRORS: those of client_tls().
base::Result<TokenProvider> oauth_token_provider(const TokenOptions& options,
                                                 const base::Properties& variables);

}  // namespace penstock::kafka
