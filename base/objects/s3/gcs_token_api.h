// The XML API of Google Cloud Storage with OAuth access tokens. With an HMAC key, it is used through S3Api.
//
// Threads: the reactor of the client.
#pragma once

#include "base/objects/s3/s3_api.h"

namespace penstock::objects::s3 {

class GcsTokenApi final : public S3Api {
 public:
  using S3Api::S3Api;

  bool follows_redirects() const override { return false; }
  aio::Task<base::Result<identity::Credentials>> fetch_credentials(const rest::Environment& environment,
                                                                   aio::CancelToken cancel) override;
  net::HttpClientRequest authorize(const http::Request& request, const http::Destination& to,
                                   const identity::Credentials& credentials,
                                   std::int64_t wall_ms) const override;

 private:
  bool has_logged_account_ = false;
};

}  // namespace penstock::objects::s3
