#include "broker/metadata/config_view.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/assert.h"
#include "base/config_text.h"
#include "base/work.h"
#include "broker/metadata/group_keys.h"
#include "broker/metadata/topic_config.h"
#include "broker/metadata/unserved_configs.h"
#include "kafka/config/kafka_configs.h"
#include "kafka/config_error.h"
#include "kafka/own_topic_configs.h"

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

// Returns the names whose values Kafka lists as the synonyms of a broker config, in order of precedence.
std::vector<std::string_view> synonym_names(std::string_view name) {
  if (const std::string_view general = kafka::without_listener_prefix(name); general != name)
    return {name, general};
  static const auto kUnitsByName = [] {
    std::map<std::string_view, std::vector<std::string_view>> units;
    for (const TopicKey& key : topic_keys()) {
      std::vector<std::string_view> names;
      for (const TopicKeySynonym& synonym : key.synonyms) names.push_back(synonym.broker_key);
      for (const std::string_view one : names) units[one] = names;
    }
    return units;
  }();
  const auto found = kUnitsByName.find(name);
  return found == kUnitsByName.end() ? std::vector{name} : found->second;
}

ConfigEntry topic_entry(std::string_view name, base::ConfigType type, std::string_view doc) {
  ConfigEntry entry;
  entry.name = name;
  entry.type = type;
  const UnservedConfig* unserved = find_unserved_of_topic(name);
  entry.doc = unserved == nullptr ? std::string(doc) : fmt::format("Has no effect here: {}.", unserved->why);
  return entry;
}

// A config that Kafka does not have is described only if it is set.
bool is_described(const TopicKey& key, const TopicValue& value) {
  return value.source != ConfigSource::kDefault || value.error ||
         !kafka::is_own_topic_config(key.key->name());
}

// The source of a restore or a mirror stays for as long as the topic. It has the source DEFAULT_CONFIG, so
// that tools that manage or copy a topic's own configs leave it alone.
ConfigEntry restore_entry(const std::string& name, const std::string& text) {
  const bool is_state = kafka::is_job_state_config(name);
  ConfigEntry entry = topic_entry(
      name, is_state ? base::ConfigType::kString : base::ConfigType::kBoolean,
      is_state ? "The state of the restore or mirror that fills or has filled this topic."
      : name == kafka::kDeletionProtectionConfig ? "Whether requests to delete the topic are refused."
                                                 : "Whether retention and compaction are suspended.");
  entry.value = text;
  entry.is_read_only = is_state;
  if (name == kafka::kRestoreSourceConfig || kafka::is_mirror_topic_state(name)) return entry;
  entry.source = ConfigSource::kTopic;
  entry.synonyms = {{name, text, ConfigSource::kTopic}};
  return entry;
}

// Kafka parses only the configs that it lists by default. It describes the others as they were written.
std::string described_broker_value(const ConfigEntry& entry, const std::string& text) {
  const kafka::KafkaConfig* kafka = kafka::find_kafka_broker_config(entry.name);
  if (kafka == nullptr || kafka->is_internal) return text;
  if (kafka->is_distinct_list) return base::distinct_config_list(text);
  return base::normalize_config_value(entry.type, text).value_or(text);
}

}  // namespace

BrokerConfigView::BrokerConfigView(kafka::NodeId node, base::Properties static_properties,
                                   std::vector<const base::ConfigSection*> sections,
                                   const GroupProtocolConfig* group_protocols)
    : node_(node),
      static_(std::move(static_properties)),
      sections_(std::move(sections)),
      group_protocols_(group_protocols) {}

const GroupProtocolConfig& BrokerConfigView::group_protocols() const {
  return group_protocols_ == nullptr ? default_group_protocol_config() : *group_protocols_;
}

bool BrokerConfigView::has_tiered_storage() const {
  const std::string* text = find_in(static_, "remote.log.storage.system.enable");
  return text != nullptr && base::parse_config_boolean(*text) == true;
}

const base::ConfigKey* BrokerConfigView::find_broker_key(std::string_view name) const {
  for (const auto* section : sections_) {
    if (const auto* key = section->find(name)) return key;
  }
  return nullptr;
}

BrokerConfigView::Levels BrokerConfigView::levels(const MetadataImage& image) const {
  return {
      {{&image.configs({ResourceType::kBroker, std::to_string(node_.value())}), ConfigSource::kDynamicBroker},
       {&image.configs({ResourceType::kBroker, ""}), ConfigSource::kDynamicDefaultBroker},
       {&static_, ConfigSource::kStaticBroker}}};
}

