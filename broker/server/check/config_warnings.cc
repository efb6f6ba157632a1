#include "broker/server/check/config_warnings.h"

#include <fmt/format.h>

#include "broker/metadata/features.h"
#include "kafka/config/kafka_configs.h"
#include "kafka/own_topic_configs.h"

namespace penstock::server {

namespace {

void add_topic_warnings(const metadata::BrokerConfigView& view, const metadata::MetadataImage& image,
                        const metadata::Resource& topic, std::vector<std::string>& warnings) {
  for (const std::string& error : view.topic_values(image, topic.name).errors) {
    warnings.push_back(fmt::format(
        "topic {}: {}. Retention and compaction are suspended until you correct it.", topic.name, error));
  }
  for (const auto& [name, value] : image.configs(topic)) {
    if (kafka::find_kafka_topic_config(name) != nullptr || kafka::is_own_topic_config(name)) continue;
    warnings.push_back(
        fmt::format("topic {}: config {} has no effect, because Kafka 4 does not have it", topic.name, name));
  }
}

}  // namespace

std::vector<std::string> find_config_warnings(const metadata::BrokerConfigView& view,
                                              const metadata::MetadataImage& image, kafka::NodeId node) {
  std::vector<std::string> warnings;
  for (const metadata::Resource& resource : image.configured_resources()) {
    if (resource.type == metadata::ResourceType::kTopic) add_topic_warnings(view, image, resource, warnings);
    const bool is_of_node = resource.name.empty() || resource.name == std::to_string(node.value());
    if (resource.type != metadata::ResourceType::kBroker || !is_of_node) continue;
    for (const auto& [name, value] : image.configs(resource)) {
      if (name.starts_with("penstock.")) continue;  // Controllers also keep state in such configs.
      if (const auto why = view.why_ignored(name, value))
        warnings.push_back(fmt::format("dynamic broker config {} has no effect: {}", name, *why));
    }
  }
  const std::int16_t level = image.feature_level(metadata::kMetadataVersion);
  if (level > 0 && level < metadata::kKafka4Level &&
      view.topic_value(image, "", "message.timestamp.after.max.ms").source ==
          metadata::ConfigSource::kDefault) {
    warnings.emplace_back(
        "config log.message.timestamp.after.max.ms: as in Kafka 4, the default rejects records whose "
        "timestamp is "
        "more than one hour in the future. To accept them, as Kafka 3 does, set it to 9223372036854775807.");
  }
  return warnings;
}

}  // namespace penstock::server
