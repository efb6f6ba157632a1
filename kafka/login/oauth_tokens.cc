#include "kafka/login/oauth_tokens.h"

#include <algorithm>
#include <utility>

#include <nlohmann/json.hpp>

#include "base/base64.h"
#include "base/identity/service_call.h"
#include "base/identity/token_endpoint.h"
#include "base/json_depth.h"
#include "base/percent_decode.h"
#include "base/text.h"
#include "kafka/login/identity_client.h"

namespace penstock::kafka {

namespace {

// Returns nothing if the token is not a JWT with the claim exp.
std::optional<std::int64_t> jwt_expiration_ms(const std::string& token) {
  constexpr double kSecondsMax = 1e12;
  const std::vector<std::string_view> parts = base::split(token, '.');
  if (parts.size() != 3) return std::nullopt;
  const std::string text = base::decode_base64url(parts[1]).value_or("");
  if (base::is_json_deeper_than(text)) return std::nullopt;
  const nlohmann::json claims = nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false);
  const auto claim = claims.find("exp");
  if (claim == claims.end() || !claim->is_number()) return std::nullopt;
  return static_cast<std::int64_t>(std::clamp(claim->get<double>(), 0.0, kSecondsMax)) * 1000;
}

base::Result<identity::TokenRequest> token_request_of(const TokenOptions& options) {
  identity::TokenRequest request;
  TRY_ASSIGN(request.url, net::parse_http_url(options.get(kOAuthEndpoint)));
  rest::Fields& form = request.form;
  for (const auto& [field, option] : {std::pair("grant_type", "oauth.client.credentials.grant.type"),
                                      {"scope", "oauth.scope"},
                                      {"audience", "oauth.audience"},
                                      {"refresh_token", "oauth.refresh.token"},
                                      {"username", "oauth.password.grant.username"},
                                      {"password", "oauth.password.grant.password"},
                                      {"client_assertion", "oauth.client.assertion"},
                                      {"client_assertion_type", "oauth.client.assertion.type"}}) {
    if (options.has(option)) form[field] = options.get(option);
  }
  form.emplace("grant_type", "client_credentials");
  if (form.contains("username")) form["grant_type"] = "password";
  if (form.contains("refresh_token")) form["grant_type"] = "refresh_token";
  if (form.contains("client_assertion"))
    form.emplace("client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer");
  const bool encodes = options.is_url_encoded();
  // Kafka otherwise sends the scope as it is, so users encode it themselves.
  if (!encodes && form.contains("scope"))
    form["scope"] = base::percent_decode(form["scope"]).value_or(form["scope"]);
  const std::string id = options.get("oauth.client.id");
  const std::string secret = options.get("oauth.client.secret");
  if (secret.empty()) {
    form["client_id"] = id;
    return request;
  }
  request.basic_user = encodes ? rest::encode_value(id) : id;
  request.basic_password.text = encodes ? rest::encode_value(secret) : secret;
  return request;
}

aio::Task<base::Result<identity::Credentials>> fetch_oauth_token(const rest::Environment& environment,
                                                                 TokenOptions options) {
  for (const std::string& name :
       base::split_list("oauth.access.token,oauth.refresh.token,oauth.client.assertion")) {
    const std::string path = options.get(name + ".location");
    if (path.empty()) continue;
    CO_TRY_ASSIGN(options.values[name], co_await identity::read_token(environment, path));
  }
  identity::Credentials credentials;
  credentials.token.text = options.get("oauth.access.token");
  if (credentials.token.text.empty()) {
    CO_TRY_ASSIGN(identity::TokenRequest request, token_request_of(options));
    CO_TRY_ASSIGN(credentials, co_await identity::request_token(environment, std::move(request),
                                                                TokenSource::kTimeout, aio::CancelToken()));
  }
  // Brokers go by the claim. If a new token's claim is in the past, this machine's clock is ahead.
  const auto claimed_ms = jwt_expiration_ms(credentials.token.text);
  if (claimed_ms && (!credentials.expires_ms || *claimed_ms > environment.reactor.wall_ms()))
    credentials.expires_ms = std::min(*claimed_ms, credentials.expires_ms.value_or(INT64_MAX));
  if (credentials.expires_ms)
    credentials.refresh_after =
        base::milliseconds(*credentials.expires_ms - environment.reactor.wall_ms()) / 2;
  co_return credentials;
}

class OAuthTokenSource final : public TokenSource {
 public:
  OAuthTokenSource(aio::Reactor& reactor, aio::Transport& sockets, base::Random& random,
                   const HttpsSettings& https, const TokenOptions& options)
      : endpoint_(options.get(kOAuthEndpoint)),
        client_(reactor, sockets, random, https, [options](const rest::Environment& environment) {
          return fetch_oauth_token(environment, options);
        }) {}

  aio::Task<base::Result<BearerToken>> get(std::string /*host*/) override {
    const auto credentials = co_await client_.get();
    if (credentials) co_return BearerToken{credentials->token, credentials->expires_ms};
    // The query may hold a secret.
    const std::string from = endpoint_.empty() ? "a file" : endpoint_.substr(0, endpoint_.find('?'));
    co_return base::fail(credentials.error().context("failed to get an OAuth token from " + from));
  }

  base::Error on_rejected(const base::Secret& token, std::string_view reason) override {
    client_.reject({.token = token});
    return {base::Errc::kPermissionDenied,
            "the broker rejected the OAuth token: " + rest::safe_text(reason, {token.text})};
  }

 private:
  const std::string endpoint_;
  IdentityClient client_;
};

}  // namespace

base::Result<TokenProvider> oauth_token_provider(const TokenOptions& options,
                                                 const base::Properties& variables) {
  base::Properties properties = options.under(kOAuthPrefix);
  if (base::to_lower(options.get(kOAuthEndpoint)).starts_with("https:"))
    properties["security.protocol"] = "SSL";
  base::PosixDisk disk;
  const auto tls = client_tls(properties, disk);
  if (!tls) return base::fail(tls.error().context("the TLS settings of the OAuth token endpoint"));
  const HttpsSettings https{*tls, net::ProxySettings::from_variables(variables)};
  return [https, options](aio::Reactor& reactor, aio::Transport& sockets, base::Random& random) {
    return std::make_unique<OAuthTokenSource>(reactor, sockets, random, https, options);
  };
}

}  // namespace penstock::kafka
