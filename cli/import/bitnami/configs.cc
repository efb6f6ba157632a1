// Collects the broker configs from all the places in which the chart's versions take them.
#include <algorithm>

#include <fmt/format.h>

#include "base/config.h"
#include "base/text.h"
#include "cli/import/bitnami/release.h"
#include "operator/kube/object/object.h"

namespace penstock::importer::bitnami {
namespace {

// These values were configs before version 24. A default is listed if it differs from Kafka's and applies
// here.
struct ConfigValue {
  const char* value;
  const char* config;
  const char* otherwise = nullptr;
};

constexpr ConfigValue kConfigValues[] = {
    {"allowEveryoneIfNoAclFound", kAllowEveryone, "true"},
    {"authorizerClassName", "authorizer.class.name"},
    {"autoCreateTopicsEnable", "auto.create.topics.enable"},
    {"defaultReplicationFactor", "default.replication.factor"},
    {"deleteTopicEnable", "delete.topic.enable", "false"},
    {"logFlushIntervalMessages", "log.flush.interval.messages", "10000"},
    {"logFlushIntervalMs", "log.flush.interval.ms", "1000"},
    {"logRetentionBytes", "log.retention.bytes"},
    {"logRetentionCheckIntervalMs", "log.retention.check.interval.ms"},
    {"logRetentionHours", "log.retention.hours"},
    {"logSegmentBytes", "log.segment.bytes"},
    {"maxMessageBytes", "message.max.bytes", "1000012"},
    {"numIoThreads", "num.io.threads"},
    {"numNetworkThreads", "num.network.threads"},
    {"numPartitions", "num.partitions"},
    {"numRecoveryThreadsPerDataDir", "num.recovery.threads.per.data.dir"},
    {"offsetsTopicReplicationFactor", "offsets.topic.replication.factor"},
    {"socketReceiveBufferBytes", "socket.receive.buffer.bytes"},
    {"socketRequestMaxBytes", "socket.request.max.bytes"},
    {"socketSendBufferBytes", "socket.send.buffer.bytes"},
    {"superUsers", "super.users", "User:admin"},
    {"transactionStateLogMinIsr", "transaction.state.log.min.isr"},
    {"transactionStateLogReplicationFactor", "transaction.state.log.replication.factor"}};

void override_config(const std::string& key, const Field& value, Fields& configs) {
  value.take();
  if (kube::text_at(value.peek(), "").contains("{{")) value.drop_placeholder();
  configs.insert_or_assign(key, value);
}

// The field is a mapping, or a string in the syntax of server.properties, or of YAML since version 32.
void add_configs(const Release& release, Field field, Fields& configs) {
  if (kube::text_at(field.peek(), "").contains("{{") && field.drop_placeholder()) return;
  if (field.peek().is_string() && release.version >= 32) field = structured(field);
  if (field.peek().is_string()) {
    const auto properties = base::parse_properties(field.text().value_or(""));
    if (!properties)
      field.report(Severity::kError, "The value is not a valid properties file.", kCorrectInput);
    field = field.with_value(properties ? Json(*properties) : Json());
  }
  for (const auto& [key, value] : field.members()) override_config(key, value, configs);
}

void add_config_values(const Release& release, Fields& configs) {
  for (const ConfigValue& row : kConfigValues) {
    Field field = release.values[row.value];
    if (!field && row.otherwise != nullptr) field = field.with_value(row.otherwise);
    // An underscore keeps Helm from printing a large number with an exponent.
    if (const std::string text = config_string(field);
        text.contains('_') && text.find_first_not_of("_-0123456789") == std::string::npos)
      field = field.with_value(base::replace_all(text, "_", ""));
    if (field.unless_empty()) override_config(row.config, field, configs);
  }
}

// This default deletes records, so it applies only if the chart's version is known.
void add_default_retention(const Release& release, Fields& configs) {
  const Field field = release["logRetentionBytes"];
  // The output of `helm get values --all` includes the default, which the user may not know about.
  const bool is_set = configs.contains("log.retention.bytes");
  if (is_set && (configs.at("log.retention.bytes").path() != field.path() || field.peek() != "_1073741824"))
    return;
  if (!is_set && release.is_version_assumed) {
    field.report(Severity::kWarning,
                 "Before version 24, the chart keeps only 1 GiB of each partition by default. The result has "
                 "no such limit.",
                 "To keep the limit, pass --chart-version.");
    return;
  }
  field.report(
      Severity::kWarning,
      "The result has the chart's default of log.retention.bytes, which keeps only 1 GiB of each partition.",
      "To keep more, change it in spec.config.");
  if (!is_set) override_config("log.retention.bytes", field.with_value(1 << 30), configs);
}

// Since version 24 the chart mounts a server.properties, and the image then ignores these variables.
void add_config_variables(const Release& release, const Field& node, bool has_file, Fields& configs) {
  constexpr std::string_view kPrefix = "KAFKA_CFG_";
  for (const auto& [name, variable] : variables_of(release, node)) {
    if (!name.starts_with(kPrefix)) continue;
    if (has_file) {
      variable.drop(Severity::kWarning,
                    "Bitnami's image ignores KAFKA_CFG_ variables when the chart mounts a server.properties, "
                    "so this one is not carried over.",
                    "If you want the config, add it to spec.config.");
    } else if (variable["value"]) {
      variable.take();
      override_config(base::replace_all(base::to_lower(name.substr(kPrefix.size())), "_", "."),
                      variable["value"], configs);
    }
  }
}

Fields configs_of(const Release& release, const Field& node) {
  Fields configs;
  const Field whole = either(at(node, "config"), release["config"]);
  const bool is_replaced = whole || at(node, "existingConfigmap") || release["existingConfigmap"];
  add_configs(release, whole, configs);
  if (whole)
    whole.report(Severity::kSecurity,
                 "This value replaces the chart's server.properties, but the new listeners follow the "
                 "chart's other values.",
                 "Compare spec.listeners with the listeners in this value.");
  if (release.version >= 32) {
    for (const Field& owner : {release.values, node})
      add_configs(release, at(owner, "overrideConfiguration"), configs);
  } else if (release.has_roles() && !is_replaced) {
    for (const char* key : {"extraConfig", "extraConfigYaml"}) {
      for (const Field& owner : {release.values, node}) add_configs(release, at(owner, key), configs);
    }
  }
  const bool has_file = release.has_roles() || is_replaced;
  if (!has_file) add_config_values(release, configs);
  add_config_variables(release, node, has_file, configs);
  if (!has_file) add_default_retention(release, configs);
  return configs;
}

void add_chart_authorization(Release& release, Json& spec) {
  const Field authorizer = release.take_config("authorizer.class.name");
  const Field super_users = release.take_config("super.users");
  const Field allow_everyone = release.take_config(kAllowEveryone);
  if (!authorizer) {
    for (const Field& field : {super_users, allow_everyone})
      field.drop(Severity::kNote, "This setting has no effect without an authorizer.", kNoAction);
    return;
  }
  spec["authorization"]["type"] = "Simple";
  for (const std::string& user : base::split_words(config_string(super_users), ";"))
    spec["authorization"]["superUsers"].push_back(base::trim(user));
  const bool is_open =
      is_acl_authorizer(config_string(authorizer)) && base::to_lower(config_string(allow_everyone)) == "true";
  if (is_open) spec["config"][kAllowEveryone] = true;
  authorizer.report(
      Severity::kSecurity,
      is_open ? "The values contain no ACLs, so every client can use a topic or group until its ACLs exist "
                "in the new cluster."
              : "The result uses Kafka's ACL authorizer, and the values contain no ACLs, so only super users "
                "have access.",
      "List the ACLs with kafka-acls.sh, and add them to the KafkaUsers before you copy records.");
}

}  // namespace

Fields variables_of(const Release& release, const Field& node) {
  Fields variables;
  for (const Field& list : {at(node, "extraEnvVars"), release["extraEnvVars"]}) {
    if (list.peek().is_string()) continue;  // It remains unconsumed, and is reported.
    for (const Field& item : list.items())
      variables.insert_or_assign(kube::text_at(item.peek(), "/name"), item);
  }
  return variables;
}

void collect_configs(Release& release) {
  std::vector<Fields> all;
  for (const NodeGroup& group : release.groups) {
    for (const auto& [key, field] : all.emplace_back(configs_of(release, group.spec))) {
      // A dedicated controller stores no topics, so its log configs must not start to delete records.
      if (group.has_brokers || !key.starts_with("log.")) release.configs.insert_or_assign(key, field);
    }
  }
  for (const Fields& own : all) {
    for (const auto& [key, field] : own) {
      const std::string value = config_string(field);
      const auto agrees = [&, &name = key](const Fields& other) {
        return config_string(field_in(other, name, release.values)) == value;
      };
      if (std::ranges::all_of(all, agrees)) continue;
      field.report(
          Severity::kWarning,
          agrees(release.configs)
              ? "All nodes share their configs, so this one now applies to both controller and broker."
              : "All nodes share their configs, and the brokers' setting replaces this one.",
          "Check spec.config.");
    }
  }
}

void translate_configs(Release& release, Json& spec) {
  add_chart_authorization(release, spec);
  translate_broker_configs(release, release.configs, release.values, spec);
}

}  // namespace penstock::importer::bitnami
