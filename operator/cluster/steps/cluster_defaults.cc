#include <algorithm>
#include <cstdlib>

#include <nlohmann/json.hpp>

#include "operator/cluster/cluster_context.h"
#include "operator/mirror/orphaned_mirrors.h"
#include "operator/rebalance/reassignment.h"

namespace penstock::reconcile {
namespace {

// How long a change behind our back may stand; no watch tells of it.
constexpr auto kDriftInterval = base::seconds(20);

// Defaults that somebody else has set, or that the volumes of a former cluster have, and that take the place
// of what spec.config says. They may keep records that the resource would not: whoever knows better decides.
std::string name_overridden(const ClusterContext& context, const Configs& live) {
  std::string text;
  for (const auto& [name, value] : context.cluster.config) {
    const auto found = live.find(name);
    if (found == live.end() || found->second == value || context.config.live.contains(name)) continue;
    text += (text.empty() ? "" : ", ") + name + "=" + found->second;
  }
  if (text.empty()) return {};
  return "Dynamic cluster-wide defaults override spec.config: " + text +
         ". Delete them with kafka-configs.sh --entity-type brokers --entity-default, or set the same values "
         "in spec.config";
}

// Whether some partition could not be written with acks=all if `min_isr` of its replicas had to be in sync.
// Those that are still copied count as replicas, and those that a topic of Kafka's own has yet to get will.
bool would_stop_writers(const ClusterLayout& layout, std::size_t min_isr) {
  return std::ranges::any_of(layout.topics, [min_isr](const auto& topic) {
    const bool is_raised = is_internal_topic(topic.first);
    return std::ranges::any_of(topic.second, [&](const PartitionState& one) {
      return one.isr.size() < std::min(min_isr, is_raised ? kRaisedReplicas : one.replicas.size());
    });
  });
}

// Whether the default may become `value` now: it is lowered at once, and raised when nobody has to wait for
// it.
aio::Task<base::Result<bool>> may_become(const ClusterContext& context, TopicAdmin& admin,
                                         std::int32_t former, std::int32_t value) {
  if (value <= former) co_return true;
  const std::vector<const Json*> pods = context.pods();
  const auto ready = std::ranges::count_if(pods, [](const Json* pod) { return is_pod_ready(*pod); });
  if (ready < context.plan.brokers()) co_return false;
  CO_TRY_ASSIGN(const auto layout, co_await admin.describe_layout());
  co_return !would_stop_writers(layout, static_cast<std::size_t>(value));
}

}  // namespace

// min.insync.replicas is a dynamic default of the cluster: with eligible leader replicas on, Kafka's
// controller refuses it in a broker's own properties. It refuses to remove it too, so it always has a value.
StepResult reconcile_cluster_defaults(ClusterContext& context) {
  const auto& meta = context.cluster.meta;
  const std::string endpoints = ready_endpoints(context.deps, meta.ns, meta.name);
  if (endpoints.empty()) co_return StepOutcome::go_on();
  const auto admin = context.deps.admins.of(meta.key(), endpoints);
  const auto live = co_await admin->describe_defaults();
  if (!live) co_return kafka_failed(live.error());
  CO_TRY(co_await pause_orphaned_mirrors(context.deps, *admin, meta.ns, *live));
  const auto found = live->find("min.insync.replicas");
  ConfigChanges changes;
  const std::int32_t value = context.cluster.default_min_in_sync_replicas(context.plan.brokers());
  // A new cluster has none, and no topics.
  const std::int32_t former = found == live->end() ? value : std::atoi(found->second.c_str());
  CO_TRY_ASSIGN(const bool may_change, co_await may_become(context, *admin, former, value));
  if (may_change && (found == live->end() || former != value))
    changes["min.insync.replicas"] = std::to_string(value);
  if (!changes.empty()) CO_TRY(co_await admin->alter_defaults(std::move(changes)));
  StepOutcome outcome = StepOutcome::stop().again_in(kDriftInterval);
  // While a broker is not ready, the status reports that instead.
  const auto is_ready = [](const Json* pod) { return is_pod_ready(*pod); };
  if (!may_change && std::ranges::count_if(context.pods(), is_ready) >= context.plan.brokers()) {
    outcome.look_again = base::seconds(2);
    outcome.findings.push_back(
        progressing("Waiting for replicas to join the ISR before raising the default "
                    "min.insync.replicas to " +
                    std::to_string(value)));
  }
  if (std::string text = name_overridden(context, *live); !text.empty())
    outcome.findings.push_back({Severity::kDegraded, "ConfigOverridden", std::move(text)});
  co_return outcome;
}

}  // namespace penstock::reconcile
