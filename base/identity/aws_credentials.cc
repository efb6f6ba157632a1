#include "base/identity/aws_credentials.h"

#include <string>
#include <utility>

#include <fmt/core.h>

#include "base/aio/sleep.h"
#include "base/date_time.h"
#include "base/identity/service_call.h"
#include "base/rest/xml.h"
#include "base/text.h"

namespace penstock::identity {

namespace {

base::Result<Credentials> read_key_files(base::Disk& disk, const std::string& directory) {
  AccessKey key;
  TRY_ASSIGN(key.id, read_credential_file(disk, directory + "/AWS_ACCESS_KEY_ID"));
  TRY_ASSIGN(key.secret.text, read_credential_file(disk, directory + "/AWS_SECRET_ACCESS_KEY"));
  if (const std::string path = directory + "/AWS_SESSION_TOKEN"; disk.exists(path)) {
    TRY_ASSIGN(key.session_token.text, read_credential_file(disk, path));
  }
  if (is_well_formed(key)) return Credentials{std::move(key)};
  return base::fail(base::Errc::kPermissionDenied,
                    fmt::format("the access key ID or the session token in {} contains a space", directory));
}

base::Result<Credentials> temporary_credentials(AccessKey key, const std::string& expiration) {
  const auto expires_ms = base::parse_date_time_ms(expiration);
  if (!expires_ms || !is_well_formed(key) || key.session_token.text.empty())
    return base::fail(base::Errc::kCorrupt, "the response does not contain valid credentials");
  return Credentials{.key = std::move(key), .expires_ms = *expires_ms};
}

base::Result<Credentials> parse_assumed_role(std::string_view body) {
  const rest::XmlElement root = rest::parse_xml(body).value_or(rest::XmlElement{});
  const rest::XmlElement& found = root["AssumeRoleWithWebIdentityResult"]["Credentials"];
  const auto field = [&](std::string_view name) { return std::string(base::trim(found[name].text)); };
  return temporary_credentials({field("AccessKeyId"), {field("SecretAccessKey")}, {field("SessionToken")}},
                               field("Expiration"));
}

// STS also returns InvalidIdentityToken if it failed to fetch the issuer's keys, so the AWS SDKs retry it. If
// it persists, the token is wrong, which the caller does not retry.
aio::Task<base::Result<Credentials>> assume_role(const rest::Environment& environment,
                                                 const WebIdentity& identity,
                                                 const rest::RetryPolicy& retries, aio::CancelToken cancel) {
  for (int attempts = 1;; ++attempts) {
    CO_TRY_ASSIGN(const std::string token, co_await read_token(environment, identity.token_file));
    net::HttpClientRequest request{.method = "POST",
                                   .headers = "Content-Type: application/x-www-form-urlencoded\r\n",
                                   .body = rest::encode_query({{"Action", "AssumeRoleWithWebIdentity"},
                                                               {"RoleArn", identity.role_arn},
                                                               {"RoleSessionName", identity.session_name},
                                                               {"Version", "2011-06-15"},
                                                               {"WebIdentityToken", token}})};
    CO_TRY_ASSIGN(const auto response,
                  co_await call_credential_service(environment, identity.sts_endpoint, std::move(request),
                                                   retries.timeout, cancel));
    if (response.status == 200) co_return parse_assumed_role(response.body);
    const rest::ErrorResponse error = credential_error_of(response);
    if (error.code != "InvalidIdentityToken" || attempts >= retries.attempts_max)
      co_return credential_failure(error, {token});
    if (!co_await aio::sleep_for(environment.reactor, retries.delay(environment.random, attempts), cancel))
      co_return base::fail(base::Errc::kCancelled, "cancelled");
  }
}

aio::Task<base::Result<Credentials>> call_pod_identity_agent(const rest::Environment& environment,
                                                             const PodIdentity& identity,
                                                             base::Duration timeout,
                                                             aio::CancelToken cancel) {
  std::string token = identity.token.text;
  if (!identity.token_file.empty()) {
    CO_TRY_ASSIGN(token, co_await read_token(environment, identity.token_file));
  }
  net::HttpClientRequest request{.headers =
                                     fmt::format("Authorization: {}\r\nAccept: application/json\r\n", token)};
  CO_TRY_ASSIGN(const auto response, co_await call_credential_service(environment, identity.url,
                                                                      std::move(request), timeout, cancel));
  if (response.status != 200) co_return credential_failure(credential_error_of(response), {token});
  rest::Fields fields = json_fields(response.body);
  co_return temporary_credentials({fields["AccessKeyId"], {fields["SecretAccessKey"]}, {fields["Token"]}},
                                  fields["Expiration"]);
}

base::Result<Credentials> from_source(std::string_view source, base::Result<Credentials> fetched) {
  if (fetched) return fetched;
  return std::unexpected(fetched.error().context(fmt::format("failed to get credentials from {}", source)));
}

}  // namespace

aio::Task<base::Result<Credentials>> fetch_aws_credentials(const rest::Environment& environment,
                                                           const AwsSource& source,
                                                           const rest::RetryPolicy& retries,
                                                           aio::CancelToken cancel) {
  if (const auto* files = std::get_if<KeyFiles>(&source)) {
    const auto read = [&] { return read_key_files(environment.disk, files->directory); };
    co_return from_source("files", co_await aio::run_blocking(environment.reactor, read));
  }
  if (const auto* web = std::get_if<WebIdentity>(&source)) {
    co_return from_source(fmt::format("STS at {} for role {}", web->sts_endpoint.authority, web->role_arn),
                          co_await assume_role(environment, *web, retries, cancel));
  }
  if (const auto* pod = std::get_if<PodIdentity>(&source)) {
    co_return from_source("the EKS Pod Identity Agent at " + pod->url.authority,
                          co_await call_pod_identity_agent(environment, *pod, retries.timeout, cancel));
  }
  if (const auto* missing = std::get_if<MissingIdentity>(&source)) {
    co_return base::fail(base::Errc::kPermissionDenied,
                         fmt::format("the environment variable {} is not set; on EKS, give the "
                                     "ServiceAccount an IAM role, and then recreate the pod",
                                     missing->variable));
  }
  co_return Credentials{std::get<AccessKey>(source)};
}

}  // namespace penstock::identity
