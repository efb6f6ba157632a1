#include "base/identity/google_identity.h"

#include <utility>

#include <fmt/core.h>

#include "base/identity/service_call.h"
#include "base/identity/token_endpoint.h"
#include "base/identity/variables.h"
#include "base/rest/endpoint.h"

namespace penstock::identity {

namespace {

base::Result<TokenRequest> metadata_request(const std::string& host, std::string_view entry) {
  auto url = rest::parse_endpoint(
      fmt::format("http://{}/computeMetadata/v1/instance/service-accounts/default/{}", host, entry));
  if (!url || host.contains('/'))
    return base::fail(base::Errc::kPermissionDenied,
                      fmt::format("set {} to host[:port]", kGoogleMetadataVariable));
  return TokenRequest{
      .url = std::move(*url), .headers = {{"Metadata-Flavor", "Google"}}, .quotes_any_error = true};
}

}  // namespace

aio::Task<base::Result<Credentials>> fetch_google_token(const rest::Environment& environment,
                                                        std::string host, base::Duration timeout,
                                                        aio::CancelToken cancel) {
  CO_TRY_ASSIGN(TokenRequest request, metadata_request(host, "token"));
  auto token = co_await request_token(environment, std::move(request), timeout, cancel);
  if (token) co_return token;
  co_return base::fail(token.error().context("failed to get a token from the metadata server at " + host));
}

aio::Task<base::Result<std::string>> fetch_google_account(const rest::Environment& environment,
                                                          std::string host, base::Duration timeout,
                                                          aio::CancelToken cancel) {
  CO_TRY_ASSIGN(const TokenRequest request, metadata_request(host, "email"));
  net::HttpClientRequest http{.headers = rest::format_headers(request.headers)};
  CO_TRY_ASSIGN(const auto response,
                co_await call_credential_service(environment, request.url, std::move(http), timeout, cancel));
  if (response.status != 200) co_return credential_failure(credential_error_of(response), {});
  co_return rest::safe_text(response.body, {});
}

}  // namespace penstock::identity
