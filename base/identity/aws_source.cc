#include "base/identity/aws_source.h"

#include <utility>

#include <fmt/core.h>
#include <re2/re2.h>

#include "base/identity/variables.h"
#include "base/rest/endpoint.h"

namespace penstock::identity {

// Source: partitions.json of the AWS SDKs. GovCloud shares the domain of the commercial regions.
std::string aws_url(std::string_view service, std::string_view region) {
  constexpr std::pair<std::string_view, std::string_view> kDomainsByRegionPrefix[] = {
      {"cn-", "amazonaws.com.cn"},   {"eusc-", "amazonaws.eu"},      {"us-iso-", "c2s.ic.gov"},
      {"us-isob-", "sc2s.sgov.gov"}, {"eu-isoe-", "cloud.adc-e.uk"}, {"us-isof-", "csp.hci.ic.gov"}};
  std::string_view domain = "amazonaws.com";
  for (const auto& [prefix, other] : kDomainsByRegionPrefix) {
    if (region.starts_with(prefix)) domain = other;
  }
  return fmt::format("https://{}.{}.{}", service, region, domain);
}

std::string_view aws_source_name(const base::Properties& variables) {
  if (!variable_or_empty(variables, "AWS_ACCESS_KEY_ID").empty()) return "environment";
  if (!variable_or_empty(variables, "AWS_WEB_IDENTITY_TOKEN_FILE").empty()) return "web-identity";
  if (!variable_or_empty(variables, "AWS_CONTAINER_CREDENTIALS_FULL_URI").empty()) return "pod-identity";
  return "";
}

base::Result<AwsSource> access_key_of(const base::Properties& variables) {
  AccessKey key;
  for (const auto& [name, value] :
       {std::pair("AWS_ACCESS_KEY_ID", &key.id), {"AWS_SECRET_ACCESS_KEY", &key.secret.text}}) {
    *value = variable_or_empty(variables, name);
    if (value->empty())
      return base::fail(base::Errc::kInvalidArgument, fmt::format("set the environment variable {}", name));
  }
  key.session_token.text = variable_or_empty(variables, "AWS_SESSION_TOKEN");
  if (key.session_token.text.empty())
    key.session_token.text = variable_or_empty(variables, "AWS_SECURITY_TOKEN");
  if (is_well_formed(key)) return key;
  return base::fail(base::Errc::kInvalidArgument,
                    "the access key ID or the session token has an invalid character");
}

AwsSource web_identity_of(const base::Properties& variables, net::HttpUrl sts_endpoint) {
  WebIdentity identity;
  identity.sts_endpoint = std::move(sts_endpoint);
  for (const auto& [name, value] : {std::pair("AWS_ROLE_ARN", &identity.role_arn),
                                    {"AWS_WEB_IDENTITY_TOKEN_FILE", &identity.token_file}}) {
    *value = variable_or_empty(variables, name);
    if (value->empty()) return MissingIdentity{name};
  }
  identity.session_name = variable_or_empty(variables, "AWS_ROLE_SESSION_NAME");
  if (identity.session_name.empty()) identity.session_name = "penstock";
  return identity;
}

base::Result<AwsSource> pod_identity_of(const base::Properties& variables) {
  constexpr std::string_view kUrlVariable = "AWS_CONTAINER_CREDENTIALS_FULL_URI";
  // The AWS SDKs also send the token without TLS only to loopback and to the agent on the node.
  static const RE2 kLocalHost(R"(localhost|127(\.\d+){3}|::1|169\.254\.170\.23|fd00:ec2::23)");
  constexpr std::string_view kTokenVariable = "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE";
  const std::string text = variable_or_empty(variables, kUrlVariable);
  std::string token_file = variable_or_empty(variables, kTokenVariable);
  base::Secret token{variable_or_empty(variables, "AWS_CONTAINER_AUTHORIZATION_TOKEN")};
  if (token_file.empty() && token.text.find_first_of("\r\n") != std::string::npos)
    return base::fail(base::Errc::kInvalidArgument, "AWS_CONTAINER_AUTHORIZATION_TOKEN must be one line");
  if (text.empty() || (token_file.empty() && token.text.empty()))
    return MissingIdentity{std::string(text.empty() ? kUrlVariable : kTokenVariable)};
  auto url = net::parse_http_url(text);
  if (!url || (!url->is_tls && !RE2::FullMatch(url->host, kLocalHost))) {
    return base::fail(base::Errc::kInvalidArgument,
                      fmt::format("{} must be an https URL, or an http URL of loopback or the EKS Pod "
                                  "Identity Agent",
                                  kUrlVariable));
  }
  return PodIdentity{std::move(*url), std::move(token_file), std::move(token)};
}

// The order is that of the AWS SDKs. If a variable were ignored, a private issuer's token would go to AWS.
base::Result<net::HttpUrl> sts_endpoint_of(const base::Properties& variables, std::string_view region) {
  for (const char* name : {"AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL"}) {
    const std::string text = variable_or_empty(variables, name);
    if (text.empty()) continue;
    if (auto url = rest::parse_endpoint(text)) return std::move(*url);
    return base::fail(base::Errc::kInvalidArgument, fmt::format("set {} to {}", name, rest::kEndpointForm));
  }
  if (auto url = rest::parse_endpoint(aws_url("sts", region))) return std::move(*url);
  return base::fail(base::Errc::kInvalidArgument, "expected a region such as eu-west-1");
}

}  // namespace penstock::identity
