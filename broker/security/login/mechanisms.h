// A server's side of SASL, without a socket: a message of the client goes in, the answer comes out.
//
// A wrong name and a wrong password get the same answer, at the same step, after the same work.
// Threads: an exchange belongs to one. Lifetime: what it is given by reference outlives it.
// Source: RFC 4616 (PLAIN), RFC 5802 (SCRAM), RFC 7628 (OAUTHBEARER).
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/config.h"
#include "broker/security/login/token.h"
#include "kafka/sasl/scram.h"

namespace penstock::security {

struct SaslStep {
  enum class Outcome { kRefused, kGoesOn, kDone };
  Outcome outcome = Outcome::kRefused;
  std::string answer;                      // For the client: the next message, or the words of the refusal.
  std::string user;                        // Who it is when done; before, who it says it is.
  std::string why;                         // For our log alone: why it is refused, or will be.
  std::optional<std::int64_t> expires_ms;  // Of what it has shown, since 1970.
  // If this is set, run it off the reactor, and then pass the same message to the exchange again.
  std::function<void()> slow_work{};
};

// One login. Not called again once it is done or refused.
using SaslExchange = std::function<SaslStep(std::string_view message)>;

// `options` are those of sasl.jaas.config: user_NAME="password".
SaslExchange plain_exchange(const base::Properties& options);

struct ScramUsers {
  std::function<std::optional<kafka::ScramCredential>(const std::string& user, kafka::ScramMechanism)> find;
  std::string secret;  // What the salts of users that do not exist are made of.
};
SaslExchange scram_exchange(kafka::ScramMechanism mechanism, const ScramUsers& users, std::string nonce);

class ScramPasswords;
// This also accepts the SCRAM password of any user that `options` does not define.
SaslExchange plain_exchange(const base::Properties& options, ScramPasswords& passwords);

SaslExchange bearer_exchange(std::function<base::Result<TokenHolder>(std::string_view token)> check);

}  // namespace penstock::security
