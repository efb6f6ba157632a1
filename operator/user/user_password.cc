// A KafkaUser's password. Each is in the Secret before Kafka hears of it, so that no second one is ever made
// in its place; and the next is in Kafka before clients are told of it, so that there is no gap.
//
// Kafka keeps one password for each mechanism. So the next has the other one, and both hold for a while.
// A user with fixed mechanisms has no spare one, so its new password replaces the previous one at once.
#include <algorithm>
#include <set>

#include <nlohmann/json.hpp>

#include "base/text.h"
#include "operator/kube/object/rfc3339.h"
#include "operator/pki/secrets.h"
#include "operator/user/user_context.h"
#include "operator/user/user_revocation.h"

namespace penstock::reconcile {
namespace {

using base::Errc;
using base::Result;
using kafka::ScramMechanism;
using resources::Credentials;

constexpr std::size_t kPasswordBytesMax = 1024;
constexpr auto kGivenRetry = base::seconds(5);

ScramMechanism other_than(ScramMechanism mechanism) {
  return mechanism == ScramMechanism::kSha512 ? ScramMechanism::kSha256 : ScramMechanism::kSha512;
}

// Empty when the operator is to make one. ERRORS: kNotFound and kInvalidArgument are the user's to mend.
aio::Task<Result<std::string>> given_password(const UserContext& context) {
  const auto& user = context.user;
  if (user.password_secret.empty()) co_return std::string();
  CO_TRY_ASSIGN(const Json secret,
                co_await context.deps.kube.get(kube::kSecretKind, user.meta.ns, user.password_secret));
  // Or it would be a way to read the admin token, and other users' passwords.
  if (kube::label_of(secret, resources::kManagedByLabel) == resources::kManagedByValue ||
      !kube::annotation_of(secret, resources::kUserAnnotation).empty())
    co_return base::fail(Errc::kInvalidArgument,
                         "Secret " + user.password_secret +
                             " is managed by the operator and cannot be used as a password source");
  if (kube::label_of(secret, resources::kPasswordSourceLabel) != "true")
    co_return base::fail(Errc::kInvalidArgument, "Secret " + user.password_secret + " needs the label " +
                                                     resources::kPasswordSourceLabel +
                                                     "=true, which allows KafkaUsers to use it");
  std::string password = pki::entry_of(secret, user.password_key);
  if (user.password_index) {
    const auto items = base::split(password, ',');
    const auto index = static_cast<std::size_t>(*user.password_index);
    if (index >= items.size())
      co_return base::fail(Errc::kInvalidArgument,
                           "key " + user.password_key + " of Secret " + user.password_secret +
                               " has no comma-separated item at index " + std::to_string(index));
    password = std::string(items[index]);
  }
  // Of other characters clients do not agree how a file has them; librdkafka drops a leading blank.
  const bool is_plain = std::ranges::all_of(password, [](char c) { return c >= ' ' && c <= '~'; });
  if (is_plain && !password.empty() && password[0] != ' ' && password.size() <= kPasswordBytesMax)
    co_return password;
  co_return base::fail(Errc::kInvalidArgument, "key " + user.password_key + " of Secret " +
                                                   user.password_secret +
                                                   " must contain 1 to 1024 printable ASCII characters, with "
                                                   "no leading space and no trailing newline");
}

std::string given_or_new(UserContext& context, const std::string& given) {
  return given.empty() ? kafka::scram_nonce(context.deps.random) : given;
}

// Returns the mechanisms for which Kafka stores the current password.
std::set<ScramMechanism> current_mechanisms(const UserContext& context, const Credentials& held) {
  std::set<ScramMechanism> all(context.user.fixed_mechanisms.begin(), context.user.fixed_mechanisms.end());
  all.insert(held.mechanism);
  return all;
}

std::string digest_of(const UserContext& context, const Credentials& held) {
  std::string text = context.user.meta.uid + user_key(*context.object);
  for (const ScramMechanism mechanism : current_mechanisms(context, held))
    text += kafka::scram_name(mechanism);
  return pki::sha256_hex(text + held.password);
}

aio::Task<Result<>> set_password(UserContext& context, Credentials& held) {
  // Kafka accepts only one change for a user in each request.
  const std::set<ScramMechanism> mechanisms = current_mechanisms(context, held);
  for (const ScramMechanism mechanism : mechanisms) {
    const kafka::PasswordChanges change = {
        {mechanism, kafka::NewPassword{held.password, kafka::scram_nonce(context.deps.random)}}};
    CO_TRY(co_await context.admin->access().alter_passwords(context.identity.name, change));
  }
  held.digest = digest_of(context, held);
  co_return Result<>();
}

// Kafka has the Secret's password, and no other whose time is over.
aio::Task<Result<>> put_right(UserContext& context, Credentials& held) {
  CO_TRY_ASSIGN(auto found, co_await context.admin->access().describe_passwords(context.identity.name));
  const kafka::ScramPasswords& live = found[context.identity.name];
  if (!context.user.fixed_mechanisms.empty()) {
    held.mechanism = context.user.fixed_mechanisms.front();
    held.rotated_ms.reset();
  }
  const std::set<ScramMechanism> current = current_mechanisms(context, held);
  // A cluster that was restored from before a revocation has the revoked password again.
  if (!std::ranges::all_of(current, [&live](ScramMechanism one) { return live.contains(one); }) ||
      held.digest != digest_of(context, held) || is_revocation_pending(context, held))
    CO_TRY(co_await set_password(context, held));
  if (!held.rotated_ms || context.wall_ms >= *held.rotated_ms + context.user.overlap_ms) {
    const ScramMechanism other = other_than(held.mechanism);
    // The broker that responded may not know of a recent password yet.
    const bool may_exist = live.contains(other) || is_revocation_pending(context, held);
    if (held.rotated_ms || (may_exist && !current.contains(other)))
      CO_TRY(co_await remove_password(context, other));
    held.rotated_ms.reset();
  }
  co_return co_await complete_revocation(context, held);
}

// The Secret's password may be the one that was revoked. Kafka's current one keeps working, as in a rotation.
aio::Task<Result<>> replace_outdated_password(UserContext& context, Credentials& held, std::string given,
                                              std::string revocation) {
  CO_TRY_ASSIGN(auto found, co_await context.admin->access().describe_passwords(context.identity.name));
  const kafka::ScramPasswords& live = found[context.identity.name];
  const auto& fixed = context.user.fixed_mechanisms;
  const ScramMechanism in_use = live.size() == 1 ? live.begin()->first : held.mechanism;
  held = {.password = given_or_new(context, given),
          .mechanism = fixed.empty() ? other_than(in_use) : fixed.front(),
          .rotated_ms = fixed.empty() ? std::optional(context.wall_ms) : std::nullopt,
          .rotation = context.user.rotation,
          .revocation = std::move(revocation)};
  CO_TRY(co_await write_user_secret(context, held));
  context.findings.push_back({Severity::kNote, "PasswordRotated",
                              "Rotated the password in Secret " + context.user.secret_name +
                                  ", because the Secret predates the last revocation"});
  co_return Result<>();
}

StepResult rotate(UserContext& context, Credentials held, std::string given) {
  StepOutcome outcome;
  const bool is_due = given.empty() ? held.is_rotation_asked(context.user) : given != held.password;
  if (is_due && held.rotated_ms) {
    outcome.findings.push_back(
        waiting("RotationWaits", "Password rotation is waiting for the previous password to expire at " +
                                     kube::rfc3339(*held.rotated_ms + context.user.overlap_ms) +
                                     ", because Kafka stores only two passwords per user. To rotate sooner, "
                                     "reduce spec.authentication.rotationOverlap."));
  } else if (is_due && held.next_password.empty()) {
    held.next_password = given_or_new(context, given);
    held.rotation = context.user.rotation;
  }
  CO_TRY(co_await write_user_secret(context, held));
  if (!held.next_password.empty()) {
    held.password = std::exchange(held.next_password, {});
    if (context.user.fixed_mechanisms.empty()) {
      held.mechanism = other_than(held.mechanism);
      held.rotated_ms = context.wall_ms;
    }
    if (const auto set = co_await set_password(context, held); !set) co_return after_asking(context, set);
    CO_TRY(co_await write_user_secret(context, held));
    outcome.findings.push_back({Severity::kNote, "PasswordRotated",
                                "Rotated the password in Secret " + context.user.secret_name +
                                    "; the new password uses " +
                                    resources::client_mechanism(*context.secret)});
  }
  if (held.rotated_ms)
    outcome.look_again = base::milliseconds(*held.rotated_ms + context.user.overlap_ms - context.wall_ms + 1);
  co_return outcome;
}

}  // namespace

StepResult reconcile_password(UserContext& context) {
  if (!context.identity.has_password()) co_return StepOutcome::go_on();
  Credentials held = resources::read_credentials(context.secret.get());
  const auto given = co_await given_password(context);
  if (!given && given.error().code() != Errc::kNotFound && given.error().code() != Errc::kInvalidArgument)
    co_return base::fail(given.error());
  const auto revocation = requested_revocation(context, held);
  const auto missed = missed_revocation(context, held);
  // A password that has just been changed is still in its overlap, or is not in the user's Secret yet.
  if (revocation && given && !given->empty() && *given == held.password && !held.rotated_ms) {
    context.findings.push_back(
        {Severity::kWarning, "PasswordNotRevoked",
         "The password in Secret " + context.user.password_secret +
             " remains valid. If it has leaked, change it, and then set the annotation " +
             resources::kRevokeAnnotation + " to a new value."});
  }
  if (revocation || (given && held.password.empty())) {
    // Where the Secret was deleted, the mechanism stays: with a given password clients notice nothing.
    const auto before = kafka::scram_mechanism(kube::text_at(*context.object, "/status/saslMechanism"));
    const auto& fixed = context.user.fixed_mechanisms;
    if (held.password.empty()) held.mechanism = before.value_or(ScramMechanism::kSha512);
    held = {.password = given_or_new(context, given.value_or("")),
            .mechanism = fixed.empty() ? held.mechanism : fixed.front(),
            .rotation = context.user.rotation,
            .revocation = revocation.value_or(missed.value_or(held.revocation))};
    CO_TRY(co_await write_user_secret(context, held));
  } else if (missed && !held.password.empty()) {
    const auto done = co_await replace_outdated_password(context, held, given.value_or(""), *missed);
    if (!done) co_return after_asking(context, done);
  }
  if (!held.password.empty()) {
    if (const auto done = co_await put_right(context, held); !done) co_return after_asking(context, done);
    if (given) co_return co_await rotate(context, std::move(held), *given);
    // The one that it has goes on working, and the one before still ends.
    CO_TRY(co_await write_user_secret(context, held));
  }
  co_return StepOutcome::stop()
      .again_in(kGivenRetry)
      .with(waiting("NoPassword", "spec.authentication.passwordSecretRef: " + given.error().what()));
}

}  // namespace penstock::reconcile
