// Whose a principal is. The finalizer and the record in status stand before Kafka gets anything of it, and
// until Kafka has nothing of it any more. In the operator's own namespace a grant (user_grants.cc) takes the
// place of the finalizer.
#include <utility>

#include <nlohmann/json.hpp>

#include "operator/resources/desired/pod_security.h"
#include "operator/resources/user/namespace_limits.h"
#include "operator/user/user_context.h"

namespace penstock::reconcile {
namespace {

using base::Result;
using resources::has_principal;

// Nothing tells this resource that the other one is gone, or that a pod is new.
constexpr auto kUserRetry = base::seconds(5);

StepOutcome wait_until_acls_are_enforced(const UserContext& context) {
  const auto& cluster = context.cluster_ref;
  for (const Json* pod : broker_pods(context.deps, cluster.ns, cluster.name)) {
    if (resources::runs_authorizer(*pod)) continue;
    return StepOutcome::stop()
        .again_in(kUserRetry)
        .with(waiting("ClusterNotReady",
                      "Waiting for all brokers of KafkaCluster " + cluster.name + " to enforce ACLs"));
  }
  return StepOutcome::go_on();
}

// Another resource that has the principal; empty for none. Of two that both say so, as after a restore, the
// older one, so that a restored copy never takes the principal from its original.
std::string holder_of(const UserContext& context) {
  const std::string own = kube::object_key(*context.object);
  const auto age_of = [](const Json& user) {
    return std::pair(kube::text_at(user, "/metadata/creationTimestamp"), kube::object_key(user));
  };
  std::string holder;
  context.deps.store.users.any_with_key(user_key(*context.object), [&](const Json& other) {
    const std::string key = kube::object_key(other);
    const bool is_first =
        has_principal(*context.object) ? age_of(other) < age_of(*context.object) : key != own;
    const bool keeps_principal = kube::has_finalizer(other, resources::kUserFinalizer) ||
                                 (!may_have_finalizer(context.deps, other) && !kube::is_being_deleted(other));
    if (is_first && has_principal(other) && keeps_principal) holder = key;
    return !holder.empty();
  });
  return holder;
}

bool is_in_kafka(const UserContext& context) {
  return has_principal(*context.object) && context.cluster().is_object() &&
         !kube::is_being_deleted(context.cluster()) && holder_of(context).empty();
}

aio::Task<Result<>> set_user_held(UserContext& context, bool is_needed) {
  return set_finalizer(context.deps, kube::kKafkaUserKind, context.object, resources::kUserFinalizer,
                       is_needed);
}

StepResult record(UserContext& context, bool is_its_own) {
  Json status = kube::object_at(*context.object, "/status");
  const std::pair<const char*, std::string> fields[] = {{"principal", context.identity.principal()},
                                                        {"userName", context.identity.name},
                                                        {"authentication", context.identity.authentication},
                                                        {"clusterName", context.cluster_ref.name},
                                                        {"clusterNamespace", context.cluster_ref.ns}};
  for (const auto& [field, value] : fields) {
    status.erase(field);
    if (is_its_own) status[field] = value;
  }
  CO_TRY_ASSIGN(const bool is_written, co_await write_status_as_seen(context.deps, kube::kKafkaUserKind,
                                                                     context.object, std::move(status)));
  context.is_gone = !is_written;
  co_return is_written ? StepOutcome::go_on() : StepOutcome::stop();
}

StepOutcome refuse(const char* reason, std::string message) {
  return StepOutcome::stop().with(blocked(reason, std::move(message)));
}

}  // namespace

bool may_have_finalizer(const Deps& deps, const Json& user) {
  return kube::namespace_of(user) != deps.options.operator_namespace;
}

// The finalizer is from an earlier release, from an operator in another namespace, or from a backup.
StepResult replace_finalizer_by_grant(UserContext& context) {
  if (may_have_finalizer(context.deps, *context.object) ||
      !kube::has_finalizer(*context.object, resources::kUserFinalizer))
    co_return StepOutcome::go_on();
  if (is_in_kafka(context)) CO_TRY(co_await record_grant(context));
  CO_TRY(co_await set_user_held(context, false));
  co_return StepOutcome::go_on();
}

// Unlike a topic it waits for brokers: a password must not outlive its resource unnoticed.
StepResult delete_user(UserContext& context) {
  if (!kube::is_being_deleted(*context.object)) co_return StepOutcome::go_on();
  if (kube::has_finalizer(*context.object, resources::kUserFinalizer) && is_in_kafka(context)) {
    if (auto why = reach(context.deps, context.cluster_ref, context.admin); why.is_last) co_return why;
    if (const auto done = co_await revoke(context); !done) co_return after_asking(context, done);
  }
  context.is_gone = true;
  CO_TRY(co_await set_user_held(context, false));
  co_return StepOutcome::stop();
}

// A resource that has lost its status is then treated as before, even if its spec is refused.
StepResult restore_principal(UserContext& context) {
  if (has_principal(*context.object) || !has_own_grant(context) || !holder_of(context).empty())
    co_return StepOutcome::go_on();
  co_return co_await hold_user(context);
}

// What the cluster gives a namespace no more is taken back.
StepResult withdraw_from_user(UserContext& context) {
  const std::string ns = kube::namespace_of(*context.object);
  if (ns == context.cluster_ref.ns || !is_in_kafka(context)) co_return StepOutcome::go_on();
  if (auto why = reach(context.deps, context.cluster_ref, context.admin); why.is_last) co_return why;
  if (resources::check_user_name(context.cluster(), ns, context.identity))
    co_return after_asking(context, co_await revoke_forbidden(context));
  if (const auto done = co_await revoke(context); !done) co_return after_asking(context, done);
  co_return co_await record(context, false);
}

StepResult validate_user(UserContext& context) {
  auto parsed = resources::KafkaUser::parse(*context.object);
  if (!parsed) co_return refuse("InvalidSpec", parsed.error().what());
  context.user = std::move(*parsed);
  if (context.user.cluster == context.cluster_ref && context.user.identity == context.identity)
    co_return StepOutcome::go_on();
  co_return refuse("InvalidSpec", resources::kUserIsFixed);
}

StepResult check_user_permission(UserContext& context) {
  if (auto why = why_unwatched(context.deps, context.cluster_ref)) co_return StepOutcome::stop().with(*why);
  if (!context.cluster().is_object()) co_return StepOutcome::go_on();
  auto allowed = resources::check_user_name(context.cluster(), context.user.meta.ns, context.identity);
  if (!allowed) co_return refuse("NotAllowed", allowed.error().what());
  for (const kafka::AclBinding& acl : context.user.acls)
    if (allowed) allowed = resources::check_acl(context.cluster(), context.user.meta.ns, acl);
  const char* reason = allowed ? "LimitExceeded" : "NotAllowed";
  const resources::NamespaceLimits limits(context.cluster(), context.user.meta.ns);
  const auto within_quotas = limits.limit_quotas(context.user.quotas);
  if (allowed) allowed = within_quotas;
  for (const kafka::AclBinding& acl : context.user.acls)
    if (allowed) allowed = limits.check_acl(acl);
  if (allowed) co_return StepOutcome::go_on();
  StepOutcome outcome = refuse(reason, allowed.error().what());
  // Who is in Kafka goes on without those ACLs: its credentials are still to be renewed, and to end.
  outcome.is_last = !has_principal(*context.object);
  co_return outcome;
}

StepResult check_user_conflicts(UserContext& context) {
  const std::string holder = holder_of(context);
  if (holder.empty()) co_return StepOutcome::go_on();
  co_return refuse("Conflict", context.identity.principal() + " is already managed by KafkaUser " + holder)
      .again_in(kUserRetry);
}

StepResult reach_user_cluster(UserContext& context) {
  co_return reach(context.deps, context.cluster_ref, context.admin);
}

// A broker from before spec.authorization would let another namespace do everything.
StepResult wait_for_authorizer(UserContext& context) {
  if (context.user.meta.ns == context.cluster_ref.ns || has_principal(*context.object))
    co_return StepOutcome::go_on();
  co_return wait_until_acls_are_enforced(context);
}

// A user that has had credentials can still replace them, so that its clients keep working and a leaked
// credential can be revoked.
StepResult withhold_first_credentials(UserContext& context) {
  if (context.user.acls.empty() || context.secret ||
      !kube::text_at(*context.object, "/status/binding/name").empty())
    co_return StepOutcome::go_on();
  // reconcile_acls() has reported this.
  if (!resources::has_authorization(context.cluster())) co_return StepOutcome::stop();
  co_return wait_until_acls_are_enforced(context);
}

StepResult hold_user(UserContext& context) {
  CO_TRY(co_await set_user_held(context, may_have_finalizer(context.deps, *context.object)));
  co_return co_await record(context, true);
}

}  // namespace penstock::reconcile
