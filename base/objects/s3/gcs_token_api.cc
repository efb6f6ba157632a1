#include "base/objects/s3/gcs_token_api.h"

#include "base/identity/google_identity.h"
#include "base/identity/service_call.h"
#include "base/log.h"
#include "base/objects/http/client.h"

namespace penstock::objects::s3 {

namespace {

constexpr base::Logger gcs_log("objects");

}  // namespace

aio::Task<base::Result<identity::Credentials>> GcsTokenApi::fetch_credentials(
    const rest::Environment& environment, aio::CancelToken cancel) {
  CO_TRY(identity::check_token_recipient(settings_.endpoint));
  const std::string& host = settings_.metadata_host;
  if (host.empty()) co_return identity::Credentials{.token = settings_.access_token};
  auto token = co_await identity::fetch_google_token(environment, host, settings_.retries.timeout, cancel);
  if (!token || has_logged_account_) co_return token;
  // In a node pool without workload identity, this shows the node's service account.
  const auto account =
      co_await identity::fetch_google_account(environment, host, settings_.retries.timeout, cancel);
  if (account) gcs_log.info("Using the Google Cloud identity {} for bucket {}", *account, settings_.bucket);
  has_logged_account_ = account.has_value();
  co_return token;
}

net::HttpClientRequest GcsTokenApi::authorize(const http::Request& request, const http::Destination& to,
                                              const identity::Credentials& credentials,
                                              std::int64_t /*wall_ms*/) const {
  rest::Fields headers = request.headers;
  headers["authorization"] = "Bearer " + credentials.token.text;
  return {.method = request.method,
          .target = rest::encode_target(to.path, to.query),
          .host = to.server.authority,
          .headers = rest::format_headers(headers)};
}

}  // namespace penstock::objects::s3
