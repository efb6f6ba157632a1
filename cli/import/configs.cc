#include "cli/import/configs.h"

#include <algorithm>
#include <charconv>
#include <cmath>

#include <fmt/format.h>

#include "base/text.h"
#include "kafka/config/config_checks.h"
#include "operator/kube/object/object.h"
#include "operator/resources/schema/rules.h"

namespace penstock::importer {
namespace {

// These configs are not carried over. A unit test compares the rows with docs/reference/configs.md.
struct DroppedConfigs {
  std::string_view names;  // They are separated by spaces, and a name that ends with a dot is a prefix.
  Severity severity;
  std::string_view reason;
  std::string_view action;
};

constexpr std::string_view kKafka4Removed = "Kafka 4.0 removed this config.";

constexpr DroppedConfigs kDroppedBrokerConfigs[] = {
    {"alter.config.policy.class.name create.topic.policy.class.name client.quota.callback. "
     "principal.builder.class",
     Severity::kSecurity,
     "The broker loads no Java plugins, so this policy, quota or principal builder is gone.",
     "Restrict the clients with ACLs and quotas, and check that the ACLs name the default principals."},
    {"ssl. sasl. security. listener.", Severity::kSecurity,
     "The operator sets the TLS, SASL and listener configs. It allows TLS 1.2 and 1.3, with forward secrecy "
     "and authenticated encryption.",
     "Check that this meets your requirements."},
    {"config.providers config.providers.", Severity::kWarning,
     "The old cluster's config providers are not available.", "Write the values into spec.config."},
    {"cordoned.log.dirs group.share.dlq.manager.class.name group.share.persister.class.name "
     "transaction.two.phase.commit.enable delegation.token. group.streams.topology.description.plugin.class",
     Severity::kWarning, "The broker does not support this feature.", "Check whether you depend on it."},
    {"remote.log.storage.system.enable", Severity::kWarning,
     "The operator sets this config from spec.objectStorage.", "To tier topics, set spec.objectStorage."},
    {"remote.fetch. remote.list. remote.log.index. remote.log.metadata. remote.log.reader. "
     "remote.log.storage. "
     "remote.log.manager.copier. remote.log.manager.copy.quota. remote.log.manager.expiration. "
     "remote.log.manager.fetch.quota. remote.log.manager.follower. remote.log.manager.task.retry. "
     "remote.log.manager.thread. rlmm.config. rsm.config.",
     Severity::kNote, "Tiered storage is built in, and does not use this config.", kNoAction},
    {"broker.rack", Severity::kNote, "A broker's rack comes from a label of its Kubernetes node.",
     "For rack awareness, set spec.rack."},
    {"log.message.timestamp.difference.max.ms", Severity::kWarning, kKafka4Removed,
     "Set log.message.timestamp.before.max.ms and log.message.timestamp.after.max.ms."},
    {"metric.reporters metrics. kafka.metrics. telemetry.max.bytes cruise.control.", Severity::kNote,
     "The brokers export metrics only in Prometheus format.", "Scrape port 9404 of the new pods."},
    {"num.io.threads num.network.threads num.recovery.threads.per.data.dir num.replica.fetchers "
     "queued.max.requests request.timeout.ms socket.connection. socket.listen. socket.receive. socket.send. "
     "replica.socket.receive.buffer.bytes log.cleaner.io.buffer.size offsets.topic.compression.codec "
     "group.coordinator.append. group.coordinator.background. group.coordinator.cached. "
     "group.coordinator.threads share.coordinator.append. share.coordinator.cached. "
     "share.coordinator.threads "
     "share.coordinator.state.topic.compression.codec delete.records.purgatory. fetch.purgatory. "
     "producer.purgatory. share.fetch.purgatory. metadata.max.idle.interval.ms alter.log.dirs. "
     "log.dir.failure.timeout.ms num.replica.alter.log.dirs.threads replica.alter.log.dirs. "
     "group.consumer.assignor.offload. group.share.assignor.offload. group.streams.assignor.offload. "
     "early.start.listeners transaction.abort.timed.out. internal.metadata. log.initial.task.delay.ms "
     "server.max.startup.time.ms unstable. replication.quota.",
     Severity::kNote, "This tuning config has no effect on Penstock's broker.", kNoAction},
};

constexpr DroppedConfigs kDroppedTopicConfigs[] = {
    {"message.timestamp.difference.max.ms", Severity::kWarning, kKafka4Removed,
     "Set message.timestamp.before.max.ms and message.timestamp.after.max.ms."},
    {"leader.replication.throttled.replicas follower.replication.throttled.replicas", Severity::kNote,
     "This throttle refers to the old cluster's brokers.", kNoAction},
};

bool matches_config(const DroppedConfigs& row, std::string_view key) {
  return std::ranges::any_of(base::split(row.names, ' '), [key](std::string_view name) {
    return name.ends_with('.') ? key.starts_with(name) : key == name;
  });
}

// Returns whether it dropped the config, which it does for those in `rows` and for unknown ones.
bool drop_unsupported(const std::string& key, const Field& value, std::span<const DroppedConfigs> rows,
                      bool is_known, std::string (*explain_unknown)(std::string_view)) {
  const auto row =
      std::ranges::find_if(rows, [&](const DroppedConfigs& one) { return matches_config(one, key); });
  if (row != rows.end()) {
    value.drop(row->severity, row->reason, row->action);
  } else if (kafka::is_removed_config(key)) {
    value.drop(Severity::kNote, explain_unknown(key), kNoAction);
  } else if (!is_known) {
    value.drop(Severity::kWarning, explain_unknown(key),
               "It is not carried over. If a plugin read it, check whether you depend on that plugin.");
  } else {
    return false;
  }
  return true;
}

// Integers beyond 2^53 become strings, because tools that read numbers as doubles would round them.
Json config_scalar(const Json& value) {
  constexpr double kExactMax = 9007199254740992.0;
  if (value.is_string()) return std::string(base::trim(value.get_ref<const std::string&>()));
  if (!value.is_number()) return value;
  const double number = value.get<double>();
  if (std::abs(number) >= kExactMax) return value.dump();
  return std::floor(number) == number ? Json(static_cast<std::int64_t>(number)) : value;
}

std::string config_text(const Json& scalar) {
  return scalar.is_string() ? scalar.get<std::string>() : scalar.dump();
}

// A list becomes Kafka's comma-separated form. The final validation rejects any other structure.
Json config_value(const Field& field) {
  const Json& value = field.take();
  const auto is_scalar = [](const Json& item) { return item.is_primitive() && !item.is_null(); };
  if (!value.is_array() || !std::ranges::all_of(value, is_scalar)) return config_scalar(value);
  std::string text;
  for (const Json& item : value) text += (text.empty() ? "" : ",") + config_text(config_scalar(item));
  return text;
}

// Returns the value that a broker accepts. Any other invalid value is an error, because falling back to the
// default of a retention or cleanup config could delete records.
Json checked_value(const kafka::KafkaConfig* config, const Field& field, Json value) {
  if (config == nullptr || !value.is_primitive()) return value;
  const base::Result<> valid = kafka::validate_config_value(*config, config_text(value));
  if (valid || field.drop_placeholder()) return value;
  if (kafka::is_legacy_segment_size(config->name, config_text(value))) {
    field.report(Severity::kWarning,
                 "Kafka 4.4 requires segments of at least 1 MiB, so the value is raised to that.",
                 "To roll segments sooner, set segment.ms.");
    return 1 << 20;
  }
  field.report(Severity::kError, valid.error().what() + ".", "Correct the input, and import it again.");
  return value;
}

// Returns the message of the operator's rule that rejects the config, if there is one.
std::optional<std::string_view> operator_rejection(const std::string& key, const Json& value) {
  Json config;
  config[key] = value;
  for (const resources::Rule& rule : resources::rules()) {
    if (rule.kind == "KafkaCluster" && rule.path == "spec.config" && !rule.holds(config, Json()))
      return rule.message;
  }
  return std::nullopt;
}

// Kafka's defaults are 1, and the operator's are higher, so the result states them to keep the behavior.
Json translate_topic_defaults(const Fields& configs, const Field& parent, std::int64_t brokers) {
  const Field factor_field = field_in(configs, "default.replication.factor", parent);
  const Field min_isr_field = field_in(configs, "min.insync.replicas", parent);
  std::int64_t factor = config_count(factor_field).value_or(1);
  std::int64_t min_isr = config_count(min_isr_field).value_or(1);
  if (factor > brokers) {
    factor = brokers;
    factor_field.report(Severity::kWarning, "The value exceeds the number of brokers, and is lowered to it.",
                        "Check spec.replicas and spec.topicDefaults.");
  }
  if (min_isr > factor) {
    min_isr = std::min(min_isr, brokers);
    factor = std::min(min_isr + 1, brokers);
    min_isr_field.report(Severity::kWarning,
                         fmt::format("The value must not exceed the default replication factor, so new "
                                     "topics get {} replicas, of which {} must be in sync.",
                                     factor, min_isr),
                         "Check spec.topicDefaults.");
  } else if (!factor_field && brokers > 1) {
    factor_field.report(Severity::kNote,
                        "The result keeps Kafka's default of 1, while Penstock's is up to 3.",
                        "To replicate new topics, remove spec.topicDefaults.replicationFactor.");
  }
  if (!min_isr_field && factor >= 3) {
    min_isr_field.report(
        Severity::kNote, "The result keeps Kafka's default of 1, while Penstock's is 2.",
        "To make acks=all wait for two replicas, remove spec.topicDefaults.minInSyncReplicas.");
  }
  Json defaults = {{"replicationFactor", factor}, {"minInSyncReplicas", min_isr}};
  if (const auto partitions = config_count(field_in(configs, "num.partitions", parent)))
    defaults["partitions"] = *partitions;
  return defaults;
}

bool is_builtin_selector(std::string_view class_name) {
  constexpr std::string_view kPackage = "org.apache.kafka.common.replica.";
  if (class_name.starts_with(kPackage)) class_name.remove_prefix(kPackage.size());
  return class_name == "RackAwareReplicaSelector" || class_name == "LeaderSelector";
}

// The operator sets these configs from the number of brokers. An explicit value would stay after a scale-up.
bool is_operator_default(const std::string& key, const Json& value, std::int64_t brokers) {
  if (key == "offsets.topic.replication.factor" || key == "transaction.state.log.replication.factor")
    return config_text(value) == std::to_string(std::min<std::int64_t>(brokers, 3));
  return key == "transaction.state.log.min.isr" && config_text(value) == (brokers < 3 ? "1" : "2");
}

}  // namespace

std::optional<std::int64_t> config_count(const Field& field) {
  if (!field || field.drop_placeholder()) return std::nullopt;
  const std::string text = config_text(config_value(field));
  std::int64_t count = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), count);
  if (error == std::errc() && end == text.data() + text.size() && count > 0) return count;
  field.report(Severity::kError, "The value must be a positive integer.",
               "Correct the input, and import it again.");
  return std::nullopt;
}