TopicValue BrokerConfigView::resolve(const Levels& levels, const Configs& overrides, const TopicKey& key) {
  TopicValue value;
  const auto take = [&value](base::Result<std::string> read, ConfigSource source) {
    // The error quotes the value, which can be as long as a string in a response may be.
    if (!read && !value.error) value.error = fmt::format("{:.500}", read.error().what());
    if (!read) return false;
    value.text = std::move(*read);
    value.source = source;
    return true;
  };
  const std::string_view name = key.key->name();
  const std::string* own = find_in(overrides, name);
  bool is_found = own != nullptr && take(key.read(*own), ConfigSource::kTopic);
  std::vector<std::pair<const TopicKeySynonym*, const std::string*>> ignored;
  for (const auto& [configs, source] : levels) {
    for (const TopicKeySynonym& synonym : key.synonyms) {
      const std::string* text = is_found ? nullptr : find_in(*configs, synonym.broker_key);
      if (text == nullptr) continue;
      // Only the first synonym is dynamic. Kafka's controllers store the others too, and its brokers ignore
      // them.
      if (source != ConfigSource::kStaticBroker && &synonym != &key.synonyms.front()) {
        ignored.emplace_back(&synonym, text);
      } else {
        is_found = take(key.read_default(synonym, *text), source);
      }
    }
  }
  if (!is_found) value.text = key.key->default_text();
  // Earlier releases applied such a value, so it is not known which retention the user relies on.
  for (const auto& [synonym, text] : ignored) {
    if (name != "retention.ms" || value.error || key.read_default(*synonym, *text).value_or("") == value.text)
      continue;
    value.error =
        fmt::format("config {}: cannot be a dynamic config; delete it and set log.retention.ms instead",
                    synonym->broker_key);
  }
  // An unclean election truncates logs, so no fallback may allow one.
  if (value.error && name == "unclean.leader.election.enable") value.text = "false";
  return value;
}

std::vector<ConfigSynonym> BrokerConfigView::synonyms_of(const Levels& levels, std::string_view name) {
  const std::vector<std::string_view> names = synonym_names(name);
  std::vector<ConfigSynonym> synonyms;
  const auto add = [&](std::string_view synonym, std::string_view text, ConfigSource source) {
    // Kafka's list starts at the first value of the config itself.
    if (!synonyms.empty() || synonym == name)
      synonyms.push_back({std::string(synonym), std::string(text), source});
  };
  for (const auto& [configs, source] : levels) {
    for (const std::string_view synonym : names) {
      if (const std::string* text = find_in(*configs, synonym)) add(synonym, *text, source);
    }
  }
  for (const std::string_view synonym : names) {
    const kafka::KafkaConfig* kafka = kafka::find_kafka_broker_config(synonym);
    if (kafka != nullptr && kafka->default_text) add(synonym, *kafka->default_text, ConfigSource::kDefault);
  }
  return synonyms;
}

std::vector<ConfigEntry> BrokerConfigView::describe_topic(const MetadataImage& image,
                                                          std::string_view topic) const {
  base::count_topics();
  const Levels set_at = levels(image);
  const Configs& overrides = image.configs({ResourceType::kTopic, std::string(topic)});
  std::vector<ConfigEntry> entries;
  std::optional<std::string> error;
  for (const TopicKey& key : topic_keys()) {
    const TopicValue value = resolve(set_at, overrides, key);
    if (!is_described(key, value)) continue;
    ConfigEntry& entry = entries.emplace_back(topic_entry(key.key->name(), key.key->type(), key.key->doc()));
    if (!error) error = value.error;
    if (!key.synonyms.empty()) entry.synonyms = synonyms_of(set_at, key.synonyms.front().broker_key);
    if (const std::string* own = find_in(overrides, entry.name)) {
      entry.synonyms.insert(entry.synonyms.begin(),
                            {entry.name, value.error ? *own : value.text, ConfigSource::kTopic});
    }
    entry.value = value.text;
    if (entry.synonyms.empty()) continue;
    entry.source = entry.synonyms.front().source;
    if (value.error) entry.value = entry.synonyms.front().value;  // The user needs to see what to correct.
  }
  for (const auto& [name, text] : overrides) {
    if (kafka::is_own_topic_config(name) && find_topic_key(name) == nullptr)
      entries.push_back(restore_entry(name, text));
    const kafka::KafkaConfig* kafka = kafka::find_kafka_topic_config(name);
    if (kafka == nullptr || !kafka->is_internal) continue;
    ConfigEntry& entry = entries.emplace_back(topic_entry(name, kafka->type, ""));
    entry.value = text;
    entry.source = ConfigSource::kTopic;
    entry.synonyms = {{name, text, ConfigSource::kTopic}};
  }
  if (error) {
    ConfigEntry& entry = entries.emplace_back(
        topic_entry(kafka::kTopicConfigError, base::ConfigType::kString,
                    "Why this topic's config cannot be read. Retention and compaction are suspended."));
    entry.value = std::move(error);
    entry.is_read_only = true;
  }
  return entries;
}

