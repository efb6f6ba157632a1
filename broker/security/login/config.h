// How a listener learns who a client is. Each key may be given for one listener, as listener.name.NAME.KEY,
// and those of SASL for one mechanism there, as listener.name.NAME.MECHANISM.KEY; both in lower case.
//
// Threads: loaded once, then read by any.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/config.h"
#include "base/secret.h"
#include "kafka/sasl/handlers.h"

namespace penstock::security {

struct LoginConfig final : base::ConfigSection {
  template <typename T>
  using Key = base::Key<T>;
  static constexpr base::Update kAtStart = base::Update::kReadOnly;

  Key<std::string> client_auth{this,
                               "ssl.client.auth",
                               "none",
                               {.one_of = {"none", "requested", "required"}},
                               kAtStart,
                               "Whether TLS clients must present a certificate: none, requested or required. "
                               "A SASL_SSL listener honors it only with the listener.name.NAME. prefix."};
  Key<std::string> mapping_rules{
      this,      "ssl.principal.mapping.rules",
      "DEFAULT", {},
      kAtStart,  "The rules that map the distinguished name of a client certificate to a principal name."};
  Key<bool> or_certificate{
      this,
      "penstock.sasl.or.certificate",
      false,
      {},
      kAtStart,
      "Whether a client with a trusted certificate may skip SASL authentication on a SASL_SSL listener."};
  Key<std::vector<std::string>> mechanisms{this,
                                           "sasl.enabled.mechanisms",
                                           {"GSSAPI"},
                                           {},
                                           kAtStart,
                                           "The enabled SASL mechanisms. A SASL listener needs at least one "
                                           "of PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 and OAUTHBEARER."};
  Key<base::Secret> jaas{this,
                         "sasl.jaas.config",
                         {},
                         {},
                         kAtStart,
                         "The JAAS configuration: the users for PLAIN, and the username and password with "
                         "which this node authenticates to other nodes."};
  Key<std::string> handler_class{
      this,
      "sasl.server.callback.handler.class",
      "",
      {.one_of = {"", "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler",
                  "org.apache.kafka.common.security.plain.internals.PlainServerCallbackHandler",
                  kafka::kScramCredentialsHandler, kafka::kClaimRulesHandler}},
      kAtStart,
      "Accepts Kafka's own handlers for OAUTHBEARER and PLAIN, whose behavior is built in. With "
      "penstock.ScramCredentials, PLAIN also accepts the passwords of SCRAM users. penstock.ClaimRules only "
      "stops releases that would ignore the penstock.oauthbearer configs from starting. Custom classes are "
      "not loaded."};
  Key<std::int32_t> frame_bytes_max{
      this,     "sasl.server.max.receive.size",
      524'288,  {.min = 1},
      kAtStart, "The maximum size of a request from a client that has not authenticated yet."};
  Key<std::int64_t> reauth_ms{
      this,
      "connections.max.reauth.ms",
      0,
      {},
      kAtStart,
      "The maximum lifetime of a SASL session before the client must re-authenticate. 0 means no limit."};
  Key<std::int32_t> failure_delay_ms{this,     "connection.failed.authentication.delay.ms",
                                     100,      {.min = 0},
                                     kAtStart, "How long to delay the response to a failed authentication."};

  Key<std::string> jwks_url{
      this,
      "sasl.oauthbearer.jwks.endpoint.url",
      "",
      {},
      kAtStart,
      "The https:, http: or file: URL of the JWKS, which has the keys for verifying token signatures."};
  Key<std::int64_t> jwks_refresh_ms{this,
                                    "sasl.oauthbearer.jwks.endpoint.refresh.ms",
                                    3'600'000,
                                    {.min = 1},
                                    kAtStart,
                                    "How often the JWKS is refreshed. A token with an unknown key also "
                                    "triggers a refresh, at most once every ten seconds."};
  Key<std::string> issuer{this,     "sasl.oauthbearer.expected.issuer",
                          "",       {},
                          kAtStart, "The issuer that a token's iss claim must match."};
  Key<std::vector<std::string>> audiences{
      this,     "sasl.oauthbearer.expected.audience",
      {},       {},
      kAtStart, "The accepted audiences. A token's aud claim must contain one of them."};
  Key<bool> any_issuer{
      this,
      "sasl.oauthbearer.allow.unverified.issuer",
      false,
      {},
      kAtStart,
      "Whether sasl.oauthbearer.expected.issuer may be unset, which accepts tokens from any issuer."};
  Key<bool> any_audience{
      this,
      "sasl.oauthbearer.allow.unverified.audience",
      false,
      {},
      kAtStart,
      "Whether sasl.oauthbearer.expected.audience may be unset, which accepts tokens for any audience."};
  Key<std::int32_t> clock_skew_seconds{
      this,     "sasl.oauthbearer.clock.skew.seconds",
      30,       {.min = 0},
      kAtStart, "The allowed clock skew between the token issuer and the broker."};
  Key<std::string> user_claim{
      this,     "sasl.oauthbearer.sub.claim.name",
      "sub",    {},
      kAtStart, "The token claim that contains the user name. Write a nested claim as ['a'].['b']."};
  Key<std::string> user_prefix{this,     "penstock.oauthbearer.username.prefix",
                               "",       {},
                               kAtStart, "The prefix for user names from sasl.oauthbearer.sub.claim.name."};
  Key<std::string> fallback_claim{
      this,
      "penstock.oauthbearer.fallback.username.claim",
      "",
      {},
      kAtStart,
      "The claim that contains the user name if a token lacks the claim in sasl.oauthbearer.sub.claim.name."};
  Key<std::string> fallback_prefix{this,     "penstock.oauthbearer.fallback.username.prefix",     "", {},
                                   kAtStart, "The prefix for user names from the fallback claim."};
  Key<bool> checks_token_type{
      this,     "penstock.oauthbearer.check.type",
      false,    {},
      kAtStart, "Whether a token's typ claim, or else its token_type claim, must be Bearer."};
  Key<std::string> required_claims{this,
                                   "penstock.oauthbearer.required.claims",
                                   "",
                                   {},
                                   kAtStart,
                                   "The claims that a token must have, as a JSON list of objects with a "
                                   "claim and an optional list of accepted values."};
};

}  // namespace penstock::security
