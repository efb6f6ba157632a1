// The brokers' configuration. What Kafka can change while it runs is set as a dynamic default of the cluster
// and restarts nobody; the ConfigMap follows all the same, so that whoever starts later has it from there.
//
// Which defaults are the operator's stands in the ConfigMap, written before they are set: killed at any
// moment, the next operator puts them right or takes them back. One that somebody else set is theirs, until
// spec.config changes that property. A cluster that is made again over its volumes finds what the former one
// set on their claims.
#include <algorithm>

#include <nlohmann/json.hpp>

#include "base/config.h"
#include "operator/cluster/cluster_context.h"
#include "operator/cluster/pod_config.h"
#include "operator/controller/live_objects.h"
#include "operator/controller/logger.h"
#include "operator/kube/object/conditions.h"

namespace penstock::reconcile {
namespace {

// What is new among the properties that are set while brokers run: those that some pod was started without,
// and those that were set before and have another value now.
Configs find_news(const ClusterContext& context, const base::Properties& wanted, const Configs& before) {
  Configs news;
  for (const auto& [name, value] : context.config.live) {
    if (before.at(name) != value) news[name] = value;
  }
  for (const Json* pod : context.all_pods()) {
    for (const std::string& name : outdated_properties(context, *pod)) {
      const auto found = wanted.find(name);
      if (found != wanted.end()) news[name] = found->second;
    }
  }
  return news;
}

// The claims of those that have the metadata log, and with it the defaults.
std::vector<const Json*> claims_of_quorum(const ClusterContext& context) {
  const auto& meta = context.cluster.meta;
  std::vector<const Json*> claims;
  for (const resources::PoolPlan& pool : context.plan.pools) {
    for (const auto& node : nodes_between(meta, context.identity.node_id_base, pool, 0, pool.controllers)) {
      const Json& claim = context.deps.store.claims.find(meta.ns, node.claim);
      if (claim.is_object()) claims.push_back(&claim);
    }
  }
  return claims;
}

// What the operator has set before this pass.
Configs set_before(const ClusterContext& context) {
  const Json& config_map =
      context.deps.store.config_maps.find(context.cluster.meta.ns, mounted_by_sets(context));
  if (config_map.is_object()) return resources::read_broker_config(config_map).live;
  Configs before;
  for (const Json* claim : claims_of_quorum(context)) before.merge(resources::live_config_of(*claim));
  return before;
}

// Before it is set, or after it was taken back.
aio::Task<base::Result<>> remember(ClusterContext& context) {
  const std::string text = resources::live_config_text(context.config);
  std::vector<std::string> outdated;
  for (const Json* claim : claims_of_quorum(context)) {
    if (kube::annotation_of(*claim, resources::kLiveConfigAnnotation) != text)
      outdated.push_back(kube::name_of(*claim));
  }
  for (const std::string& name : outdated) {
    Json patch;
    patch["metadata"]["annotations"][resources::kLiveConfigAnnotation] = text.empty() ? Json() : Json(text);
    CO_TRY(co_await patch_claim(context.deps, context.cluster.meta.ns, name, std::move(patch)));
  }
  co_return base::Result<>();
}

bool runs_different_images(const ClusterContext& context) {
  const auto pods = context.all_pods();
  return std::ranges::any_of(
      pods, [&pods](const Json* pod) { return broker_image(*pod) != broker_image(*pods.front()); });
}

// During an upgrade, a broker may report a property as dynamic that the active controller's release still
// rejects. Returns `news` without such properties, which the rolling restart then applies. A property that
// already is a dynamic default stays, because the default would override the value that a broker starts with.
aio::Task<base::Result<Configs>> without_rejected(const ClusterContext& context, TopicAdmin& admin,
                                                  Configs news) {
  Configs kept;
  for (const auto& entry : news) {
    if (!context.config.live.contains(entry.first)) {
      const Configs one = {entry};
      const auto checked = co_await admin.check_defaults(one);
      if (!checked && checked.error().code() == base::Errc::kInvalidArgument) continue;
      if (!checked) co_return base::fail(checked.error());
    }
    kept.insert(entry);
  }
  co_return kept;
}

// Sets nothing yet, but asks whether it can be. What only a restart changes is left to that.
StepResult plan_live(ClusterContext& context, TopicAdmin& admin, Configs news) {
  co_await learn_config_kinds(context);
  if (!news.empty() && context.config_kinds.by_name.empty()) {
    co_return StepOutcome::stop()
        .again_in(base::seconds(2))
        .with(progressing("Waiting for a broker to report which of the changed configs require a restart"));
  }
  std::erase_if(news, [&context](const auto& one) {
    const auto kind = context.config_kinds.by_name.find(one.first);
    return kind == context.config_kinds.by_name.end() || kind->second.is_read_only;
  });
  if (runs_different_images(context)) {
    auto kept = co_await without_rejected(context, admin, std::move(news));
    if (!kept) co_return kafka_failed(kept.error());
    news = std::move(*kept);
  }
  if (news.empty()) co_return StepOutcome::go_on();
  const auto checked = co_await admin.check_defaults(news);
  if (!checked && checked.error().code() == base::Errc::kInvalidArgument) {
    co_return StepOutcome::stop().with(blocked("InvalidConfig", "spec.config: " + checked.error().what()));
  }
  if (!checked) co_return kafka_failed(checked.error());
  for (auto& [name, value] : news) context.config.live[name] = std::move(value);
  co_return StepOutcome::go_on();
}

// Whether the operator gave the property that value: a ConfigMap says so, maybe one of before, since the last
// value may not have come to the brokers. None is removed before that. Or a claim does.
bool is_ours(const ClusterContext& context, const std::string& name, const std::string& value) {
  const auto& meta = context.cluster.meta;
  const auto is_in = [&](const Configs& live) {
    const auto found = live.find(name);
    return found != live.end() && found->second == value;
  };
  return std::ranges::any_of(
             context.deps.store.config_maps.with_label(meta.ns, resources::kClusterLabel, meta.name),
             [&](const Json* one) { return is_in(resources::read_broker_config(*one).live); }) ||
         std::ranges::any_of(claims_of_quorum(context),
                             [&](const Json* one) { return is_in(resources::live_config_of(*one)); });
}

// Those that are asked for no more. One that has another value by now is somebody else's.
aio::Task<base::Result<>> take_back(const ClusterContext& context, TopicAdmin& admin, Configs stale) {
  CO_TRY_ASSIGN(const Configs live, co_await admin.describe_defaults());
  ConfigChanges changes;
  for (const auto& [name, value] : stale) {
    const auto found = live.find(name);
    if (found != live.end() && is_ours(context, name, found->second)) changes[name] = std::nullopt;
  }
  if (changes.empty()) co_return base::Result<>();
  co_return co_await admin.alter_defaults(std::move(changes));
}

// Returns whether a broker may return from the dynamic default `current` to the value that it started with.
bool may_fall_back(const std::string& name, const std::string& current, const std::string& started) {
  // The brokers may not have received `current`, and may run with a value that keeps more records.
  if (name.starts_with("log.clean") || name.contains("retention")) return false;
  if (started == current) return true;
  // A connection limit that is too low can prevent the restarts for which it would be kept.
  if (!name.contains("max.connection")) return false;
  const auto limit = base::ConfigValue<std::int64_t>::parse(name, current, {});
  const auto first_limit = base::ConfigValue<std::int64_t>::parse(name, started, {});
  return !limit || !first_limit || *first_limit > *limit;
}

// Without the default, a broker returns to the value that it started with, which may keep fewer records. Such
// a default stays until the broker has restarted.
Configs split_off_needed(const ClusterContext& context, Configs& stale) {
  if (stale.empty()) return {};
  const auto& meta = context.cluster.meta;
  const auto pods = context.all_pods();
  std::set<std::string> config_maps;
  for (const Json* pod : pods) config_maps.insert(mounted_config(kube::value_at(*pod, "/spec")));
  // A missing pod may still be created from an earlier template.
  if (std::ssize(pods) < context.plan.nodes()) {
    for (const Json* one :
         context.deps.store.config_maps.with_label(meta.ns, resources::kClusterLabel, meta.name))
      config_maps.insert(kube::name_of(*one));
  }
  Configs needed;
  for (const std::string& config_map : config_maps) {
    const base::Properties started = properties_of(context, config_map);
    for (const auto& [name, value] : stale) {
      const auto found = started.find(name);
      if (found != started.end() && !may_fall_back(name, value, found->second)) needed[name] = value;
    }
  }
  std::erase_if(stale, [&needed](const auto& one) { return needed.contains(one.first); });
  return needed;
}

}  // namespace

StepResult reconcile_config(ClusterContext& context) {
  const auto& meta = context.cluster.meta;
  context.config = {resources::server_properties(context.cluster, context.plan)};
  CO_TRY_ASSIGN(const base::Properties wanted, base::parse_properties(context.config.properties));
  const Configs before = set_before(context);
  Configs stale;
  for (const auto& [name, value] : before) {
    const auto found = wanted.find(name);
    if (found != wanted.end()) context.config.live[name] = found->second;
    if (found == wanted.end()) stale[name] = value;
  }
  Configs news = find_news(context, wanted, before);
  const Configs needed = split_off_needed(context, stale);
  const std::string endpoints = ready_endpoints(context.deps, meta.ns, meta.name);
  if (!endpoints.empty() && !(news.empty() && stale.empty())) {
    const auto admin = context.deps.admins.of(meta.key(), endpoints);
    CO_TRY_ASSIGN(StepOutcome outcome, co_await plan_live(context, *admin, std::move(news)));
    if (outcome.is_last) co_return outcome;
    if (!stale.empty()) {
      // A default may delete records that a newer spec keeps.
      CO_TRY_ASSIGN(const bool is_asked,
                    co_await is_still_there(context.deps, kube::kKafkaClusterKind, *context.object));
      if (!is_asked) co_return StepOutcome::stop();
      const auto done = co_await take_back(context, *admin, stale);
      if (!done) co_return kafka_failed(done.error());
      stale.clear();
    }
  }
  // Until a broker answers they stay written down.
  context.config.live.insert(stale.begin(), stale.end());
  context.config.live.insert(needed.begin(), needed.end());
  Json config_map = resources::build_config_map(context.cluster, context.config);
  context.config_map_name = config_map["metadata"]["name"];
  CO_TRY(co_await apply_if_needed(context.deps, kube::kConfigMapKind, std::move(config_map)));
  co_return StepOutcome::go_on();
}

StepResult apply_live_config(ClusterContext& context) {
  const auto& meta = context.cluster.meta;
  const std::string endpoints = ready_endpoints(context.deps, meta.ns, meta.name);
  context.is_config_set = context.config.live.empty();
  // Until a broker answers it has what it had.
  if (context.is_config_set || !endpoints.empty()) CO_TRY(co_await remember(context));
  if (context.is_config_set || endpoints.empty()) co_return StepOutcome::go_on();
  const auto admin = context.deps.admins.of(meta.key(), endpoints);
  const auto live = co_await admin->describe_defaults();
  // A later step reports brokers that stay unreachable. A new spec does not count as applied meanwhile.
  if (!live && kube::is_condition_true(*context.object, "Ready")) co_return StepOutcome::go_on();
  if (!live) {
    co_return StepOutcome::go_on()
        .again_in(base::seconds(2))
        .with(progressing("Waiting to apply spec.config to the running brokers: no broker is reachable"));
  }
  ConfigChanges changes;
  std::string text;
  CO_TRY_ASSIGN(const base::Properties wanted, base::parse_properties(context.config.properties));
  for (const auto& [name, value] : context.config.live) {
    // A config that has left the spec is listed only so that its default is removed later.
    if (!wanted.contains(name)) continue;
    const auto found = live->find(name);
    if (found != live->end() && found->second == value) continue;
    changes[name] = value;
    text += (text.empty() ? "" : ", ") + name + "=" + value;
  }
  context.is_config_set = changes.empty();
  if (context.is_config_set) co_return StepOutcome::go_on();
  CO_TRY_ASSIGN(const bool is_asked,
                co_await is_still_there(context.deps, kube::kKafkaClusterKind, *context.object));
  if (!is_asked) co_return StepOutcome::stop();
  log.info("Updating the dynamic config of KafkaCluster {}: {}", meta.key(), text);
  const auto altered = co_await admin->alter_defaults(std::move(changes));
  if (!altered && is_silence(altered.error()))
    co_return StepOutcome::go_on().with(
        progressing("Waiting to apply spec.config to the running brokers: no broker is reachable"));
  if (!altered) {
    const std::string message = "The brokers rejected a change of spec.config: " + altered.error().what();
    co_return StepOutcome::go_on()
        .with({Severity::kDegraded, "ConfigRefused", message})
        .with({Severity::kFailing, "ConfigRefused", message});
  }
  context.is_config_set = true;
  co_return StepOutcome::go_on().with({Severity::kNote, "ConfigChanged",
                                       "Updated the broker config dynamically, without a restart: " + text});
}

}  // namespace penstock::reconcile
