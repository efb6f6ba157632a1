// Effective configuration: a topic's or a broker's value of each key, where it comes from and what it hides,
// as DescribeConfigs shows it. Resolution: topic, then this broker's dynamic config, then the default of all
// brokers, then server.properties, then Kafka's default.
//
// Threads: immutable after construction; any.
// Source: KIP-226; ConfigHelper and DynamicBrokerConfig of Apache Kafka behave so.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/config.h"
#include "broker/metadata/image.h"
#include "kafka/ids.h"

namespace penstock::metadata {

// As DescribeConfigs numbers them.
enum class ConfigSource : std::int8_t {
  kUnknown = 0,
  kTopic = 1,
  kDynamicBroker = 2,
  kDynamicDefaultBroker = 3,
  kStaticBroker = 4,
  kDefault = 5,
  kDynamicBrokerLogger = 6,
  kClientMetrics = 7,
  kGroup = 8
};

struct ConfigSynonym {
  std::string name;
  std::optional<std::string> value;
  ConfigSource source = ConfigSource::kDefault;
};

struct ConfigEntry {
  std::string name;
  std::optional<std::string> value;  // Absent when it is null or sensitive.
  ConfigSource source = ConfigSource::kDefault;
  base::ConfigType type = base::ConfigType::kString;
  bool is_read_only = false;
  bool is_sensitive = false;
  std::string doc;
  std::vector<ConfigSynonym> synonyms{};  // The one in effect first.

  bool is_default() const { return source == ConfigSource::kDefault; }
};

// One topic config in effect.
struct TopicValue {
  std::string text;  // Normalized, and always readable.
  ConfigSource source = ConfigSource::kDefault;
  // Set if the stored value cannot be read. `text` is then a fallback, which must not cause any deletion.
  std::optional<std::string> error;
};

// All configs of a topic, with the same guarantees as TopicValue.
struct TopicValues {
  base::Properties properties;
  std::vector<std::string> errors;

  friend bool operator==(const TopicValues&, const TopicValues&) = default;
};

struct GroupProtocolConfig;
struct TopicKey;

class BrokerConfigView {
 public:
  // `static_properties` is what server.properties and --override gave. `sections` are the broker's own, for
  // their keys, defaults and documentation; they outlive this, and so does `group_protocols`.
  BrokerConfigView(kafka::NodeId node, base::Properties static_properties,
                   std::vector<const base::ConfigSection*> sections,
                   const GroupProtocolConfig* group_protocols = nullptr);

  // Every topic config in effect on this broker, by name. The topic need not exist.
  std::vector<ConfigEntry> describe_topic(const MetadataImage& image, std::string_view topic) const;
  // Returns what CreateTopics reports for a topic without configs of its own, sorted by name.
  std::vector<ConfigEntry> describe_topic_defaults(const MetadataImage& image) const;
  // Every config of this broker; with `node` absent, what is set for the default of all brokers.
  std::vector<ConfigEntry> describe_broker(const MetadataImage& image,
                                           std::optional<kafka::NodeId> node) const;
  // Returns the configs of a group, which need not exist. As in Kafka, the values are not clamped.
  std::vector<ConfigEntry> describe_group(const MetadataImage& image, const std::string& group_id) const;
  // Returns what is set for a client metrics subscription.
  std::vector<ConfigEntry> describe_client_metrics(const MetadataImage& image, const std::string& name) const;

  // REQUIRES: `name` is a topic config.
  TopicValue topic_value(const MetadataImage& image, std::string_view topic, std::string_view name) const;
  TopicValues topic_values(const MetadataImage& image, std::string_view topic) const;
  // Returns server.properties overlaid by the dynamic configs that this broker can apply.
  base::Properties broker_properties(const MetadataImage& image) const;
  // Does the same for the given dynamic configs. Those in `own` take precedence.
  base::Properties broker_properties(const Configs& cluster_defaults, const Configs& own) const;
  // Returns why a running broker ignores this dynamic config, or nothing if it applies it.
  std::optional<std::string> why_ignored(std::string_view name, std::string_view value) const;
  // Returns whether this node has remote.log.storage.system.enable=true.
  bool has_tiered_storage() const;
  // Null when none of the sections has it.
  const base::ConfigKey* find_broker_key(std::string_view name) const;
  // Returns Kafka's defaults if the constructor was given no such section.
  const GroupProtocolConfig& group_protocols() const;

 private:
  // The places where a broker config can be set, in order of precedence.
  using Levels = std::array<std::pair<const Configs*, ConfigSource>, 3>;

  Levels levels(const MetadataImage& image) const;
  static TopicValue resolve(const Levels& levels, const Configs& overrides, const TopicKey& key);
  // Returns every value of a broker config and of the configs that it overrides, in order of precedence.
  static std::vector<ConfigSynonym> synonyms_of(const Levels& levels, std::string_view name);
  // What is known of a config without its value; `value` is its default.
  ConfigEntry describe_broker_key(std::string_view name) const;

  kafka::NodeId node_;
  base::Properties static_;
  std::vector<const base::ConfigSection*> sections_;
  const GroupProtocolConfig* group_protocols_;
};

}  // namespace penstock::metadata
