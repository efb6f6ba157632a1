#include "broker/server/config_table.h"

#include <array>
#include <map>
#include <string_view>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "broker/metadata/group_keys.h"
#include "broker/metadata/topic_config.h"
#include "broker/metadata/unserved_configs.h"
#include "broker/server/node.h"
#include "kafka/config/kafka_configs.h"

namespace penstock::server {

namespace {

constexpr std::string_view kIntroduction =
    R"(<!-- Written by `penstock-broker configs`. A test compares the two. -->
# Configs

This page lists every broker, topic and group config of Apache Kafka 4.4, and Penstock's own configs, which start with `penstock.`. The topic configs
that restores set are described in [Restore topics](../operations/restore-topics.md#topic-configs-of-restores). Each config is either
supported, [rejected](#rejected-configs) because ignoring it would be unsafe, or [ignored](#configs-that-have-no-effect) with a warning.

At startup, the broker also logs a warning for each unknown name, and for TLS, SASL and authorization configs that apply to no listener or authorizer.
**Check these warnings after you change security configs:** as in Kafka, a mistyped name leaves a listener unprotected.

## Changing a config at run time
Values are validated, and DescribeConfigs normalizes them, as in Kafka: `compact, delete` is described as `compact,delete`, and `0.50` as `0.5`.
An invalid value fails with `INVALID_CONFIG` for a topic or group, and with `INVALID_REQUEST` for a broker.

| Broker config | Result of a change |
|---|---|
| marked "at run time" below | It is applied. Connection limits apply to new client connections. |
| marked "at startup" below | It is rejected. If Kafka can change the config, the value from `server.properties` is accepted unless it is a password, and so is any `background.threads`. Neither has an effect. |
| has no effect, and is dynamic in Kafka | It is stored, and each broker logs a warning. |
| unknown | It is stored, and each broker logs a warning. Unknown names that start with `ssl.`, `sasl.` or `listener.name.` are rejected. |

## Unreadable configs
The metadata log can hold a value that a broker cannot read, for example one that Kafka or an earlier release stored. If it is a topic config, or a
broker default that the topic inherits, the broker suspends retention, compaction and DeleteRecords for that topic. The topic stays available.

**Warning:** the topic grows without limit until you correct the value.

1. Find the topic and the reason. `penstock doctor` reports `TopicConfigUnreadable`, the KafkaTopic is not Ready with reason `ConfigUnreadable`, and
   DescribeConfigs returns the reason as the read-only entry `penstock.config.error`. The metric `penstock_unreadable_config_topics` counts such topics.
2. Set a valid value, or delete the config, where it is stored: on the topic, on one broker, or on the cluster default. Cleanup resumes without a restart.
)";

std::string_view type_name(base::ConfigType type) {
  constexpr std::array<std::string_view, 10> kNames = {"",     "boolean", "string", "int",   "short",
                                                       "long", "double",  "list",   "class", "password"};
  return kNames.at(static_cast<std::size_t>(type));
}

std::string_view change_name(base::Update update) {
  if (update == base::Update::kReadOnly) return "at startup";
  return update == base::Update::kPerBroker ? "at run time, for one broker" : "at run time";
}

std::string code(std::string_view text) { return text.empty() ? std::string() : fmt::format("`{}`", text); }

std::string topic_table() {
  std::string table =
      "\n## Topic configs\n| Config | Type | Default | Broker default | Description "
      "|\n|---|---|---|---|---|\n";
  for (const metadata::TopicKey& topic_key : metadata::topic_keys()) {
    const base::ConfigKey& key = *topic_key.key;
    std::vector<std::string> defaults;
    for (const metadata::TopicKeySynonym& synonym : topic_key.synonyms)
      defaults.push_back(code(synonym.broker_key));
    std::string what(key.doc());
    if (const auto* unserved = metadata::find_unserved_of_topic(key.name())) {
      what = fmt::format("{}: {}.", unserved->is_refused ? "Not supported" : "Has no effect", unserved->why);
    }
    table += fmt::format("| `{}` | {} | {} | {} | {} |\n", key.name(), type_name(key.type()),
                         code(key.default_text()), fmt::join(defaults, ", "), what);
  }
  return table;
}

constexpr std::string_view kGroupIntroduction = R"(
## Group configs
Set these with `kafka-configs.sh --entity-type groups` or `penstock configs set group/NAME`. The group need not exist, and deleting it keeps its configs.
A new value must be within the broker's `group.*.min.*` and `group.*.max.*` limits. If you narrow those limits later, stored values are clamped to them.

The configs of all groups are limited to 64 MiB, or about 350,000 short entries. Beyond that, a change that adds to them fails with `POLICY_VIOLATION`.
One DescribeConfigs request describes at most 10,000 groups.

| Config | Type | Default | Broker default | Description |
|---|---|---|---|---|
)";

std::string group_table() {
  std::string table(kGroupIntroduction);
  for (const metadata::GroupKey& key : metadata::group_keys()) {
    const base::ConfigKey* inherited = metadata::default_group_protocol_config().find(key.broker_key);
    const std::string default_text =
        inherited == nullptr ? std::string(key.config.default_text.value_or("")) : inherited->default_text();
    table += fmt::format("| `{}` | {} | {} | {} | {} |\n", key.config.name, type_name(key.config.type),
                         code(default_text), code(key.broker_key), key.doc);
  }
  return table;
}

std::string broker_table(const std::map<std::string_view, const base::ConfigKey*>& keys) {
  std::string table =
      "\n## Broker configs\n| Config | Type | Default | Can be set | Description |\n|---|---|---|---|---|\n";
  for (const auto& [name, key] : keys) {
    if (metadata::find_unserved(name, true) != nullptr) continue;
    table += fmt::format("| `{}` | {} | {} | {} | {} |\n", name, type_name(key->type()),
                         code(key->default_text()), change_name(key->update()), key->doc());
  }
  return table;
}

std::string unserved_tables(const std::map<std::string_view, const base::ConfigKey*>& keys) {
  std::string refused =
      "\n## Rejected configs\nThe broker does not start if one of these configs is set, unless it is empty "
      "or has the accepted value.\n\n| Config | Accepted value | Reason |\n|---|---|---|\n";
  std::map<std::string_view, std::vector<std::string>> by_reason;
  for (const kafka::KafkaConfig& config : kafka::kafka_broker_configs()) {
    const auto* unserved = metadata::find_unserved(config.name, keys.contains(config.name));
    if (unserved == nullptr) continue;
    if (unserved->is_refused) {
      refused += fmt::format("| `{}` | {} | {} |\n", config.name, code(unserved->harmless), unserved->why);
    } else {
      by_reason[unserved->why].push_back(code(config.name));
    }
  }
  std::string without_effect = "\n## Configs that have no effect\n| Reason | Configs |\n|---|---|\n";
  for (const auto& [why, names] : by_reason) {
    without_effect += fmt::format("| {} | {} |\n", why, fmt::join(names, ", "));
  }
  return refused + without_effect;
}

}  // namespace

std::string config_table() {
  const Node node;
  std::map<std::string_view, const base::ConfigKey*> keys;
  for (const base::ConfigSection* section : node.context.sections()) {
    for (const base::ConfigKey* key : section->keys()) keys.emplace(key->name(), key);
  }
  return std::string(kIntroduction) + topic_table() + group_table() + broker_table(keys) +
         unserved_tables(keys);
}

}  // namespace penstock::server
