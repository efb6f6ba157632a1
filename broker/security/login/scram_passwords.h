// Checks the passwords of SASL PLAIN against the SCRAM credentials in the cluster metadata.
//
// Deriving a key takes milliseconds, so an HMAC of each accepted password is cached. It covers the credential
// too, so a changed or deleted credential takes effect at once.
//
// Threads: any. Lifetime: `users` outlives it. Bounds: the cache is cleared when it has 10,000 entries.
#pragma once

#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "broker/security/login/mechanisms.h"

namespace penstock::security {

class ScramPasswords {
 public:
  struct Attempt {
    std::string user;
    std::string password;
    std::map<kafka::ScramMechanism, kafka::ScramCredential> credentials;
    std::optional<kafka::ScramMechanism> match;

    // Sets `match` if the password is correct. Do not call it on a reactor.
    void verify();
  };

  explicit ScramPasswords(const ScramUsers& users) : users_(users) {}

  // The attempt already has its match if the password is cached.
  Attempt begin(const std::string& user, std::string_view password);
  // Sets the attempt's match if the password is cached.
  void look_up(Attempt& attempt);
  // ERRORS: kPermissionDenied with the cause, for the broker's log.
  base::Result<> finish(const Attempt& attempt);

 private:
  std::string fingerprint(const Attempt& attempt, kafka::ScramMechanism mechanism) const;

  const ScramUsers& users_;
  std::mutex mutex_;
  std::set<std::string> accepted_;
};

}  // namespace penstock::security
