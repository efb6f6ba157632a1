#include "base/objects/s3/s3_api.h"

#include <fmt/core.h>

#include "base/identity/aws_credentials.h"
#include "base/identity/aws_signature.h"
#include "base/objects/http/client.h"
#include "base/objects/s3/errors.h"

namespace penstock::objects::s3 {

http::Destination S3Api::destination_of(std::string_view key, rest::Fields query) const {
  http::Destination to{settings_.endpoint, settings_.endpoint_path, std::move(query)};
  if (settings_.is_path_style) {
    to.path += "/" + settings_.bucket;
  } else {
    to.server.host.insert(0, settings_.bucket + ".");
    to.server.authority.insert(0, settings_.bucket + ".");
  }
  if (!key.empty() || !settings_.is_path_style) to.path += fmt::format("/{}", key);
  return to;
}

aio::Task<base::Result<identity::Credentials>> S3Api::fetch_credentials(const rest::Environment& environment,
                                                                        aio::CancelToken cancel) {
  return identity::fetch_aws_credentials(environment, settings_.credentials, settings_.retries,
                                         std::move(cancel));
}

net::HttpClientRequest S3Api::authorize(const http::Request& request, const http::Destination& to,
                                        const identity::Credentials& credentials,
                                        std::int64_t wall_ms) const {
  return identity::sign_request(
      {request.method, to.server.authority, to.path, to.query, request.headers, request.payload_hash},
      credentials.key, {settings_.region, "s3", wall_ms});
}

StoreError S3Api::error_of(rest::ErrorResponse error, const net::HttpResponseReader& response,
                           const identity::Credentials& credentials) const {
  if (const std::string_view region = response.field("x-amz-bucket-region"); !region.empty())
    error.region = region;
  if (!error.details.empty()) error.message += " " + error.details;
  return s3_error(error, settings_, credentials);
}

}  // namespace penstock::objects::s3
