#include "base/identity/azure_identity.h"

#include <utility>

#include <fmt/core.h>

#include "base/identity/service_call.h"
#include "base/identity/token_endpoint.h"
#include "base/identity/variables.h"
#include "base/rest/endpoint.h"
#include "base/text.h"

namespace penstock::identity {

namespace {

base::Result<std::string> webhook_variable(const base::Properties& variables, std::string_view name) {
  std::string value = variable_or_empty(variables, name);
  if (!value.empty()) return value;
  return base::fail(
      base::Errc::kPermissionDenied,
      fmt::format("the environment variable {} is not set; on AKS, enable workload identity, annotate the "
                  "ServiceAccount with azure.workload.identity/client-id, and then recreate the pod",
                  name));
}

base::Result<net::HttpUrl> entra_token_url(const base::Properties& variables) {
  TRY_ASSIGN(const std::string authority, webhook_variable(variables, "AZURE_AUTHORITY_HOST"));
  TRY_ASSIGN(const std::string tenant, webhook_variable(variables, "AZURE_TENANT_ID"));
  auto url = rest::parse_endpoint(fmt::format("{}{}/{}/oauth2/v2.0/token",
                                              authority.contains("://") ? "" : "https://",
                                              base::trim_end(authority, "/"), rest::encode_value(tenant)));
  if (!url)
    return base::fail(base::Errc::kPermissionDenied,
                      "AZURE_AUTHORITY_HOST and AZURE_TENANT_ID do not form a valid URL");
  TRY(check_token_recipient(*url));
  return std::move(*url);
}

}  // namespace

aio::Task<base::Result<Credentials>> fetch_azure_token(const rest::Environment& environment,
                                                       const base::Properties& variables, std::string scope,
                                                       base::Duration timeout, aio::CancelToken cancel) {
  CO_TRY_ASSIGN(const std::string client, webhook_variable(variables, "AZURE_CLIENT_ID"));
  CO_TRY_ASSIGN(const std::string file, webhook_variable(variables, "AZURE_FEDERATED_TOKEN_FILE"));
  CO_TRY_ASSIGN(const net::HttpUrl url, entra_token_url(variables));
  CO_TRY_ASSIGN(std::string assertion, co_await read_token(environment, file));
  TokenRequest request{
      .url = url,
      .form = {{"grant_type", "client_credentials"},
               {"client_id", client},
               {"scope", std::move(scope)},
               {"client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"},
               {"client_assertion", std::move(assertion)}}};
  auto token = co_await request_token(environment, std::move(request), timeout, cancel);
  if (token) co_return token;
  // The IDs and the time at the end would change a resource's status after every attempt.
  const std::string_view reason = token.error().what();
  co_return base::fail(
      token.error().code(),
      fmt::format("failed to get a token from Microsoft Entra ID at {} for client {}: {}", url.authority,
                  client, base::trim(reason.substr(0, reason.find("Trace ID:")))));
}

}  // namespace penstock::identity