std::vector<ConfigEntry> BrokerConfigView::describe_topic_defaults(const MetadataImage& image) const {
  base::count_topics();
  const Levels set_at = levels(image);
  std::vector<ConfigEntry> entries;
  for (const TopicKey& key : topic_keys()) {
    TopicValue value = resolve(set_at, {}, key);
    if (!is_described(key, value)) continue;
    ConfigEntry& entry = entries.emplace_back(topic_entry(key.key->name(), key.key->type(), key.key->doc()));
    entry.value = std::move(value.text);
    entry.source = value.source;
  }
  return entries;
}

ConfigEntry BrokerConfigView::describe_broker_key(std::string_view name) const {
  const base::ConfigKey* key = find_broker_key(name);
  const kafka::KafkaConfig* kafka = kafka::find_kafka_broker_config(kafka::without_listener_prefix(name));
  const UnservedConfig* unserved = find_unserved(name, key != nullptr);
  ConfigEntry entry;
  entry.name = name;
  // The operator restarts brokers for a read-only config and sets any other as a cluster default.
  const bool is_stored_without_effect = unserved != nullptr && !unserved->is_refused && kafka != nullptr &&
                                        kafka->name == name && kafka->update == base::Update::kClusterWide;
  entry.is_read_only =
      !is_stored_without_effect && (key == nullptr || key->update() == base::Update::kReadOnly);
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
  const bool is_unknown = key == nullptr && kafka == nullptr && !name.starts_with(kafka::kMirrorSpecPrefix);
  if (kafka::is_mirror_definition(name)) entry.is_read_only = false;
  if (is_unknown) entry.type = {};
  entry.is_sensitive = entry.type == base::ConfigType::kPassword || is_unknown;
  return entry;
}

std::vector<ConfigEntry> BrokerConfigView::describe_broker(const MetadataImage& image,
                                                           std::optional<kafka::NodeId> node) const {
  static const Configs kNone;
  Levels set_at = levels(image);
  set_at.front().first =
      node ? &image.configs({ResourceType::kBroker, std::to_string(node->value())}) : &kNone;
  if (!node) set_at.back().first = &kNone;
  std::set<std::string_view> names;
  for (const auto& [configs, source] : set_at) {
    for (const auto& [name, value] : *configs) names.insert(name);
  }
  if (node) {
    for (const auto* section : sections_) {
      for (const auto* key : section->keys()) {
        if (key->name().starts_with("penstock.")) names.insert(key->name());
      }
    }
    for (const kafka::KafkaConfig& config : kafka::kafka_broker_configs()) {
      if (!config.is_internal) names.insert(config.name);
    }
  }
  std::vector<ConfigEntry> entries;
  for (const std::string_view name : names) {
    ConfigEntry& entry = entries.emplace_back(describe_broker_key(name));
    const auto default_value = std::exchange(entry.value, std::nullopt);
    entry.synonyms = synonyms_of(set_at, name);
    if (default_value && name.starts_with("penstock."))
      entry.synonyms.push_back({entry.name, default_value, ConfigSource::kDefault});
    if (!node)
      std::erase_if(entry.synonyms, [](const auto& one) { return one.source == ConfigSource::kDefault; });
    for (ConfigSynonym& synonym : entry.synonyms) {
      if (entry.is_sensitive || (synonym.value == "" && is_number(entry.type))) synonym.value.reset();
    }
    if (entry.synonyms.empty()) continue;
    entry.source = entry.synonyms.front().source;
    entry.value = entry.synonyms.front().value;
    // Kafka describes the cluster defaults as they were written.
    if (node && entry.value) entry.value = described_broker_value(entry, *entry.value);
  }
  return entries;
}

