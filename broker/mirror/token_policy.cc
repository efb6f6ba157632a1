#include "broker/mirror/token_policy.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "kafka/login/msk_tokens.h"
#include "kafka/login/oauth_tokens.h"
#include "kafka/name_patterns.h"

namespace penstock::mirror {

namespace {

base::Result<> check_token_endpoint(const std::string& url, const MirrorConfig& config) {
  if (url.empty() || std::ranges::count(config.oauth_allowed_urls(), url) > 0) return {};
  return base::fail(
      base::Errc::kPermissionDenied,
      fmt::format("the token endpoint {} is not allowed. Add its whole URL to the broker config {}",
                  url.substr(0, url.find('?')), config.oauth_allowed_urls.name()));
}

base::Result<> check_aws_host(const std::string& host, const MirrorConfig& config) {
  const std::string name = base::to_lower(host);
  // A resolver stops at a null byte, so it would see another name than the pattern does.
  const bool is_plain = name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-") == std::string::npos;
  const auto matches = [&](const std::string& pattern) {
    return kafka::matches_pattern(base::to_lower(pattern), name);
  };
  if (is_plain && std::ranges::any_of(config.aws_allowed_hosts(), matches)) return {};
  return base::fail(
      base::Errc::kPermissionDenied,
      fmt::format("{} may not receive tokens of the brokers' AWS identity. Add it to the broker config "
                  "{}, or set {} in the source's properties",
                  is_plain ? host : "an invalid host name", config.aws_allowed_hosts.name(),
                  kafka::kAwsKeyId));
}

}  // namespace

base::Result<kafka::TokenProvider> allowed_token_provider(const SourceSettings& source,
                                                          const MirrorConfig& config,
                                                          const base::Properties& variables) {
  if (!source.token_options) return kafka::TokenProvider();
  const kafka::TokenOptions& options = *source.token_options;
  if (!options.is_msk()) {
    TRY(check_token_endpoint(options.get(kafka::kOAuthEndpoint), config));
    return kafka::oauth_token_provider(options, variables);
  }
  if (options.has(kafka::kAwsKeyId))
    return kafka::msk_token_provider(kafka::access_key_identity(options, variables),
                                     options.get(kafka::kAwsRegion));
  for (const kafka::Endpoint& endpoint : source.bootstrap) TRY(check_aws_host(endpoint.host, config));
  // The author could otherwise vouch for a server that only pretends to be an allowed host, or choose the
  // STS.
  if (source.has_custom_tls || options.has(kafka::kAwsRegion))
    return base::fail(
        base::Errc::kPermissionDenied,
        fmt::format("a mirror with the brokers' AWS identity cannot set a trust store, cipher suites or "
                    "{}, or disable host name verification. Remove those properties",
                    kafka::kAwsRegion));
  // The source advertises further hosts, so each connection is checked too.
  const auto check_host = [&config](const std::string& host) { return check_aws_host(host, config); };
  return kafka::msk_token_provider({config.aws_credentials(), variables, check_host}, "");
}

}  // namespace penstock::mirror
