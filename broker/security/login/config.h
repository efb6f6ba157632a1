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

namespace penstock::security {

struct LoginConfig final : base::ConfigSection {
  template <typename T>
  using Key = base::Key<T>;
  static constexpr base::Update kAtStart = base::Update::kReadOnly;

  Key<std::string> client_auth{
      this,
      "ssl.client.auth",
      "none",
      {.one_of = {"none", "requested", "required"}},
      kAtStart,
      "Whether clients show a certificate. For SASL_SSL it counts only with the listener's prefix."};
  Key<std::string> mapping_rules{this,      "ssl.principal.mapping.rules",
                                 "DEFAULT", {},
                                 kAtStart,  "How the subject of a certificate becomes the name of a user."};
  Key<bool> or_certificate{this,     "penstock.sasl.or.certificate",
                           false,    {},
                           kAtStart, "On SASL_SSL: who shows a trusted certificate need not log in by SASL."};
  Key<std::vector<std::string>> mechanisms{
      this,
      "sasl.enabled.mechanisms",
      {"GSSAPI"},
      {},
      kAtStart,
      "Of PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 and OAUTHBEARER. A listener with SASL must name some."};
  Key<base::Secret> jaas{
      this,     "sasl.jaas.config",
      {},       {},
      kAtStart, "The users of PLAIN, and the username and password with which this node logs in at others."};
  Key<std::string> handler_class{
      this,
      "sasl.server.callback.handler.class",
      "",
      {.one_of = {"", "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler",
                  "org.apache.kafka.common.security.plain.internals.PlainServerCallbackHandler"}},
      kAtStart,
      "May name Kafka's own for OAUTHBEARER or PLAIN, whose work is done in any case. No code is loaded."};
  Key<std::int32_t> frame_bytes_max{this,     "sasl.server.max.receive.size",
                                    524'288,  {.min = 1},
                                    kAtStart, "The largest request of a client that has not logged in."};
  Key<std::int64_t> reauth_ms{
      this,     "connections.max.reauth.ms",
      0,        {},
      kAtStart, "How long a login by SASL lasts before the client must renew it; 0 is for ever."};
  Key<std::int32_t> failure_delay_ms{this,     "connection.failed.authentication.delay.ms",   100, {.min = 0},
                                     kAtStart, "How long a wrong login waits for its answer."};

  Key<std::string> jwks_url{
      this,
      "sasl.oauthbearer.jwks.endpoint.url",
      "",
      {},
      kAtStart,
      "Where the keys are that tokens are signed with: an address that begins with https:, http: or file:."};
  Key<std::int64_t> jwks_refresh_ms{
      this,
      "sasl.oauthbearer.jwks.endpoint.refresh.ms",
      3'600'000,
      {.min = 1},
      kAtStart,
      "How often they are fetched; also when a token names a new one, ten seconds apart at least."};
  Key<std::string> issuer{this,     "sasl.oauthbearer.expected.issuer", "", {},
                          kAtStart, "Whom a token must be from."};
  Key<std::vector<std::string>> audiences{this,     "sasl.oauthbearer.expected.audience", {}, {},
                                          kAtStart, "A token must be for one of these."};
  Key<bool> any_issuer{this,     "sasl.oauthbearer.allow.unverified.issuer",    false, {},
                       kAtStart, "Whether the expected issuer may be left out."};
  Key<bool> any_audience{this,     "sasl.oauthbearer.allow.unverified.audience",    false, {},
                         kAtStart, "Whether the expected audience may be left out."};
  Key<std::int32_t> clock_skew_seconds{this,     "sasl.oauthbearer.clock.skew.seconds",
                                       30,       {.min = 0},
                                       kAtStart, "How far the issuer's clock may be from ours."};
  Key<std::string> user_claim{this,     "sasl.oauthbearer.sub.claim.name",
                              "sub",    {},
                              kAtStart, "The claim of a token that has the name of the user."};
};

}  // namespace penstock::security