std::vector<ConfigEntry> BrokerConfigView::describe_group(const MetadataImage& image,
                                                          const std::string& group_id) const {
  const Levels set_at = levels(image);
  const Configs& overrides = image.configs({ResourceType::kGroup, group_id});
  std::vector<ConfigEntry> entries;
  for (const GroupKey& key : group_keys()) {
    ConfigEntry entry{.name = std::string(key.config.name), .type = key.config.type, .doc = key.doc};
    if (key.broker_key.empty()) {
      entry.synonyms = {
          {entry.name, std::string(key.config.default_text.value_or("")), ConfigSource::kDefault}};
    } else {
      entry.synonyms = synonyms_of(set_at, key.broker_key);
    }
    if (key.broker_key.starts_with("penstock."))
      entry.synonyms.push_back(
          {entry.name, group_protocols().find(key.broker_key)->default_text(), ConfigSource::kDefault});
    const std::string* own = find_in(overrides, entry.name);
    if (own != nullptr)
      entry.synonyms.insert(entry.synonyms.begin(), {entry.name, *own, ConfigSource::kGroup});
    ConfigSynonym& in_effect = entry.synonyms.front();
    entry.source = in_effect.source;
    if (key.config.is_internal && entry.is_default()) continue;
    const std::string text = in_effect.value.value_or("");
    // Kafka describes a group's own value of an internal config as it was written.
    const bool is_verbatim = key.config.is_internal && own != nullptr;
    entry.value = is_verbatim ? text : base::normalize_config_value(entry.type, text).value_or(text);
    if (own != nullptr) {
      in_effect.value = entry.value;
    } else if (key.broker_key == group_protocols().streams_assignors.name()) {
      // The broker config is a list that may hold class names.
      entry.value = group_protocols().streams_assignors().front();
    }
    entries.push_back(std::move(entry));
  }
  return entries;
}

std::vector<ConfigEntry> BrokerConfigView::describe_client_metrics(const MetadataImage& image,
                                                                   const std::string& name) const {
  std::vector<ConfigEntry> entries;
  for (const auto& [key, value] : image.configs({ResourceType::kClientMetrics, name})) {
    entries.push_back({.name = key,
                       .value = value,
                       .source = ConfigSource::kClientMetrics,
                       .synonyms = {{key, value, ConfigSource::kClientMetrics}}});
  }
  return entries;
}

TopicValue BrokerConfigView::topic_value(const MetadataImage& image, std::string_view topic,
                                         std::string_view name) const {
  const TopicKey* key = find_topic_key(name);
  BASE_ASSERT(key != nullptr, "the name must be a known topic config");
  return resolve(levels(image), image.configs({ResourceType::kTopic, std::string(topic)}), *key);
}

TopicValues BrokerConfigView::topic_values(const MetadataImage& image, std::string_view topic) const {
  base::count_topics();
  const Levels set_at = levels(image);
  const Configs& overrides = image.configs({ResourceType::kTopic, std::string(topic)});
  TopicValues values;
  for (const TopicKey& key : topic_keys()) {
    TopicValue value = resolve(set_at, overrides, key);
    values.properties.emplace(key.key->name(), std::move(value.text));
    if (value.error) values.errors.push_back(std::move(*value.error));
  }
  return values;
}

base::Properties BrokerConfigView::broker_properties(const MetadataImage& image) const {
  return broker_properties(image.configs({ResourceType::kBroker, ""}),
                           image.configs({ResourceType::kBroker, std::to_string(node_.value())}));
}

base::Properties BrokerConfigView::broker_properties(const Configs& cluster_defaults,
                                                     const Configs& own) const {
  base::Properties properties = static_;
  for (const Configs* dynamic : {&cluster_defaults, &own}) {
    for (const auto& [name, value] : *dynamic) {
      // One bad value must not keep the others from being applied.
      const base::ConfigKey* key = find_broker_key(name);
      if (key == nullptr || (key->update() != base::Update::kReadOnly && key->check(value)))
        properties[name] = value;
    }
  }
  return properties;
}

std::optional<std::string> BrokerConfigView::why_ignored(std::string_view name,
                                                         std::string_view value) const {
  if (kafka::is_mirror_definition(name)) return std::nullopt;
  const base::ConfigKey* key = find_broker_key(name);
  if (const UnservedConfig* unserved = find_unserved(name, key != nullptr)) return std::string(unserved->why);
  if (key == nullptr) return "the config name is unknown";
  if (key->update() == base::Update::kReadOnly)
    return "the config cannot be updated dynamically; set it in server.properties and restart";
  if (const auto checked = key->check(value); !checked) return checked.error().what();
  return std::nullopt;
}

}  // namespace penstock::metadata
