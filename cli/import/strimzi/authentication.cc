// Translates the authentication of a Strimzi listener.
#include <fmt/format.h>

#include "base/text.h"
#include "cli/import/strimzi/translators.h"
#include "kafka/sasl/jaas.h"
#include "operator/kube/object/object.h"

namespace penstock::importer::strimzi {
namespace {

// Returns the options of a JAAS config as a mapping, which is absent after an error.
Field jaas_fields(const Field& config) {
  const auto text = config.required().text();
  if (!text) return config.with_value(nullptr);
  const auto options = kafka::parse_jaas(*text);
  if (!options)
    config.report(Severity::kError, fmt::format("The JAAS config is invalid: {}.", options.error().what()),
                  kCorrectInput);
  return config.with_value(options ? Json(*options) : Json());
}

// Returns null if the listener uses neither Strimzi's validator nor Kafka's.
Json translate_custom_oauth(const Migration& migration, const Field& configs, const std::string& handler) {
  if (handler == "io.strimzi.kafka.oauth.server.JaasServerOauthValidatorCallbackHandler") {
    const Field options = jaas_fields(configs["oauthbearer.sasl.jaas.config"]);
    Json method = translate_oauth(migration, options, true);
    if (method.is_null()) options.take();
    return method;
  }
  if (!handler.starts_with("org.apache.kafka.") || !handler.ends_with(".OAuthBearerValidatorCallbackHandler"))
    return {};
  const auto config = [&configs](const std::string& name) {
    const Field prefixed = configs["oauthbearer.sasl.oauthbearer." + name];
    return prefixed ? prefixed : configs["sasl.oauthbearer." + name];
  };
  return translate_kafka_oauth(config("jwks.endpoint.url"), config("expected.issuer"),
                               config("expected.audience"), config("sub.claim.name"));
}

// Returns whether the broker can enforce the mechanism. `mechanism` is in lowercase.
bool add_custom_mechanism(const Migration& migration, const Field& configs, const std::string& mechanism,
                          Json& result) {
  const std::string handler = config_string(configs[mechanism + ".sasl.server.callback.handler.class"]);
  if (mechanism == "oauthbearer") {
    Json method = translate_custom_oauth(migration, configs, handler);
    if (method.is_null()) return false;
    for (const char* key : {"connections.max.reauth.ms", "oauthbearer.connections.max.reauth.ms"}) {
      if (config_string(configs[key]) == "0") continue;
      if (const auto ms = config_count(configs[key]))
        method["maxSecondsWithoutReauthentication"] = std::max<std::int64_t>(*ms / 1000, 1);
    }
    result["authentication"].push_back(std::move(method));
    return true;
  }
  const Field jaas = configs[mechanism + ".sasl.jaas.config"];
  if (!handler.empty() || !config_string(jaas).starts_with("org.apache.kafka.common.security.")) return false;
  if (mechanism == "plain") {
    add_method("Plain", result);
    jaas.report(
        Severity::kSecurity,
        "PLAIN accepts every KafkaUser that has a password, instead of the users in this JAAS config.",
        "Create a KafkaUser with a passwordSecretRef for each of these users.");
    return true;
  }
  if (!mechanism.starts_with("scram-sha-")) return false;
  add_method("ScramSha512", result);
  return true;
}

void add_custom_methods(const Migration& migration, const Field& authentication, Json& result) {
  const Field configs = authentication["listenerConfig"];
  // The methods of a listener are alternatives, so it cannot require both SASL and a certificate.
  if (!authentication["sasl"].flag().value_or(false) ||
      base::to_lower(config_string(configs["ssl.client.auth"])) == "required")
    return;
  if (configs["principal.builder.class"].peek() == kOAuthPrincipalBuilder)
    configs["principal.builder.class"].take();
  const Field mechanisms = configs["sasl.enabled.mechanisms"];
  for (const std::string& mechanism : base::split_list(config_string(mechanisms))) {
    if (add_custom_mechanism(migration, configs, base::to_lower(mechanism), result)) continue;
    mechanisms.report(
        Severity::kSecurity,
        fmt::format("The broker cannot enforce this configuration of {}, so the mechanism is omitted.",
                    mechanism),
        "Move its clients to another mechanism.");
  }
}

void add_oauth_method(const Migration& migration, const Field& oauth, Json& result) {
  if (!oauth["enableOauthBearer"].flag().value_or(true)) return;
  Json method = translate_oauth(migration, oauth, false);
  if (method.is_null()) return;
  if (const auto seconds = oauth["maxSecondsWithoutReauthentication"].integer(); seconds > 0)
    method["maxSecondsWithoutReauthentication"] = *seconds;
  if (oauth["enablePlain"].flag().value_or(false))
    oauth["enablePlain"].report(
        Severity::kSecurity, "The broker does not support OAuth over PLAIN.",
        "Move these clients to OAUTHBEARER, or add the type Plain and a KafkaUser for each.");
  result["authentication"].push_back(std::move(method));
}

}  // namespace

bool translate_authentication(const Migration& migration, const Field& authentication, Json& result) {
  if (!authentication) return true;
  const auto type = authentication["type"].required().choice({{"tls", "MutualTLS"},
                                                              {"scram-sha-512", "ScramSha512"},
                                                              {"oauth", "OAuthBearer"},
                                                              {"custom", "Custom"}});
  if (type == "Custom") {
    add_custom_methods(migration, authentication, result);
  } else if (type == "OAuthBearer") {
    add_oauth_method(migration, authentication, result);
  } else if (type) {
    add_method(type->c_str(), result);
  }
  return result.contains("authentication");
}

}  // namespace penstock::importer::strimzi
