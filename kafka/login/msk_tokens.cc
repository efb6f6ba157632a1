#include "kafka/login/msk_tokens.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>
#include <re2/re2.h>

#include "base/base64.h"
#include "base/identity/aws_credentials.h"
#include "base/identity/aws_signature.h"
#include "base/identity/variables.h"
#include "base/rest/error_response.h"
#include "base/text.h"
#include "kafka/login/identity_client.h"

namespace penstock::kafka {

namespace {

constexpr base::seconds kMskTokenLifetime{900};
constexpr rest::RetryPolicy kOneAttempt{.timeout = TokenSource::kTimeout};

std::string default_region(const base::Properties& variables) {
  const std::string region = identity::variable_or_empty(variables, "AWS_REGION");
  return region.empty() ? identity::variable_or_empty(variables, "AWS_DEFAULT_REGION") : region;
}

BearerToken sign_msk_token(const identity::Credentials& credentials, const std::string& region,
                           std::int64_t wall_ms) {
  const identity::UnsignedRequest request{.method = "GET",
                                          .host = fmt::format("kafka.{}.amazonaws.com", region),
                                          .path = "/",
                                          .query = {{"Action", "kafka-cluster:Connect"}},
                                          .payload_hash = identity::sha256_hex({})};
  const std::string target = identity::presign_request(request, credentials.key,
                                                       {region, "kafka-cluster", wall_ms}, kMskTokenLifetime);
  return {{base::encode_base64url(fmt::format("https://{}{}&User-Agent=penstock", request.host, target))},
          std::min(wall_ms + base::milliseconds(kMskTokenLifetime).count(),
                   credentials.expires_ms.value_or(INT64_MAX))};
}

class MskTokenSource final : public TokenSource {
 public:
  MskTokenSource(aio::Reactor& reactor, aio::Transport& sockets, base::Random& random,
                 const HttpsSettings& https, AwsIdentity aws, std::string region)
      : reactor_(reactor),
        aws_(std::move(aws)),
        region_(std::move(region)),
        sts_region_(default_region(aws_.variables)),
        client_(reactor, sockets, random, https,
                [this](const rest::Environment& environment) { return fetch(environment); }) {}

  aio::Task<base::Result<BearerToken>> get(std::string host) override {
    if (aws_.check_host) CO_TRY(aws_.check_host(host));
    std::string region = region_.empty() ? msk_region_of(host) : region_;
    if (region.empty()) region = default_region(aws_.variables);
    if (!is_aws_region(region))
      co_return base::fail(
          base::Errc::kPermissionDenied,
          fmt::format("the host name {} has no AWS region; set {} or AWS_REGION", host, kAwsRegion));
    if (sts_region_.empty()) sts_region_ = region;
    CO_TRY_ASSIGN(last_used_, co_await client_.get());
    co_return sign_msk_token(last_used_, region, reactor_.wall_ms());
  }

  base::Error on_rejected(const base::Secret& token, std::string_view reason) override {
    const std::string text = rest::safe_text(reason, {token.text, last_used_.key.session_token.text});
    if (reason.contains("Too many connects")) return {base::Errc::kLimitExceeded, text};
    client_.reject(last_used_);
    return {base::Errc::kPermissionDenied, "the broker rejected the IAM token: " + text};
  }

 private:
  base::Result<identity::AwsSource> credential_source() const {
    if (aws_.source == "environment") return identity::access_key_of(aws_.variables);
    if (aws_.source == "pod-identity") return identity::pod_identity_of(aws_.variables);
    TRY_ASSIGN(net::HttpUrl sts, identity::sts_endpoint_of(aws_.variables, sts_region_));
    return identity::web_identity_of(aws_.variables, std::move(sts));
  }

  aio::Task<base::Result<identity::Credentials>> fetch(const rest::Environment& environment) const {
    CO_TRY_ASSIGN(const identity::AwsSource source, credential_source());
    co_return co_await identity::fetch_aws_credentials(environment, source, kOneAttempt, aio::CancelToken());
  }

  aio::Reactor& reactor_;
  const AwsIdentity aws_;
  const std::string region_;
  std::string sts_region_;
  IdentityClient client_;
  identity::Credentials last_used_;
};

}  // namespace

bool is_aws_region(const std::string& text) {
  static const RE2 kRegion(R"([a-z]{2,4}(-[a-z]+){1,2}-\d{1,2})");
  return RE2::FullMatch(text, kRegion);
}

std::string msk_region_of(const std::string& host) {
  static const RE2 kHost(R"(.+\.kafka(?:-serverless)?\.([a-z0-9-]+)\.amazonaws\.com(?:\.cn)?\.?)");
  std::string region;
  return RE2::FullMatch(base::to_lower(host), kHost, &region) ? region : "";
}

AwsIdentity access_key_identity(const TokenOptions& options, const base::Properties& variables) {
  return {"environment",
          {{"AWS_ACCESS_KEY_ID", options.get(kAwsKeyId)},
           {"AWS_SECRET_ACCESS_KEY", options.get("penstock.aws.secret.access.key")},
           {"AWS_SESSION_TOKEN", options.get("penstock.aws.session.token")},
           {"AWS_REGION", default_region(variables)}}};
}

base::Result<TokenProvider> msk_token_provider(const AwsIdentity& aws, const std::string& region) {
  HttpsSettings https{{}, net::ProxySettings::from_variables(aws.variables)};
  if (aws.source != "environment") {
    base::PosixDisk disk;
    const auto tls =
        client_tls({{"security.protocol", "SSL"},
                    {"ssl.truststore.type", "PEM"},
                    {"ssl.truststore.location", identity::variable_or_empty(aws.variables, "AWS_CA_BUNDLE")}},
                   disk);
    if (!tls) return base::fail(tls.error().context("AWS_CA_BUNDLE"));
    https.tls = *tls;
  }
  return [https, aws, region](aio::Reactor& reactor, aio::Transport& sockets, base::Random& random) {
    return std::make_unique<MskTokenSource>(reactor, sockets, random, https, aws, region);
  };
}

}  // namespace penstock::kafka
