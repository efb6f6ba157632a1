#include "base/identity/token_endpoint.h"

#include <utility>

#include <re2/re2.h>

#include "base/base64.h"
#include "base/identity/service_call.h"

namespace penstock::identity {

namespace {

// Some issuers send expires_in as a string or with a fraction.
base::Result<Credentials> parse_token(rest::Fields fields, std::int64_t requested_ms) {
  static const RE2 kSeconds(R"((\d{1,12})(?:\.\d+)?)");
  Credentials credentials{.token = {fields["access_token"]}};
  if (credentials.token.text.empty() || !is_visible_ascii(credentials.token.text))
    return base::fail(base::Errc::kCorrupt, "the response has no valid access_token");
  if (std::int64_t seconds = 0; RE2::FullMatch(fields["expires_in"], kSeconds, &seconds) && seconds > 0)
    credentials.expires_ms = requested_ms + seconds * 1000;
  return credentials;
}

}  // namespace

aio::Task<base::Result<Credentials>> request_token(const rest::Environment& environment, TokenRequest request,
                                                   base::Duration timeout, aio::CancelToken cancel) {
  net::HttpClientRequest http;
  std::string basic;
  if (!request.basic_user.empty()) {
    basic = base::encode_base64(request.basic_user + ":" + request.basic_password.text);
    request.headers["Authorization"] = "Basic " + basic;
  }
  if (!request.form.empty()) {
    http.method = "POST";
    http.body = rest::encode_query(request.form);
    request.headers["Content-Type"] = "application/x-www-form-urlencoded";
  }
  request.headers["Accept"] = "application/json";
  http.headers = rest::format_headers(request.headers);
  const std::int64_t requested_ms = environment.reactor.wall_ms();
  CO_TRY_ASSIGN(const auto response,
                co_await call_credential_service(environment, request.url, std::move(http), timeout, cancel));
  rest::Fields fields = json_fields(response.body);
  if (response.status / 100 == 2) co_return parse_token(std::move(fields), requested_ms);
  const rest::ErrorResponse error =
      fields.contains("error") || !request.quotes_any_error
          ? rest::ErrorResponse{response.status, fields["error"], fields["error_description"]}
          : credential_error_of(response);
  co_return credential_failure(error, {basic, request.basic_password.text, request.form["client_secret"],
                                       request.form["client_assertion"], request.form["refresh_token"],
                                       request.form["password"], fields["access_token"]});
}

}  // namespace penstock::identity
