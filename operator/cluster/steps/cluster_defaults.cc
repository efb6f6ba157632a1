#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "operator/cluster/cluster_context.h"
#include "operator/mirror/orphaned_mirrors.h"
#include "operator/rebalance/reassignment.h"
#include "operator/rebalance/rebalancers.h"
#include "operator/resources/topic/config_changes.h"

namespace penstock::reconcile {
namespace {

// How long a change behind our back may stand; no watch tells of it.
constexpr auto kDriftInterval = base::seconds(20);

std::int32_t wanted_default_min_isr(const ClusterContext& context) {
  return context.cluster.default_min_in_sync_replicas(context.plan.brokers());
}

aio::Task<base::Result<>> set_default_min_isr(TopicAdmin& admin, std::int32_t value) {
  return admin.alter_defaults({{resources::kMinIsr, std::to_string(value)}});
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

// Returns the topics that would inherit `min_isr` and then need every replica. Those with one replica need it
// already.
aio::Task<base::Result<std::vector<std::string>>> find_topics_without_spare(TopicAdmin& admin,
                                                                            const ClusterLayout& layout,
                                                                            std::int32_t min_isr) {
  std::vector<std::string> topics;
  for (const auto& [name, partitions] : layout.topics) {
    if (std::ranges::any_of(partitions,
                            [min_isr](const PartitionState& one) { return has_factor(one, min_isr); }))
      topics.push_back(name);
  }
  CO_TRY_ASSIGN(auto configs,
                co_await admin.describe_topic_configs(topics, {resources::kMinIsr, resources::kLeaderMarks}));
  std::erase_if(topics, [&configs](const std::string& name) {
    return resources::with_regular_min_isr(configs[name]).contains(resources::kMinIsr);
  });
  co_return topics;
}

StepResult raise_default_min_isr(const ClusterContext& context, TopicAdmin& admin, std::int32_t former,
                                 std::int32_t value) {
  constexpr std::size_t kTopicsNamedMax = 5;
  StepOutcome outcome = StepOutcome::stop().again_in(kDriftInterval);
  // While a broker is not ready, the status reports that instead.
  const auto is_ready = [](const Json* pod) { return is_pod_ready(*pod); };
  if (value <= former || std::ranges::count_if(context.pods(), is_ready) < context.plan.brokers())
    co_return outcome;
  const auto entry = context.deps.rebalancers.of(context.cluster.meta.key());
  const auto lock = co_await entry->lock.lock_for_cluster();
  CO_TRY_ASSIGN(const auto layout, co_await admin.describe_layout());
  std::vector<std::string> topics;
  if (!context.cluster.topic_defaults.min_in_sync_replicas) {
    CO_TRY_ASSIGN(topics, co_await find_topics_without_spare(admin, layout, value));
  }
  if (const std::size_t count = topics.size(); count > 0) {
    topics.resize(std::min(count, kTopicsNamedMax));
    if (count > kTopicsNamedMax) topics.push_back(fmt::format("and {} more", count - kTopicsNamedMax));
    co_return std::move(outcome).with(
        {Severity::kDegraded, "DefaultMinISRNotRaised",
         fmt::format(
             "The default min.insync.replicas stays at {0} instead of {1} for all topics that inherit it, "
             "because one broker restart would stop writes to these topics with {1} replicas: {2}. Raise "
             "their replication factor, set their own min ISR, or set spec.topicDefaults.minInSyncReplicas",
             former, value, fmt::join(topics, ", "))});
  }
  if (would_stop_writers(layout, static_cast<std::size_t>(value))) {
    co_return std::move(outcome)
        .again_in(base::seconds(2))
        .with(progressing(
            "Waiting for replicas to join the ISR before raising the default min.insync.replicas to " +
            std::to_string(value)));
  }
  CO_TRY(co_await set_default_min_isr(admin, value));
  co_return outcome;
}

}  // namespace

// Lowers the default, or raises that of a new cluster from 1. After a failure, reconcile_cluster_defaults()
// tries again and reports it.
StepResult set_default_min_isr_early(ClusterContext& context) {
  const auto& meta = context.cluster.meta;
  const std::string endpoints = ready_endpoints(context.deps, meta.ns, meta.name);
  // Only an unfinished change of the spec can keep reconcile_cluster_defaults() from running.
  if (endpoints.empty() || !context.view || context.lacks_controller() ||
      kube::is_condition_true(*context.object, "Ready"))
    co_return StepOutcome::go_on();
  const auto admin = context.deps.admins.of(meta.key(), endpoints);
  const auto live = co_await admin->describe_defaults();
  const std::int32_t value = wanted_default_min_isr(context);
  const std::int32_t former = live ? min_isr_in(*live, value) : value;
  bool is_safe = value < former;
  if (value > former) {
    const auto layout = co_await admin->describe_layout();
    is_safe = layout && layout->topics.empty();
  }
  if (is_safe) (void)co_await set_default_min_isr(*admin, value);
  co_return StepOutcome::go_on();
}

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
  const std::int32_t value = wanted_default_min_isr(context);
  // Without eligible leader replicas, a new cluster has no default.
  const std::int32_t former = min_isr_in(*live, INT32_MAX);
  if (value < former) CO_TRY(co_await set_default_min_isr(*admin, value));
  // A scale-down that is still running must not raise it again.
  const std::int32_t lasting =
      std::min(value, context.cluster.default_min_in_sync_replicas(context.cluster.brokers()));
  CO_TRY_ASSIGN(StepOutcome outcome, co_await raise_default_min_isr(context, *admin, former, lasting));
  std::ranges::move(co_await find_config_overrides(context, *admin, *live),
                    std::back_inserter(outcome.findings));
  co_return outcome;
}

}  // namespace penstock::reconcile
