#include "broker/metadata/config_validation.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/config_text.h"
#include "broker/metadata/features.h"
#include "broker/metadata/tiering_validation.h"
#include "kafka/own_topic_configs.h"

namespace penstock::metadata {
namespace {

std::unexpected<base::Error> invalid_config(std::string message) {
  return base::fail(base::Errc::kInvalidArgument, std::move(message));
}

base::Result<> validate_own_config(std::string_view name, std::string_view value) {
  const bool is_flag = !kafka::is_job_state_config(name);
  if (is_flag ? base::parse_config_boolean(value).has_value() : !value.empty()) return {};
  return invalid_config(
      fmt::format("Invalid value {} for configuration {}: {}", value, name,
                  is_flag ? "Expected value to be either true or false" : "Value must not be empty"));
}

base::Result<> validate_compaction_lags(const BrokerConfigView& view, const MetadataImage& image,
                                        const Configs& configs) {
  const auto lag_ms = [&](std::string_view name) {
    const auto own = configs.find(name);
    return base::parse_config_integer(
        base::ConfigType::kLong, own == configs.end() ? view.topic_value(image, "", name).text : own->second);
  };
  const auto min = lag_ms("min.compaction.lag.ms");
  const auto max = lag_ms("max.compaction.lag.ms");
  if (!min || !max || *min <= *max) return {};
  return invalid_config(fmt::format(
      "conflict topic config setting min.compaction.lag.ms ({}) > max.compaction.lag.ms ({})", *min, *max));
}

// Kafka 4.1 and later cannot load a topic with small segments, at any level. Unlike Penstock, they also
// support the levels before Kafka 3.7.
bool requires_large_segments(const BrokerRegistration& broker) {
  return std::ranges::any_of(broker.features, [](const FeatureRange& feature) {
    return feature.name == kMetadataVersion && feature.min_version < kMetadataVersionMin &&
           feature.max_version >= kLargeSegmentsLevel;
  });
}

// Applications that create topics with small segments keep working while the cluster has the metadata.version
// of a release that accepts them.
base::Result<> validate_topic_value(const MetadataImage& image, const kafka::KafkaConfig& config,
                                    std::string_view text) {
  const std::int16_t level = image.feature_level(kMetadataVersion);
  if (config.name != "segment.bytes" || level == 0 || level >= kLargeSegmentsLevel ||
      std::ranges::any_of(image.brokers(),
                          [](const auto& broker) { return requires_large_segments(*broker.second); }))
    return validate_config_value(config, text);
  kafka::KafkaConfig earlier = config;
  earlier.min = "14";
  return validate_config_value(earlier, text);
}

}  // namespace

base::Result<> validate_topic_configs(const BrokerConfigView& view, const MetadataImage& image,
                                      const Configs& before, const Configs& configs,
                                      const std::set<std::string>& touched) {
  for (const std::string& name : touched) {
    const auto value = configs.find(name);
    if (value == configs.end()) continue;
    if (kafka::is_own_topic_config(name)) {
      TRY(validate_own_config(name, value->second));
      continue;
    }
    const kafka::KafkaConfig* config = kafka::find_kafka_topic_config(name);
    if (config == nullptr) return invalid_config(fmt::format("Unknown topic config name: {}", name));
    TRY(validate_topic_value(image, *config, value->second));
  }
  TRY(validate_tiering(view, image, before, configs, touched));
  if (!touched.contains("min.compaction.lag.ms") && !touched.contains("max.compaction.lag.ms")) return {};
  return validate_compaction_lags(view, image, configs);
}

}  // namespace penstock::metadata