std::string config_string(const Field& field) { return field ? config_text(config_value(field)) : ""; }

bool is_acl_authorizer(std::string_view class_name) {
  return class_name == "org.apache.kafka.metadata.authorizer.StandardAuthorizer" ||
         class_name == "kafka.security.authorizer.AclAuthorizer" ||
         class_name == "kafka.security.auth.SimpleAclAuthorizer";
}

void translate_broker_configs(Target& target, const Fields& configs, const Field& parent, Json& spec) {
  const std::int64_t brokers = target.brokers;
  spec["topicDefaults"] = translate_topic_defaults(configs, parent, brokers);
  target.default_replication_factor = kube::number_at(spec, "/topicDefaults/replicationFactor", 0);
  for (const auto& [key, field] : configs) {
    if (key == "num.partitions" || key == "default.replication.factor" || key == "min.insync.replicas")
      continue;
    if (drop_unsupported(key, field, kDroppedBrokerConfigs, kafka::is_kafka_broker_config(key),
                         kafka::explain_unknown_broker_config))
      continue;
    Json value = config_value(field);
    const std::string text = config_text(value);
    if (const auto rejection = operator_rejection(key, value)) {
      field.report(Severity::kWarning, fmt::format("The operator rejects this config: {}.", *rejection),
                   "Check whether you depend on it.");
    } else if (text.contains("${")) {
      field.report(Severity::kWarning,
                   "The value is a variable of a config provider or a template, so it is not carried over.",
                   "Write the value into spec.config.");
    } else if (key == "replica.selector.class" && !is_builtin_selector(text)) {
      field.report(Severity::kWarning,
                   "The broker loads no Java plugins, so consumers with client.rack fetch from a replica in "
                   "their rack.",
                   "To keep all consumers on the leader, set replica.selector.class: LeaderSelector in "
                   "spec.config.");
    } else if (!is_operator_default(key, value, brokers)) {
      spec["config"][key] = checked_value(kafka::find_kafka_broker_config(key), field, std::move(value));
    }
  }
}

