#include "broker/backup/topic_entries.h"

#include <algorithm>
#include <array>

#include "base/config_text.h"
#include "broker/metadata/min_isr.h"
#include "broker/metadata/topic_config.h"
#include "kafka/own_topic_configs.h"
#include "kafka/restore_configs.h"

namespace penstock::backup {

namespace {

constexpr std::array<const char*, 2> kRetentionConfigs = {"retention.ms", "retention.bytes"};
constexpr std::array<const char*, 5> kDeletingConfigs = {
    "cleanup.policy", "delete.retention.ms", "min.compaction.lag.ms", "retention.bytes", "retention.ms"};

TopicEntry describe_topic(const metadata::MetadataImage& image, const metadata::BrokerConfigView& view,
                          const metadata::Topic& topic, const Configs& defaults) {
  TopicEntry entry{.name = topic.name,
                   .id = topic.id.to_string(),
                   .is_compacted = is_compacted(image, view, topic.name),
                   .configs = image.configs({metadata::ResourceType::kTopic, topic.name})};
  // These name the brokers of a reassignment.
  std::erase_if(entry.configs,
                [](const auto& config) { return config.first.ends_with(".throttled.replicas"); });
  if (entry.configs.contains(kafka::kReadOnlyConfig))
    entry.configs.erase(std::string(kafka::kRetentionHoldConfig));
  std::erase_if(entry.configs, [](const auto& config) { return kafka::is_job_state_config(config.first); });
  for (const auto& [name, value] : defaults) {
    if (!entry.configs.contains(name) || name == metadata::kMinIsr) entry.inherited[name] = value;
  }
  for (const char* name : kDeletingConfigs) {
    const metadata::TopicValue value = view.topic_value(image, topic.name, name);
    if (value.error) {
      // The source deletes nothing while one of these is unreadable, and neither does the restored topic.
      entry.configs.erase(name);
      entry.configs["cleanup.policy"] = "delete";
      for (const char* retention : kRetentionConfigs) entry.configs[retention] = "-1";
    } else if (!entry.configs.contains(name)) {
      entry.inherited[name] = value.text;
    }
  }
  for (const auto& partition : topic.partitions) {
    if (!partition) continue;
    const auto replicas = std::ssize(partition->replicas) - std::ssize(partition->removing_replicas);
    entry.replication_factor = std::max<std::int64_t>(entry.replication_factor, replicas);
  }
  entry.partitions.resize(topic.partitions.size());
  return entry;
}

std::optional<std::int64_t> number_in(std::string_view text) {
  return base::parse_config_integer(base::ConfigType::kLong, text);
}

bool is_true(const TopicEntry& topic, std::string_view name) {
  return base::parse_config_boolean(source_value(topic, name)) == true;
}

// The controller checks two configs against each other only when a topic sets one. A default that changed
// later can therefore leave a topic with values that no new topic can have.
void settle_contradictions(const TopicEntry& topic, const base::Properties& defaults,
                           RestoredConfigs& restored) {
  const auto value = [&](const std::string& name) {
    const auto own = restored.configs.find(name);
    const auto here = defaults.find(name);
    return number_in(own != restored.configs.end() ? own->second
                     : here != defaults.end()      ? here->second
                                                   : "")
        .value_or(-2);
  };
  const auto settle = [&](const std::string& name, std::int64_t to) {
    restored.configs[name] = std::to_string(to);
    restored.adjusted.push_back(name);
  };
  // The cleaner waits for the minimum lag in any case.
  if (value("max.compaction.lag.ms") > 0 && value("min.compaction.lag.ms") > value("max.compaction.lag.ms"))
    settle("max.compaction.lag.ms", value("min.compaction.lag.ms"));
  if (!is_true(topic, "remote.storage.enable")) return;
  for (const std::string unit : {"ms", "bytes"}) {
    const std::int64_t total = value("retention." + unit);
    const std::int64_t own = value("local.retention." + unit);
    const bool is_above = total >= 0 && (own == -1 || own > total);
    const bool is_ignored = own != -2 && own != total && is_true(topic, "remote.log.copy.disable");
    if (is_above || is_ignored) settle("local.retention." + unit, -2);
    const std::int64_t local = is_above || is_ignored || own == -2 ? total : own;
    if (local >= 0 && value("remote.copy.lag." + unit) > local) settle("remote.copy.lag." + unit, local);
  }
}

}  // namespace

bool is_compacted(const metadata::MetadataImage& image, const metadata::BrokerConfigView& view,
                  std::string_view topic) {
  const metadata::TopicValue policy = view.topic_value(image, topic, "cleanup.policy");
  return policy.error || policy.text.contains("compact");
}

std::vector<TopicEntry> describe_topics(const metadata::MetadataImage& image,
                                        const metadata::BrokerConfigView& view) {
  std::vector<TopicEntry> entries;
  Configs defaults;
  for (const metadata::TopicKey& key : metadata::topic_keys()) {
    const std::string name(key.key->name());
    std::string value = view.topic_value(image, "", name).text;
    if (value != key.key->default_text() || name == metadata::kMinIsr) defaults[name] = std::move(value);
  }
  for (const TopicPtr& topic : user_topics(image))
    entries.push_back(describe_topic(image, view, *topic, defaults));
  return entries;
}

std::string source_value(const TopicEntry& topic, std::string_view name) {
  if (const auto own = topic.configs.find(name); own != topic.configs.end()) return own->second;
  if (const auto taken = topic.inherited.find(name); taken != topic.inherited.end()) return taken->second;
  const metadata::TopicKey* key = metadata::find_topic_key(name);
  return key != nullptr && topic.inherited.contains(metadata::kMinIsr) ? key->key->default_text() : "";
}

RestoredConfigs restored_configs(const TopicEntry& topic, const base::Properties& defaults) {
  RestoredConfigs restored{.configs = topic.configs};
  for (const auto& [name, here] : defaults) {
    if (topic.configs.contains(name)) continue;
    const bool is_known = topic.inherited.contains(name) || topic.inherited.contains(metadata::kMinIsr);
    std::string value = source_value(topic, name);
    if (!is_known || value == here) continue;
    // A default of the source must not exempt the topic from this cluster's protection.
    if (name == kafka::kForceAcksAllConfig && here == "true") continue;
    restored.configs[name] = std::move(value);
    restored.pinned.push_back(name);
  }
  settle_contradictions(topic, defaults, restored);
  return restored;
}

std::optional<std::int64_t> applied_retention_ms(const TopicEntry& topic) {
  const std::optional<std::int64_t> retention_ms = number_in(source_value(topic, "retention.ms"));
  const bool applies = retention_ms >= 0 && source_value(topic, "cleanup.policy").contains("delete") &&
                       !is_true(topic, kafka::kRetentionHoldConfig);
  return applies ? retention_ms : std::nullopt;
}

bool has_expired(const TopicEntry& topic, std::int64_t age_ms) {
  const auto has_records = [](const PartitionEntry& partition) { return partition.size_bytes > 0; };
  return age_ms > applied_retention_ms(topic).value_or(INT64_MAX) &&
         std::ranges::any_of(topic.partitions, has_records);
}

bool is_tiered(const TopicEntry& topic) { return is_true(topic, "remote.storage.enable"); }

bool frees_local_disk(const TopicEntry& topic) {
  return is_tiered(topic) && !is_true(topic, "remote.log.copy.disable");
}

}  // namespace penstock::backup
