#include "broker/security/login/scram_passwords.h"

#include <array>
#include <utility>

namespace penstock::security {
namespace {

constexpr std::size_t kCachedPasswordsMax = 10'000;
constexpr std::array kScramMechanisms = {kafka::ScramMechanism::kSha512, kafka::ScramMechanism::kSha256};

}  // namespace

void ScramPasswords::Attempt::verify() {
  // A missing credential costs the same work, so that the time does not reveal which users exist.
  const kafka::ScramCredential decoy{.salt = base::Bytes(16), .iterations = kafka::kScramIterationsMin};
  for (const kafka::ScramMechanism mechanism : kScramMechanisms) {
    const bool exists = credentials.contains(mechanism);
    const kafka::ScramCredential& stored = exists ? credentials.at(mechanism) : decoy;
    const base::Bytes salted = kafka::salt_password(mechanism, password, stored.salt, stored.iterations);
    const auto derived = kafka::make_credential(mechanism, salted, stored.salt, stored.iterations);
    if (exists &&
        kafka::is_same_secret(base::as_text(derived.stored_key), base::as_text(stored.stored_key))) {
      match = mechanism;
      return;
    }
  }
}

ScramPasswords::Attempt ScramPasswords::begin(const std::string& user, std::string_view password) {
  Attempt attempt{.user = user, .password = std::string(password)};
  for (const kafka::ScramMechanism mechanism : kScramMechanisms) {
    auto credential = users_.find(user, mechanism);
    if (!credential || credential->iterations < 1 || credential->iterations > kafka::kScramIterationsMax)
      continue;
    attempt.credentials[mechanism] = std::move(*credential);
  }
  look_up(attempt);
  return attempt;
}

void ScramPasswords::look_up(Attempt& attempt) {
  for (const auto& [mechanism, credential] : attempt.credentials) {
    const std::string key = fingerprint(attempt, mechanism);
    const std::lock_guard lock(mutex_);
    if (accepted_.contains(key)) attempt.match = mechanism;
  }
}

base::Result<> ScramPasswords::finish(const Attempt& attempt) {
  if (!attempt.match)
    return base::fail(base::Errc::kPermissionDenied,
                      attempt.credentials.empty() ? "unknown user" : "invalid password");
  if (users_.find(attempt.user, *attempt.match) != attempt.credentials.at(*attempt.match))
    return base::fail(base::Errc::kPermissionDenied, "the credential changed during authentication");
  std::string key = fingerprint(attempt, *attempt.match);
  const std::lock_guard lock(mutex_);
  const auto next = std::next(accepted_.insert(std::move(key)).first);
  // The keys are HMACs, so this evicts a random password.
  if (accepted_.size() > kCachedPasswordsMax)
    accepted_.erase(next == accepted_.end() ? accepted_.begin() : next);
  return {};
}

std::string ScramPasswords::fingerprint(const Attempt& attempt, kafka::ScramMechanism mechanism) const {
  const base::Bytes key = kafka::scram_hmac(mechanism, base::as_bytes(users_.secret),
                                            base::as_text(attempt.credentials.at(mechanism).stored_key));
  const base::Bytes hmac = kafka::scram_hmac(mechanism, key, attempt.password);
  return std::string(base::as_text(hmac));
}

}  // namespace penstock::security
