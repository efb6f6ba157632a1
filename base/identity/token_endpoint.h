// Requests an OAuth 2.0 access token.
//
// Source: RFC 6749, sections 4.4 and 5.
// Threads: the environment's reactor.
#pragma once

#include <string>

#include "base/aio/cancel.h"
#include "base/identity/credentials.h"
#include "base/rest/environment.h"
#include "base/rest/query.h"

namespace penstock::identity {

struct TokenRequest {
  net::HttpUrl url;
  rest::Fields form{};  // If it is empty, the request is a GET, as metadata servers expect.
  rest::Fields headers{};
  // If the user is set, both are sent unchanged with HTTP Basic authentication.
  std::string basic_user{};
  base::Secret basic_password{};
  // If set, an error also quotes a body that is not an OAuth error. Metadata servers respond with plain text.
  bool quotes_any_error = false;
};

// Makes one attempt, and returns the token. It has an expiration only if the response has expires_in. Errors
// mask the password and the form's secrets. The caller keeps `environment` alive.
// ERRORS: see credentials.h.
aio::Task<base::Result<Credentials>> request_token(const rest::Environment& environment, TokenRequest request,
                                                   base::Duration timeout, aio::CancelToken cancel);

}  // namespace penstock::identity