void set_replication_factor(const Target& target, const Field& field, std::int64_t factor, Json& spec) {
  spec["replicationFactor"] = factor;
  if (target.brokers == 0 || factor <= target.brokers) return;
  spec["replicationFactor"] = target.brokers;
  field.report(Severity::kWarning, "The value exceeds the number of brokers, and is lowered to it.",
               "To keep the value, add brokers and raise spec.replicationFactor.");
}

void translate_topic_configs(const Target& target, const Field& configs, Json& spec) {
  for (const auto& [key, field] : configs.members()) {
    if (key != "min.insync.replicas") {
      const kafka::KafkaConfig* config = kafka::find_kafka_topic_config(key);
      if (drop_unsupported(key, field, kDroppedTopicConfigs, config != nullptr,
                           kafka::explain_unknown_topic_config))
        continue;
      Json value = checked_value(config, field, config_value(field));
      const bool is_tiered = key == "remote.storage.enable" && base::to_lower(config_text(value)) == "true";
      if (is_tiered && target.brokers > 0) {
        field.report(Severity::kWarning,
                     "The new cluster has no object storage, so the topic keeps all its records on the "
                     "brokers' volumes.",
                     "To tier it, set spec.objectStorage of the KafkaCluster, and add this config again.");
        continue;
      }
      if (is_tiered) {
        field.report(Severity::kWarning, "A tiered topic is created only if its cluster has object storage.",
                     "Set spec.objectStorage of the KafkaCluster, or remove this config.");
      }
      spec["config"][key] = std::move(value);
    } else if (const auto min_isr = config_count(field)) {
      const std::int64_t factor = kube::number_at(
          spec, "/replicationFactor",
          target.default_replication_factor > 0 ? target.default_replication_factor : *min_isr);
      spec["minInSyncReplicas"] = std::min(*min_isr, factor);
      if (*min_isr > factor) {
        field.report(Severity::kWarning, "The value exceeds the topic's replicas, and is lowered to them.",
                     "For the durability that the value asks for, raise spec.replicationFactor too.");
      }
    }
  }
}

}  // namespace penstock::importer
