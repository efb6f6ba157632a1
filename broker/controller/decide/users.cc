// AlterUserScramCredentials.
#include <map>

#include <fmt/format.h>

#include "broker/controller/decide/decide.h"
#include "broker/metadata/scram_keys.h"

namespace penstock::metadata {

using kafka::ErrorCode;

namespace {

using Deletion = kafka::AlterUserScramCredentialsRequest::ScramCredentialDeletion;
using Upsertion = kafka::AlterUserScramCredentialsRequest::ScramCredentialUpsertion;

// Whoever names the user is sent the salt.
constexpr std::size_t kSecretBytesMax = 1024;

// What becomes of one user.
struct CredentialChange {
  Refused refused{};
  Record record{};
};

CredentialChange change_of(const ControllerView& view, const Deletion& asked,
                           kafka::ScramMechanism mechanism) {
  if (view.image.find_scram(asked.name, mechanism) == nullptr)
    return {{ErrorCode::kResourceNotFound, "Attempt to delete a user credential that does not exist"}};
  return {.record = kafka::RemoveUserScramCredentialRecord{asked.name, asked.mechanism}};
}

CredentialChange change_of(const ControllerView& /*view*/, const Upsertion& asked,
                           kafka::ScramMechanism mechanism) {
  if (asked.iterations < kafka::kScramIterationsMin || asked.iterations > kafka::kScramIterationsMax) {
    return {{ErrorCode::kUnacceptableCredential,
             fmt::format("The number of SCRAM iterations must be between {} and {}.",
                         kafka::kScramIterationsMin, kafka::kScramIterationsMax)}};
  }
  for (const std::size_t size : {asked.salt.size(), asked.salted_password.size()}) {
    if (size > 0 && size <= kSecretBytesMax) continue;
    return {
        {ErrorCode::kUnacceptableCredential,
         fmt::format("The salt and the salted password must each be 1 to {} bytes long.", kSecretBytesMax)}};
  }
  if (const auto restored = unpack_scram_keys(asked.salted_password, asked.salt, asked.iterations))
    return {.record = scram_record(asked.name, mechanism, *restored)};
  const auto credential =
      kafka::make_credential(mechanism, asked.salted_password, asked.salt, asked.iterations);
  return {.record = scram_record(asked.name, mechanism, credential)};
}

}  // namespace

Decision<kafka::AlterUserScramCredentialsResponse> decide(
    const ControllerView& view, const kafka::AlterUserScramCredentialsRequest& request) {
  if (request.deletions.size() + request.upsertions.size() > kRecordsPerOperationMax)
    return {.response = refuse_too_large(request)};
  std::map<std::string, CredentialChange> changes;
  const auto note = [&](const auto& asked) {
    const auto [place, is_new] = changes.try_emplace(asked.name);
    CredentialChange& change = place->second;
    if (change.refused) return;
    if (!is_new) {
      change.refused = {ErrorCode::kDuplicateResource,
                        "A user credential cannot be altered twice in the same request"};
    } else if (asked.name.empty()) {
      change.refused = {ErrorCode::kUnacceptableCredential, "Username must not be empty"};
    } else if (const auto mechanism = read_mechanism(asked.mechanism)) {
      change = change_of(view, asked, *mechanism);
    } else {
      change.refused = {ErrorCode::kUnsupportedSaslMechanism, "Unknown SCRAM mechanism"};
    }
  };
  for (const Deletion& asked : request.deletions) note(asked);
  for (const Upsertion& asked : request.upsertions) note(asked);
  Decision<kafka::AlterUserScramCredentialsResponse> decision;
  for (auto& [user, change] : changes) {
    decision.response.results.push_back({.user = user});
    change.refused.tell(decision.response.results.back());
    if (!change.refused) decision.records.push_back(std::move(change.record));
  }
  if (!fit_one_operation(decision.records)) return {.response = refuse_too_large(request)};
  return decision;
}

}  // namespace penstock::metadata
