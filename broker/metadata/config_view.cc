#include "broker/metadata/config_view.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/assert.h"
#include "base/work.h"
#include "broker/metadata/kafka_configs.h"
#include "broker/metadata/topic_config.h"
#include "broker/metadata/unserved_configs.h"

namespace penstock::metadata {
namespace {

// Those without a default of their own, such as log.retention.ms, have no value until one is set.
bool is_number(base::ConfigType type) {
  return type == base::ConfigType::kInt || type == base::ConfigType::kShort ||
         type == base::ConfigType::kLong || type == base::ConfigType::kDouble;
}

const std::string* find_in(const Configs& configs, std::string_view name) {
  const auto found = configs.find(name);
  return found == configs.end() ? nullptr : &found->second;
}

}  // namespace

BrokerConfigView::BrokerConfigView(kafka::NodeId node, base::Properties static_properties,
                                   std::vector<const base::ConfigSection*> sections)
    : node_(node), static_(std::move(static_properties)), sections_(std::move(sections)) {}

const base::ConfigKey* BrokerConfigView::find_broker_key(std::string_view name) const {
  for (const auto* section : sections_) {
    if (const auto* key = section->find(name)) return key;
  }
  return nullptr;
}

ConfigEntry BrokerConfigView::resolve_topic_key(const MetadataImage& image, const Configs& overrides,
                                                const TopicKey& topic_key) const {
  const base::ConfigKey& key = *topic_key.key;
  ConfigEntry entry;
  entry.name = key.name();
  entry.type = key.type();
  entry.doc = key.doc();
  if (const UnservedConfig* unserved = find_unserved_of_topic(key.name())) {
    entry.doc = fmt::format("Has no effect here: {}.", unserved->why);
  }
  // The value that counts is the first; each keeps its own name and unit in the list.
  std::vector<std::string> values;
  const auto add = [&](const TopicKeySynonym& synonym, const std::string& value, ConfigSource source) {
    entry.synonyms.push_back({std::string(synonym.broker_key), value, source});
    values.push_back(synonym.to_topic(value));
  };
  const TopicKeySynonym itself{key.name()};
  if (const auto* value = find_in(overrides, key.name())) add(itself, *value, ConfigSource::kTopic);
  const Configs& own = image.configs({ResourceType::kBroker, std::to_string(node_.value())});
  const Configs& all = image.configs({ResourceType::kBroker, ""});
  for (const auto& synonym : topic_key.synonyms) {
    if (const auto* v = find_in(own, synonym.broker_key)) add(synonym, *v, ConfigSource::kDynamicBroker);
    if (const auto* v = find_in(all, synonym.broker_key)) {
      add(synonym, *v, ConfigSource::kDynamicDefaultBroker);
    }
    if (const auto* v = find_in(static_, synonym.broker_key)) add(synonym, *v, ConfigSource::kStaticBroker);
  }
  // One that has several defaults, in other units, names none of them while none is set.
  if (topic_key.synonyms.size() == 1) {
    add(topic_key.synonyms.front(), key.default_text(), ConfigSource::kDefault);
  }
  if (values.empty()) {
    entry.value = key.default_text();
    return entry;
  }
  entry.value = values.front();
  entry.source = entry.synonyms.front().source;
  return entry;
}

std::vector<ConfigEntry> BrokerConfigView::describe_topic(const MetadataImage& image,
                                                          std::string_view topic) const {
  return describe_topic_with(image, image.configs({ResourceType::kTopic, std::string(topic)}));
}

std::vector<ConfigEntry> BrokerConfigView::describe_topic_with(const MetadataImage& image,
                                                               const Configs& overrides) const {
  base::count_topics();
  std::vector<ConfigEntry> entries;
  for (const TopicKey& key : topic_keys()) entries.push_back(resolve_topic_key(image, overrides, key));
  return entries;
}

ConfigEntry BrokerConfigView::describe_broker_key(std::string_view name) const {
  const base::ConfigKey* key = find_broker_key(name);
  const KafkaConfig* kafka = find_kafka_broker_config(name);
  const UnservedConfig* unserved = find_unserved(name, key != nullptr);
  ConfigEntry entry;
  entry.name = name;
  entry.is_read_only = key == nullptr || key->update() == base::Update::kReadOnly;
  if (key != nullptr) {
    entry.type = key->type();
    entry.value = key->default_text();
    entry.doc = key->doc();
  }
  if (kafka != nullptr) {
    entry.type = kafka->type;
    entry.value = kafka->default_text;
  }
  // Of one listener, a running broker has only what it serves, or what harms nothing.
  const bool is_of_listener = unserved != nullptr && unserved->name == "listener.name.";
  if (unserved != nullptr && !is_of_listener)
    entry.doc = fmt::format("Has no effect here: {}.", unserved->why);
  // Nobody knows what the value of an unknown one gives away.
  entry.is_sensitive = entry.type == base::ConfigType::kPassword || (key == nullptr && kafka == nullptr);
  return entry;
}

std::vector<ConfigEntry> BrokerConfigView::describe_broker(const MetadataImage& image,
                                                           std::optional<kafka::NodeId> node) const {
  const Configs& all = image.configs({ResourceType::kBroker, ""});
  static const Configs kNone;
  const Configs& own = node ? image.configs({ResourceType::kBroker, std::to_string(node->value())}) : kNone;
  std::set<std::string_view> names;
  const auto add_names = [&names](const auto& configs) {
    for (const auto& [name, value] : configs) names.insert(name);
  };
  add_names(all);
  if (node) {
    add_names(own);
    add_names(static_);
    for (const auto* section : sections_) {
      for (const auto* key : section->keys()) {
        if (key->name().starts_with("penstock.")) names.insert(key->name());
      }
    }
    for (const KafkaConfig& config : kafka_broker_configs()) {
      if (!config.is_internal) names.insert(config.name);
    }
  }
  std::vector<ConfigEntry> entries;
  for (const std::string_view name : names) {
    ConfigEntry entry = describe_broker_key(name);
    const auto default_value = std::exchange(entry.value, std::nullopt);
    const auto shown = [&entry](const std::string& value) {
      const bool is_shown = !entry.is_sensitive && !(value.empty() && is_number(entry.type));
      return is_shown ? std::optional(value) : std::nullopt;
    };
    const auto add = [&](const Configs& configs, ConfigSource source) {
      if (const std::string* value = find_in(configs, name)) {
        entry.synonyms.push_back({entry.name, shown(*value), source});
      }
    };
    add(own, ConfigSource::kDynamicBroker);
    add(all, ConfigSource::kDynamicDefaultBroker);
    if (node) add(static_, ConfigSource::kStaticBroker);
    if (node && default_value) {
      entry.synonyms.push_back({entry.name, shown(*default_value), ConfigSource::kDefault});
    }
    if (!entry.synonyms.empty()) {
      entry.value = entry.synonyms.front().value;
      entry.source = entry.synonyms.front().source;
    }
    entries.push_back(std::move(entry));
  }
  return entries;
}

std::vector<ConfigEntry> BrokerConfigView::describe_other(const MetadataImage& image,
                                                          const Resource& resource) const {
  const ConfigSource source =
      resource.type == ResourceType::kGroup ? ConfigSource::kGroup : ConfigSource::kClientMetrics;
  std::vector<ConfigEntry> entries;
  for (const auto& [name, value] : image.configs(resource)) {
    ConfigEntry entry;
    entry.name = name;
    entry.value = value;
    entry.source = source;
    entry.synonyms = {{name, value, source}};
    entries.push_back(std::move(entry));
  }
  return entries;
}

std::string BrokerConfigView::topic_value(const MetadataImage& image, std::string_view topic,
                                          std::string_view name) const {
  const TopicKey* key = find_topic_key(name);
  BASE_ASSERT(key != nullptr, "a topic config");
  const Configs& overrides = image.configs({ResourceType::kTopic, std::string(topic)});
  if (const auto* value = find_in(overrides, name)) return *value;
  return resolve_topic_key(image, {}, *key).value.value_or("");
}

base::Properties BrokerConfigView::topic_properties(const MetadataImage& image,
                                                    std::string_view topic) const {
  base::Properties properties;
  for (auto& entry : describe_topic(image, topic)) {
    if (entry.value) properties[entry.name] = std::move(*entry.value);
  }
  return properties;
}

base::Properties BrokerConfigView::broker_properties(const MetadataImage& image) const {
  base::Properties properties = static_;
  for (const auto& [name, value] : image.configs({ResourceType::kBroker, ""})) properties[name] = value;
  const Resource own{ResourceType::kBroker, std::to_string(node_.value())};
  for (const auto& [name, value] : image.configs(own)) properties[name] = value;
  return properties;
}

}  // namespace penstock::metadata
