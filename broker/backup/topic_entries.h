// Describes topics for a backup, and decides the configs with which a restore creates them.
//
// Threads: pure functions.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/backup/cluster_state.h"
#include "broker/metadata/config_view.h"
#include "kafka/backup/contents.h"

namespace penstock::backup {

// An unreadable cleanup.policy counts as compacted.
bool is_compacted(const metadata::MetadataImage& image, const metadata::BrokerConfigView& view,
                  std::string_view topic);

// Returns the user topics, with an empty entry for each partition.
std::vector<TopicEntry> describe_topics(const metadata::MetadataImage& image,
                                        const metadata::BrokerConfigView& view);

struct RestoredConfigs {
  Configs configs;
  // These were inherited, and are now set on the topic because this cluster has other defaults.
  std::vector<std::string> pinned{};
  // These contradicted another config, and now have the value that the source used in effect.
  std::vector<std::string> adjusted{};
};
// `defaults` are the values that a topic without configs has in this cluster.
RestoredConfigs restored_configs(const TopicEntry& topic, const base::Properties& defaults);

// Returns the value that a config had on the source. It is empty if an older backup does not record it.
std::string source_value(const TopicEntry& topic, std::string_view name);
// Returns retention.ms, or nothing if the topic's records do not expire.
std::optional<std::int64_t> applied_retention_ms(const TopicEntry& topic);
// Returns whether retention would delete every record of the topic at once, if the backup has this age.
bool has_expired(const TopicEntry& topic, std::int64_t age_ms);
bool is_tiered(const TopicEntry& topic);
// Returns whether the brokers delete their copies of segments that they have uploaded.
bool frees_local_disk(const TopicEntry& topic);

}  // namespace penstock::backup
