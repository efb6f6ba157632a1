#include "tests/histories/settings_checks.h"

#include "kafka/own_topic_configs.h"
#include "operator/rebalance/reassignment.h"
#include "tests/histories/data_checks.h"
#include "tests/histories/status_checks.h"

namespace penstock::histories {
namespace {

bool is_named_by_condition(const Json& resource, const std::string& text) {
  return kube::list_at(resource, "/status/conditions").dump().contains(text);
}

bool has_replication_factor(const TopicState& topic, std::int64_t factor) {
  return std::ranges::all_of(topic.layout,
                             [factor](const auto& one) { return std::ssize(one.target()) == factor; });
}

Json cluster_correction(const World& world, const Json& resource) {
  const std::string reason = ready_reason(resource);
  if (reason == "InvalidSpec" && kube::int_at(resource, "/spec/config/num.partitions"))
    return {{"config", {{"num.partitions", nullptr}}}};
  if (reason == "PoolNotListed" && !resource["spec"].contains("pools"))
    return Json::parse(R"({"pools":[{"name":"extra","roles":["Broker"],"replicas":0}]})");
  if (reason != "ScaleDownRefused") return {};
  for (const auto& [name, topic] : world.admin.topics) {
    for (const auto& partition : topic.layout) {
      if (std::ssize(partition.replicas) > resources::KafkaCluster::parse(resource).value().brokers())
        return {{"replicas", partition.replicas.size()}};
    }
  }
  return {};
}

Json topic_correction(const World& world, const Json& resource) {
  const std::string reason = ready_reason(resource);
  const Json& spec = resource["spec"];
  if (reason == "Suspended" && kube::flag_at(spec, "/suspend")) return {{"suspend", nullptr}};
  if (!kube::is_condition_true(resource, "Stalled")) return {};
  for (const char* name : {"min.insync.replicas", kUnknownConfig}) {
    if (kube::object_at(spec, "/config").contains(name)) return {{"config", {{name, nullptr}}}};
  }
  const std::int64_t brokers = kube::number_at(world.cluster(), "/spec/replicas", 1) +
                               kube::number_at(world.cluster(), "/spec/pools/0/replicas", 0);
  if (kube::number_at(spec, "/replicationFactor", 0) > brokers)
    return {{"replicationFactor", brokers}, {"minInSyncReplicas", nullptr}};
  const std::int64_t factor =
      kube::number_at(spec, "/replicationFactor", kube::number_at(resource, "/status/replicationFactor", 1));
  if (reason == "InvalidSpec" && kube::number_at(spec, "/minInSyncReplicas", 0) > factor)
    return {{"minInSyncReplicas", nullptr}};
  return {};
}

}  // namespace

Words settings_remedy(const World& world, const Json& resource) {
  // The missing brokers are those of a spec that is not applied.
  if (ready_reason(resource) == "NotEnoughBrokers" && ready_reason(world.cluster()) == "InvalidSpec")
    return settings_remedy(world, world.cluster());
  Json patch;
  if (resource["kind"] == "KafkaCluster") patch = cluster_correction(world, resource);
  if (resource["kind"] == "KafkaTopic") patch = topic_correction(world, resource);
  return patch.is_null() ? Words() : Words{"edit", key_of(resource), patch.dump()};
}

void SettingsChecks::after_reconciles() const {
  if (world_.kube.is_dead()) return;
  for (const Json& resource : world_.kube.view(kube::kKafkaTopicKind)) {
    const TopicState* topic = model_.find(resource["spec"]["topicName"]);
    if (topic == nullptr || kube::is_being_deleted(resource) || !kube::is_condition_true(resource, "Ready"))
      continue;
    require(std::ranges::none_of(topic->layout, reconcile::is_changing_factor),
            key_of(resource) + " is Ready while its replication factor changes");
  }
}

void SettingsChecks::check_cluster() const {
  const Json cluster = world_.cluster();
  require(kube::text_at(kube::find_condition(cluster, "BackupsHealthy"), "/status") != "True" ||
              kube::text_at(cluster, "/status/backups/nextScheduleTime") > kube::rfc3339(world_.now_ms),
          "BackupsHealthy is True, but a scheduled backup was not taken");
  if (!kube::is_condition_true(cluster, "Ready")) return;
  const auto spec = resources::KafkaCluster::parse(cluster).value();
  require(world_.admin.defaults.at("min.insync.replicas") ==
                  std::to_string(spec.default_min_in_sync_replicas(spec.brokers())) ||
              is_named_by_condition(cluster, "min.insync.replicas"),
          "No condition says that the default min ISR differs");
  for (const std::int32_t broker : world_.admin.brokers()) {
    for (const auto& [name, value] : world_.admin.broker_configs[broker]) {
      require(!spec.config.contains(name) || spec.config.at(name) == value ||
                  is_named_by_condition(cluster, name + "=" + value),
              "No condition says that a broker overrides " + name);
    }
  }
}

// A partition count that cannot be reached, or an invalid config, does not excuse these.
void SettingsChecks::check_named_fields(const Json& resource, const TopicState& topic) const {
  const auto factor = kube::int_at(resource, "/spec/replicationFactor");
  const auto min_isr = kube::int_at(resource, "/spec/minInSyncReplicas");
  if (!kube::is_condition_true(resource, "Ready") &&
      (!kube::is_condition_true(world_.cluster(), "Ready") || !kube::is_condition_true(resource, "Stalled") ||
       ready_reason(resource) == "Conflict" || kube::flag_at(resource, "/spec/suspend") || !factor ||
       *factor > std::ssize(world_.admin.brokers())))
    return;
  // An invalid resource adopts no topic, and removes no replica.
  if (kube::text_at(resource, "/status/topicId").empty()) return;
  const bool keeps_replicas =
      ready_reason(resource).starts_with("Invalid") &&
      std::ranges::any_of(topic.layout, [&](const auto& one) { return std::ssize(one.replicas) > factor; });
  if (keeps_replicas) return;
  require(!factor || has_replication_factor(topic, *factor),
          key_of(resource) + " lacks its replication factor");
  require(!min_isr || config_of(topic, "min.insync.replicas") == std::to_string(*min_isr),
          key_of(resource) + " lacks its min ISR");
}

void SettingsChecks::on_settled() {
  auto listed_before = std::exchange(listed_, {});
  if (world_.cluster().is_null()) return;
  check_cluster();
  for (const Json& resource : world_.kube.view(kube::kKafkaTopicKind)) {
    const TopicState* topic = model_.find(resource["spec"]["topicName"]);
    if (topic == nullptr) continue;
    check_named_fields(resource, *topic);
    if (ready_reason(resource) != "Synced") continue;
    const std::string key = kube::uid_of(resource) + topic->id;
    const auto& listed = listed_[key] = resources::KafkaTopic::parse(resource).value().config;
    for (const auto& [name, value] : listed_before[key])
      require(listed.contains(name) || config_of(*topic, name) != value,
              key_of(resource) + " keeps the removed config " + name);
  }
}

void SettingsChecks::at_end() const {
  const auto cluster = resources::KafkaCluster::parse(world_.cluster()).value();
  for (const auto& [name, topic] : world_.admin.topics)
    require(!topic.configs.contains("leader.replication.throttled.replicas"),
            "The throttle of " + name + " remains");
  for (const Json& resource : world_.kube.view(kube::kKafkaTopicKind)) {
    if (ready_reason(resource) != "Synced") continue;
    const auto spec = resources::KafkaTopic::parse(resource).value();
    const TopicState& topic = *model_.find(spec.topic_name);
    const auto check = [&](bool is_as_new, const std::string& setting) {
      require(is_as_new || is_named_by_condition(resource, setting),
              "No condition of " + key_of(resource) + " names its " + setting);
    };
    check(topic.partitions == spec.partitions.value_or(1), "partitions");
    check(has_replication_factor(
              topic, spec.replication_factor.value_or(cluster.default_replication_factor(cluster.brokers()))),
          "replicationFactor");
    for (const auto& [name, value] : topic.configs)
      check(spec.config.contains(name) || kafka::is_restore_config(name), name);
  }
}

}  // namespace penstock::histories
