// The addresses, signatures and errors of S3.
//
// Threads: the reactor of the client.
#pragma once

#include <utility>

#include "base/objects/http/provider_api.h"
#include "base/objects/settings.h"

namespace penstock::objects::s3 {

class S3Api : public http::ProviderApi {
 public:
  explicit S3Api(S3Settings settings) : settings_(std::move(settings)) {}

  http::Destination destination_of(std::string_view key, rest::Fields query) const override;
  bool follows_redirects() const override { return true; }
  aio::Task<base::Result<identity::Credentials>> fetch_credentials(const rest::Environment& environment,
                                                                   aio::CancelToken cancel) override;
  net::HttpClientRequest authorize(const http::Request& request, const http::Destination& to,
                                   const identity::Credentials& credentials,
                                   std::int64_t wall_ms) const override;
  StoreError error_of(rest::ErrorResponse error, const net::HttpResponseReader& response,
                      const identity::Credentials& credentials) const override;

 protected:
  const S3Settings settings_;
};

}  // namespace penstock::objects::s3
