// Names Penstock's own values of sasl.server.callback.handler.class, which the operator and the broker share.
//
// A broker ignores unknown configs but rejects unknown handlers, so an earlier release refuses to start
// instead of skipping a check.
#pragma once

namespace penstock::kafka {

// PLAIN checks passwords against the SCRAM credentials.
inline constexpr const char* kScramCredentialsHandler = "penstock.ScramCredentials";
// OAUTHBEARER depends on the penstock.oauthbearer.* configs or on nested claims.
inline constexpr const char* kClaimRulesHandler = "penstock.ClaimRules";

}  // namespace penstock::kafka
