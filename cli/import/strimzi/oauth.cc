// Translates the settings of Strimzi's OAuth validator. They are fields of `type: oauth`, or JAAS options of
// `type: custom`.
#include <algorithm>

#include "base/text.h"
#include "cli/import/strimzi/translators.h"
#include "operator/kube/object/object.h"

namespace penstock::importer::strimzi {
namespace {

// Each row has the name of a field, and that of the same JAAS option.
constexpr std::pair<std::string_view, std::string_view> kOAuthOptions[] = {
    {"jwksEndpointUri", "oauth.jwks.endpoint.uri"},
    {"validIssuerUri", "oauth.valid.issuer.uri"},
    {"checkIssuer", "oauth.check.issuer"},
    {"checkAudience", "oauth.check.audience"},
    {"clientId", "oauth.client.id"},
    {"checkAccessTokenType", "oauth.check.access.token.type"},
    {"customClaimCheck", "oauth.custom.claim.check"},
    {"userNameClaim", "oauth.username.claim"},
    {"userNamePrefix", "oauth.username.prefix"},
    {"fallbackUserNameClaim", "oauth.fallback.username.claim"},
    {"fallbackUserNamePrefix", "oauth.fallback.username.prefix"},
    {"jwksRefreshSeconds", "oauth.jwks.refresh.seconds"}};

constexpr std::string_view kOAuthTuning =
    "jwksExpirySeconds jwksMinRefreshPauseSeconds connectTimeoutSeconds readTimeoutSeconds httpRetries "
    "httpRetryPauseMs enableMetrics failFast includeAcceptHeader enableECDSA accessTokenIsJwt "
    "oauth.jwks.expiry.seconds oauth.jwks.refresh.min.pause.seconds oauth.connect.timeout.seconds "
    "oauth.read.timeout.seconds oauth.http.retries oauth.http.retry.pause.millis oauth.enable.metrics "
    "oauth.fail.fast oauth.include.accept.header oauth.access.token.is.jwt oauth.config.id "
    "unsecuredLoginStringClaim_sub";

bool oauth_flag(const Field& field, bool otherwise) {
  if (!field.peek().is_string()) return field.flag().value_or(otherwise);
  return field.with_value(base::to_lower(config_string(field)))
             .choice({{"true", "true"}, {"yes", "true"}, {"false", ""}, {"no", ""}}) == "true";
}

// Returns the Secret and the key that a template mounts at `path`, or null.
Json mounted_secret_key(const Json& templates, const std::string& path) {
  for (const Json& mount : kube::list_at(templates, "/kafkaContainer/volumeMounts")) {
    const std::string directory = std::string(base::trim_end(kube::text_at(mount, "/mountPath"), "/")) + "/";
    if (!path.starts_with(directory) && path + "/" != directory) continue;
    std::string key =
        path.starts_with(directory) ? path.substr(directory.size()) : kube::text_at(mount, "/subPath");
    for (const Json& volume : kube::list_at(templates, "/pod/volumes")) {
      if (kube::text_at(volume, "/name") != kube::text_at(mount, "/name") || !volume.contains("secret"))
        continue;
      for (const Json& item : kube::list_at(volume, "/secret/items")) {
        if (kube::text_at(item, "/path") == key) key = kube::text_at(item, "/key");
      }
      return {{"name", kube::text_at(volume, "/secret/secretName")}, {"key", key}};
    }
  }
  return {};
}

void add_provider_ca(const Migration& migration, const Field& options, Json& method) {
  Json reference;
  Field origin = options["oauth.ssl.truststore.location"];
  if (const auto certificates = options["tlsTrustedCertificates"].items(); !certificates.empty()) {
    origin = certificates.front();
    if (const auto key = origin["certificate"].text())
      reference = {{"name", origin["secretName"].required().text().value_or("")}, {"key", *key}};
  } else if (options["oauth.ssl.truststore.type"].text() == "PEM") {
    const std::string path = config_string(origin);
    reference = mounted_secret_key(kube::object_at(migration.kafka->object(), "/spec/kafka/template"), path);
    for (const Source* pool : migration.pools) {
      if (reference.is_null())
        reference = mounted_secret_key(kube::object_at(pool->object(), "/spec/template"), path);
    }
  }
  if (reference.is_null()) {
    origin.drop(Severity::kSecurity,
                "The CA of the identity provider is not one PEM file in a Secret, so the brokers trust the "
                "system's CAs instead.",
                "Set caSecretRef of the listener's OAuthBearer authentication.");
    return;
  }
  method["caSecretRef"] = std::move(reference);
  if (migration.changes_namespace())
    origin.report(Severity::kWarning, "The operator reads this Secret from its cluster's namespace.",
                  kCopySecret);
}

}  // namespace

Json translate_oauth(const Migration& migration, const Field& options, bool is_jaas) {
  const auto option = [&](std::string_view name) {
    return options[is_jaas ? std::ranges::find_if(kOAuthOptions,
                                                  [name](const auto& row) { return row.first == name; })
                                 ->second
                           : name];
  };
  const bool checks_issuer = oauth_flag(option("checkIssuer"), true);
  if (!option("jwksEndpointUri") || (checks_issuer && !option("validIssuerUri"))) return {};
  Json method = {{"type", "OAuthBearer"}};
  if (const auto filter = option("customClaimCheck").text()) {
    method["requiredClaims"] = translate_claim_check(*filter);
    if (method["requiredClaims"].is_null()) return {};
  }
  const auto copy = [&method](const Field& field, const char* key) {
    if (field.unless_empty() && !field.drop_placeholder()) method[key] = field.text().value_or("");
  };
  copy(option("jwksEndpointUri"), "jwksUri");
  // Strimzi checks an issuer that is set, even without checkIssuer.
  copy(option("validIssuerUri"), "issuer");
  if (!option("validIssuerUri")) method["checkIssuer"] = false;
  if (oauth_flag(option("checkAudience"), false)) {
    copy(option("clientId").required(), "audience");
  } else {
    method["checkAudience"] = false;
    option("clientId").drop(Severity::kNote, "The broker needs no client ID to validate tokens.", kNoAction);
  }
  if (oauth_flag(option("checkAccessTokenType"), true)) method["checkAccessTokenType"] = true;
  for (const char* key :
       {"userNameClaim", "userNamePrefix", "fallbackUserNameClaim", "fallbackUserNamePrefix"})
    copy(option(key), key);
  method["jwksRefreshSeconds"] = config_count(option("jwksRefreshSeconds")).value_or(300);
  add_provider_ca(migration, options, method);
  for (const std::string_view key : base::split(kOAuthTuning, ' '))
    options[key].drop(Severity::kNote,
                      "This setting tunes Strimzi's OAuth library, which the broker does not use.",
                      kNoAction);
  return method;
}

}  // namespace penstock::importer::strimzi
