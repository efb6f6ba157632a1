// A KafkaUser's ACLs and quotas. It has just those that it names: what others gave its principal goes.
#include <algorithm>
#include <iterator>

#include "operator/controller/logger.h"
#include "operator/resources/user/namespace_limits.h"
#include "operator/user/user_context.h"
#include "operator/user/user_revocation.h"

namespace penstock::reconcile {
namespace {

using base::Errc;
using base::Result;
using kafka::AclBindings;

constexpr auto kAuthorizerRetry = base::seconds(2);

kafka::AclBinding all_of(const UserContext& context) { return {.principal = context.identity.principal()}; }

AclBindings acls_without(const AclBindings& acls, const AclBindings& others) {
  AclBindings rest;
  std::ranges::set_difference(acls, others, std::inserter(rest, rest.end()));
  return rest;
}

Result<> but_for(Errc harmless, Result<> done) {
  return !done && done.error().code() == harmless ? Result<>() : done;
}

// Without what the namespace may not have. A denial that is there may stay: it gives nothing.
AclBindings permitted(const UserContext& context, AclBindings acls, const AclBindings& live) {
  const resources::NamespaceLimits limits(context.cluster(), kube::namespace_of(*context.object));
  // A limit refuses new ACLs, and keeps those that they would have replaced.
  for (const kafka::AclBinding& added : acls_without(acls, live)) {
    if (limits.check_acl(added)) continue;
    acls.erase(added);
    for (const kafka::AclBinding& acl : live) {
      if (acl.resource == added.resource && acl.name == added.name) acls.insert(acl);
    }
  }
  std::erase_if(acls, [&](const kafka::AclBinding& acl) {
    const bool stays = acl.permission == kafka::AclPermission::kDeny && live.contains(acl);
    return !stays && !resources::check_acl(context.cluster(), kube::namespace_of(*context.object), acl);
  });
  return acls;
}

aio::Task<Result<>> change_acls(UserContext& context, AclBindings live, AclBindings wanted) {
  // Gone since the pass began, which says nothing of what is permitted.
  if (!context.cluster().is_object()) co_return base::fail(Errc::kConflict, "the KafkaCluster was deleted");
  wanted = permitted(context, std::move(wanted), live);
  if (live == wanted) co_return Result<>();
  const AclBindings added = acls_without(wanted, live);
  const AclBindings removed = acls_without(live, wanted);
  log.info("Updating the ACLs of {} in KafkaCluster {}: adding {}, removing {}", context.identity.principal(),
           context.cluster_ref.key(), added.size(), removed.size());
  // In this order what is allowed before and after is never refused in between.
  if (!added.empty()) CO_TRY(co_await context.admin->access().create_acls(added));
  if (!removed.empty()) CO_TRY(co_await context.admin->access().delete_acls(removed));
  co_return Result<>();
}

aio::Task<Result<>> set_quotas(UserContext& context, kafka::QuotaRates wanted) {
  const kafka::QuotaOwner owner = {{"user", context.identity.known_as()}};
  CO_TRY_ASSIGN(auto live, co_await context.admin->access().describe_quotas(owner));
  if (live[owner] == wanted) co_return Result<>();
  kafka::QuotaChanges changes(wanted.begin(), wanted.end());
  for (const auto& [key, rate] : live[owner]) changes.try_emplace(key);
  co_return co_await context.admin->access().alter_quotas(owner, std::move(changes));
}

}  // namespace

Result<StepOutcome> after_asking(const UserContext& context, const Result<>& done) {
  if (done) return StepOutcome::go_on();
  if (done.error().code() != Errc::kUnsupported)
    return refused_or_failed(context.cluster_ref, done.error(), "RefusedByBroker", "");
  return StepOutcome::stop()
      .again_in(kAuthorizerRetry)
      .with(
          waiting("ClusterNotReady", "The brokers do not support this request yet: " + done.error().what()));
}

aio::Task<Result<>> remove_password(UserContext& context, kafka::ScramMechanism mechanism) {
  const kafka::PasswordChanges removal = {{mechanism, std::nullopt}};
  co_return but_for(Errc::kNotFound,
                    co_await context.admin->access().alter_passwords(context.identity.name, removal));
}

// Without a look before: the broker that answers may not know yet of what was given a moment ago.
aio::Task<Result<>> revoke(UserContext& context) {
  log.info("Removing {} from KafkaCluster {}", context.identity.principal(), context.cluster_ref.key());
  // A broker that does not have these calls has nothing of the kind either.
  if (context.identity.has_password()) {
    for (const auto mechanism : {kafka::ScramMechanism::kSha512, kafka::ScramMechanism::kSha256})
      CO_TRY(but_for(Errc::kUnsupported, co_await remove_password(context, mechanism)));
  }
  if (context.identity.has_password() || context.identity.has_certificate())
    CO_TRY(but_for(Errc::kUnsupported, co_await record_deletion(context)));
  const AclBindings all = {all_of(context)};
  CO_TRY(but_for(Errc::kUnsupported, co_await context.admin->access().delete_acls(all)));
  CO_TRY(but_for(Errc::kUnsupported, co_await set_quotas(context, {})));
  co_return co_await forget_grant(context);
}

aio::Task<Result<>> revoke_forbidden(UserContext& context) {
  CO_TRY_ASSIGN(const AclBindings live, co_await context.admin->access().describe_acls(all_of(context)));
  co_return co_await change_acls(context, live, live);
}

// Also before the cluster has spec.authorization: the first broker that goes by them must find them.
StepResult reconcile_acls(UserContext& context) {
  const auto live = co_await context.admin->access().describe_acls(all_of(context));
  Result<> done;
  if (live) done = co_await change_acls(context, *live, context.user.acls);
  if (!live) done = base::fail(live.error());
  if (resources::has_authorization(context.cluster())) co_return after_asking(context, done);
  CO_TRY_ASSIGN(StepOutcome outcome, after_asking(context, but_for(Errc::kUnsupported, done)));
  if (outcome.is_last || context.user.acls.empty()) co_return outcome;
  co_return std::move(outcome).with(
      blocked("NoAuthorization", "spec.authorization.acls are not enforced: KafkaCluster " +
                                     context.cluster_ref.key() +
                                     " has no spec.authorization, so every user has full access. A new user "
                                     "with ACLs gets no credentials until you add it"));
}

StepResult reconcile_quotas(UserContext& context) {
  co_return after_asking(context, co_await set_quotas(context, context.user.quotas));
}

}  // namespace penstock::reconcile
