// The console of a cluster: made, changed and removed without a broker's noticing.
#include "operator/reconcile/console.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "operator/reconcile/ownership.h"
#include "operator/resources/console.h"

namespace penstock::reconcile {
namespace {

using base::Errc;
using base::Result;

constexpr auto kRetryInterval = base::seconds(10);

const Json& spec_of(const ClusterContext& context) {
  static const Json kNone;
  const Json& spec = kube::object_at(*context.object, "/spec");
  return spec.contains("console") ? spec["console"] : kNone;
}

// Its StatefulSet would have the name of the console's.
bool has_pool_in_the_way(const ClusterContext& context) {
  return std::ranges::any_of(context.cluster.pools, [](const auto& pool) { return pool.name == "console"; });
}

aio::Task<Result<>> remove_console(ClusterContext& context) {
  const auto& meta = context.cluster.meta;
  const Json service = context.deps.store.services.find(meta.ns, resources::console_name(context.cluster));
  const bool is_ours = service.is_object() && kube::text_at(controller_of(service), "/uid") == meta.uid &&
                       kube::label_of(service, resources::kComponentLabel) == "console";
  if (!is_ours || kube::is_being_deleted(service)) co_return Result<>();
  CO_TRY(co_await context.deps.kube.remove(kube::kServiceKind, meta.ns, kube::name_of(service),
                                           {.uid = kube::uid_of(service)}));
  context.deps.store.services.remove(service);
  co_return Result<>();
}

// Before the pod, and only where the brokers have a policy of ours too.
aio::Task<Result<>> keep_policy(ClusterContext& context, resources::Listener listener, Json service) {
  const auto& meta = context.cluster.meta;
  Json desired = resources::build_console_policy(context.cluster, listener, service);
  const bool is_wanted = context.cluster.has_network_policy.value_or(context.identity.is_guarded ||
                                                                     context.cluster.security.is_asked);
  if (is_wanted) {
    const auto applied = co_await apply_unwatched(context.deps, kube::kNetworkPolicyKind, std::move(desired));
    // penstock-local has no networks.
    if (!applied && applied.error().code() != Errc::kNotFound) co_return base::fail(applied.error());
    co_return Result<>();
  }
  const auto live = co_await context.deps.kube.get(kube::kNetworkPolicyKind, meta.ns, kube::name_of(desired));
  if (!live || !check_owner(kube::kNetworkPolicyKind, desired, *live)) co_return Result<>();
  co_return co_await context.deps.kube.remove(kube::kNetworkPolicyKind, meta.ns, kube::name_of(desired),
                                              {.uid = kube::uid_of(*live)});
}

aio::Task<Result<>> keep_console(ClusterContext& context) {
  const resources::Listener* listener = console_listener(context);
  if (listener == nullptr) {
    CO_TRY(co_await remove_console(context));
    if (spec_of(context).is_null()) co_return Result<>();
    if (has_pool_in_the_way(context)) co_return base::fail(Errc::kInvalidArgument, "a pool is named console");
    co_return base::fail(
        Errc::kInvalidArgument,
        "it needs a listener of type Internal that takes ScramSha512, or has no authentication");
  }
  resources::ConsoleRoute route{*listener, {}};
  for (const ServedListener& served : context.security.listeners) {
    if (served.listener.name == listener->name) route.trusted = served.trusted;
  }
  Deps& deps = context.deps;
  CO_TRY(
      co_await apply_if_needed(deps, kube::kServiceKind, resources::build_console_service(context.cluster)));
  const Json service =
      deps.store.services.find(context.cluster.meta.ns, resources::console_name(context.cluster));
  if (!service.is_object()) co_return base::fail(Errc::kUnavailable, "its Service is not in sight yet");
  CO_TRY(co_await keep_policy(context, *listener, service));
  co_return co_await apply_if_needed(
      deps, kube::kStatefulSetKind,
      resources::build_console_set(context.cluster, spec_of(context), route, service, deps.options));
}

}  // namespace

const resources::Listener* console_listener(const ClusterContext& context) {
  static const resources::Listener kPlain{.name = "plain", .port = resources::kClientPort};
  if (spec_of(context).is_null() || has_pool_in_the_way(context)) return nullptr;
  if (context.cluster.security.listeners.empty()) return &kPlain;
  const resources::Listener* chosen = nullptr;
  for (const resources::Listener& one : context.cluster.security.listeners) {
    if (!resources::suits_console(one)) continue;
    if (chosen == nullptr || (chosen->authentication.empty() && !one.authentication.empty())) chosen = &one;
  }
  return chosen;
}

StepResult end_console(ClusterContext& context) {
  if (!context.cluster.is_hibernated && console_listener(context) != nullptr) co_return StepOutcome::go_on();
  const Result<> removed = co_await remove_console(context);
  co_return StepOutcome::go_on().again_in(removed ? base::Duration() : kRetryInterval);
}

StepResult reconcile_console(ClusterContext& context) {
  const Result<> kept = co_await keep_console(context);
  if (kept) co_return StepOutcome::go_on();
  const bool is_retried = kept.error().code() != Errc::kInvalidArgument;
  co_return StepOutcome::go_on()
      .again_in(is_retried ? kRetryInterval : base::Duration())
      .with({Severity::kDegraded, "NoConsole", "spec.console: " + kept.error().what()});
}

}  // namespace penstock::reconcile
