// What http::Client needs to know about a provider: its addresses, its authentication and its errors.
//
// Threads: the reactor of the client.
#pragma once

#include <string_view>

#include "base/identity/credentials.h"
#include "base/net/http_message.h"
#include "base/objects/http/destination.h"
#include "base/rest/environment.h"
#include "base/rest/error_response.h"

namespace penstock::objects::http {

struct Request;

class ProviderApi {
 public:
  virtual ~ProviderApi() = default;

  // `key` is empty in a request to the bucket.
  virtual Destination destination_of(std::string_view key, rest::Fields query) const = 0;
  // A redirect would hand a bearer token to another server, so only an API with signatures may follow one.
  virtual bool follows_redirects() const { return false; }

  // ERRORS: see base/identity/credentials.h.
  virtual aio::Task<base::Result<identity::Credentials>> fetch_credentials(
      const rest::Environment& environment, aio::CancelToken cancel) = 0;
  // Returns the request's header with its authentication.
  virtual net::HttpClientRequest authorize(const Request& request, const Destination& to,
                                           const identity::Credentials& credentials,
                                           std::int64_t wall_ms) const = 0;

  // `error` is from the body of `response`. The request's credentials are removed from the server's text.
  virtual StoreError error_of(rest::ErrorResponse error, const net::HttpResponseReader& response,
                              const identity::Credentials& credentials) const = 0;
};

}  // namespace penstock::objects::http
