// Refuses what the author of a KafkaTopic may not ask for. The topic then stays as it is.
#include <algorithm>
#include <cstdint>
#include <string>

#include <nlohmann/json.hpp>

#include "operator/resources/user/namespace_limits.h"
#include "operator/topic/topic_context.h"

namespace penstock::reconcile {
namespace {

// No event tells a refused topic that another one has been deleted.
constexpr auto kPartitionLimitRetry = base::seconds(20);

bool has_recorded_topic(const TopicContext& context) {
  return !kube::text_at(*context.object, "/status/topicId").empty();
}

std::int64_t partitions_of_other_topics(Store& store, const resources::KafkaTopic& topic) {
  const std::string prefix = topic.meta.ns + "/";
  const std::string own = topic.meta.key();
  std::int64_t total = 0;
  for (const std::string& key : store.topics.names_with_key(topic.cluster.key() + "/")) {
    if (!key.starts_with(prefix) || key == own) continue;
    const auto [entry, is_new] = store.granted_partitions.try_emplace(key);
    if (is_new)
      entry->second =
          kube::int_at(store.topics.find(topic.meta.ns, key.substr(prefix.size())), "/status/partitions")
              .value_or(0);
    total += entry->second;
  }
  return total;
}

// This does not suspend, so that concurrent reconciles cannot both take the last partitions.
base::Result<> reserve_partitions(TopicContext& context, const Json& cluster,
                                  const resources::NamespaceLimits& limits) {
  Store& store = context.deps.store;
  resources::KafkaTopic& topic = context.topic;
  const std::int32_t live = context.state ? context.state->partitions : 0;
  if (!context.state && !topic.partitions)
    topic.partitions = kube::int_at(cluster, "/spec/topicDefaults/partitions").value_or(1);
  const std::int32_t wanted = std::max(live, topic.partitions.value_or(live));
  const bool is_admitted = has_recorded_topic(context);
  store.granted_partitions[topic.meta.key()] = is_admitted ? live : 0;
  if (context.state && !is_admitted) {
    const auto fits = limits.check_partitions(partitions_of_other_topics(store, topic), wanted);
    if (!fits) return base::fail(fits.error().context("The existing topic is not adopted"));
  } else if (wanted > live) {
    TRY(limits.check_partitions(partitions_of_other_topics(store, topic), wanted));
  }
  store.granted_partitions[topic.meta.key()] = wanted;
  return {};
}

}  // namespace

StepResult check_topic_limits(TopicContext& context) {
  const resources::KafkaTopic& topic = context.topic;
  context.deps.store.granted_partitions.erase(topic.meta.key());
  if (const auto reserved = resources::find_reserved_config(topic))
    co_return StepOutcome::stop().with(blocked("NotAllowed", resources::join({*reserved})));
  const Json& cluster = context.deps.store.clusters.find(topic.cluster.ns, topic.cluster.name);
  if (!cluster.is_object()) co_return base::fail(base::Errc::kConflict, "the KafkaCluster was deleted");
  const resources::NamespaceLimits limits(cluster, topic.meta.ns);
  if (limits.is_empty()) co_return StepOutcome::go_on();
  base::Result<> allowed = limits.check_topic(topic, replicas_of(context));
  if (allowed && limits.partitions_max()) allowed = reserve_partitions(context, cluster, limits);
  context.is_within_limits = allowed.has_value();
  if (allowed) co_return StepOutcome::go_on();
  co_return StepOutcome::stop()
      .again_in(kPartitionLimitRetry)
      .with(blocked("LimitExceeded", allowed.error().what()));
}

bool is_adoption_refused(const TopicContext& context) {
  return context.is_config_invalid && !has_recorded_topic(context);
}

bool owns_topic(const TopicContext& context) {
  if (context.is_within_limits || has_recorded_topic(context)) return true;
  const resources::ClusterRef& name = context.topic.cluster;
  const Json& cluster = context.deps.store.clusters.find(name.ns, name.name);
  return cluster.is_object() && resources::NamespaceLimits(cluster, context.topic.meta.ns).is_empty();
}

}  // namespace penstock::reconcile
