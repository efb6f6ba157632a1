#include "broker/mirror/source_configs.h"

#include <algorithm>
#include <array>
#include <span>

#include "base/config_text.h"
#include "broker/metadata/config_validation.h"
#include "kafka/client/messages.h"
#include "kafka/config/kafka_configs.h"
#include "kafka/mirror_configs.h"
#include "kafka/own_topic_configs.h"

namespace penstock::mirror {

namespace {

constexpr std::size_t kTopicsPerDescribe = 200;
constexpr const char* kUnlimited = "9223372036854775807";
// Kafka 3.6 has replaced this config with one for each direction.
constexpr std::string_view kTimestampDifference = "message.timestamp.difference.max.ms";
constexpr std::array<std::string_view, 5> kDeletionConfigs = {
    "cleanup.policy", "delete.retention.ms", "min.compaction.lag.ms", "retention.bytes", "retention.ms"};
constexpr std::array<std::string_view, 3> kTieringConfigs = {"local.retention.bytes", "local.retention.ms",
                                                             "remote.storage.enable"};

}  // namespace

base::Result<MirroredConfigs> mirrored_configs(const std::vector<SourceConfig>& source) {
  MirroredConfigs mirrored;
  for (const auto& [name, value, is_set_on_topic] : source) {
    const kafka::KafkaConfig* known = kafka::find_kafka_topic_config(name);
    if (std::ranges::find(kTieringConfigs, name) != kTieringConfigs.end()) {
      if (metadata::validate_config_value(*known, value)) mirrored.tiering[name] = value;
    } else if (!kafka::is_mirrored_config(name)) {
      if ((known != nullptr || name == kafka::kForceAcksAllConfig) && is_set_on_topic &&
          !name.ends_with(".throttled.replicas"))
        mirrored.left_to_cluster.insert(name);
      if (known == nullptr && is_set_on_topic && name != kTimestampDifference &&
          !name.starts_with("penstock."))
        mirrored.skipped.insert(name);
    } else if (name == "delete.retention.ms" && value == "-1") {
      mirrored.values[name] = kUnlimited;  // Redpanda keeps tombstones indefinitely then.
    } else if (const auto valid = metadata::validate_config_value(*known, value)) {
      mirrored.values[name] = value;
    } else if (std::ranges::find(kDeletionConfigs, name) != kDeletionConfigs.end()) {
      return base::fail(valid.error());
    } else {
      mirrored.skipped.insert(name);
    }
  }
  if (const auto difference = std::ranges::find(source, kTimestampDifference, &SourceConfig::name);
      difference != source.end()) {
    for (const char* name : {"message.timestamp.before.max.ms", "message.timestamp.after.max.ms"}) {
      std::string& value = mirrored.values[name];
      if (value.empty() || value == kUnlimited) value = difference->value;
    }
  }
  if (base::parse_config_boolean(mirrored.tiering["remote.storage.enable"]) != true) mirrored.tiering.clear();
  for (const char* name : {"cleanup.policy", "retention.ms"}) {
    if (!mirrored.values.contains(name))
      return base::fail(base::Errc::kInvalidArgument, std::string("the source does not report ") + name);
  }
  // A source that lacks one of these behaves like Kafka by default, whatever the defaults here are.
  for (const std::string_view name : kDeletionConfigs)
    mirrored.values.emplace(name, kafka::find_kafka_topic_config(name)->default_text.value_or(""));
  return mirrored;
}

aio::Task<base::Result<ConfigsByTopic>> read_source_configs(SourceClient& source,
                                                            std::vector<std::string> topics) {
  ConfigsByTopic all;
  for (std::span<const std::string> left = topics; !left.empty();) {
    const auto some = left.first(std::min(left.size(), kTopicsPerDescribe));
    left = left.subspan(some.size());
    const view::ConfigQuery query{.names = {some.begin(), some.end()}};
    CO_TRY_ASSIGN(auto response, co_await source.call(source.some_broker(), view::configs_request(query)));
    for (const view::Configs& found : view::to_configs(query, std::move(response))) {
      std::vector<SourceConfig> configs;
      for (const view::Config& row : found.configs) {
        if (row.value) configs.push_back({row.name, *row.value, row.source == view::ConfigSource::kTopic});
      }
      all.emplace(found.name, found.error ? base::fail(*found.error) : mirrored_configs(configs));
    }
  }
  co_return all;
}

}  // namespace penstock::mirror
