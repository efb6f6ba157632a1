#include "operator/resources/spec_checks.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "kafka/client/access.h"
#include "kafka/client/endpoint.h"
#include "kafka/config/config_checks.h"
#include "kafka/own_topic_configs.h"
#include "operator/resources/backup/restore.h"
#include "operator/resources/backup/topic_restore.h"
#include "operator/resources/cluster/listener_checks.h"
#include "operator/resources/connect/kafka_connect.h"
#include "operator/resources/connect/worker_image.h"
#include "operator/resources/desired/object_storage_pods.h"
#include "operator/resources/mirror/kafka_mirror.h"
#include "operator/resources/schema/tuning_configs.h"
#include "operator/resources/schema/validation.h"
#include "operator/resources/topic/kafka_topic.h"
#include "operator/resources/values/cron.h"
#include "operator/resources/values/quantity.h"

namespace penstock::resources {
namespace {

// Kubernetes accepts any limit, and the container then fails to start without naming the cause.
std::optional<FieldError> find_unusable_memory_limit(const std::string& resources_json,
                                                     const std::string& owner) {
  constexpr double kLimitBytesMin = 16 << 20;
  if (resources_json.empty()) return {};
  const Json limit = kube::value_at(Json::parse(resources_json), "/limits/memory");
  const std::string text = limit.is_string() ? limit.get<std::string>() : limit.dump();
  const auto bytes = parse_quantity(text);
  // Kubernetes treats 0 as no limit.
  if (!bytes || *bytes == 0 || *bytes >= kLimitBytesMin) return {};
  return FieldError{
      owner + ".resources.limits.memory",
      text + " is less than the 16Mi that a broker needs to start. " +
          (text.ends_with('m') ? "The suffix m means thousandths of a byte; use Mi for mebibytes."
                               : "Use a value such as 512Mi.")};
}

// Only the operator's machine needs to know the time zone.
void check_schedules(const BackupSchedule& backups, SpecProblems& problems) {
  for (const auto& [path, schedule] : {std::pair("spec.backups.schedule", backups.schedule),
                                       std::pair("spec.backups.verifySchedule", backups.verify_schedule)}) {
    if (schedule.empty()) continue;
    const auto parsed = CronSchedule::parse(schedule, "UTC");
    if (parsed) continue;
    const std::string cause = parsed.error().what();  // Its first word is the field's name.
    problems.errors.push_back({path, cause.substr(cause.find(' ') + 1)});
  }
  if (const auto parsed = CronSchedule::parse("@daily", backups.time_zone); !parsed)
    problems.warnings.push_back({"spec.backups", parsed.error().what()});
}

void check_mirror_spec(const Json& object, SpecProblems& problems) {
  if (const auto spec = mirror_spec_of(object); !spec)
    problems.errors.push_back({"spec", spec.error().what()});
  if (const auto servers = kafka::parse_endpoints(kube::text_at(object, "/spec/source/bootstrapServers"));
      !servers)
    problems.errors.push_back({"spec.source.bootstrapServers", servers.error().what()});
}

void check_connect_spec(const Json& object, SpecProblems& problems) {
  problems.errors = check_worker_config(object);
  problems.warnings = find_ignored_worker_variables(object);
  if (!connect_names(object).offset_topic.contains("offset")) {
    problems.warnings.push_back(
        {"spec.offsetStorageTopic",
         "backups do not recognize this name as a position topic, so a restored source connector could skip "
         "records. Add it to penstock.backup.position.topics of the KafkaCluster."});
  }
}

void check_restore_spec(const Json& object, SpecProblems& problems) {
  if (const auto request = topic_restore_request(object); !request)
    problems.errors.push_back({"", request.error().what()});
}

void check_cluster_spec(const Json& object, SpecProblems& problems) {
  const base::Result<KafkaCluster> cluster = KafkaCluster::parse(object);
  if (!cluster) return problems.errors.push_back({"", cluster.error().what()});
  if (auto fault = find_cluster_fault(*cluster)) problems.errors.push_back(std::move(*fault));
  if (auto unknown = find_unknown_limited_config(object)) problems.errors.push_back(std::move(*unknown));
  if (cluster->backups) check_schedules(*cluster->backups, problems);
  // Brokers of another release may have other configs.
  const bool is_pinned = !cluster->image.empty() || !kube::text_at(object, "/spec/version").empty();
  for (const auto& [name, value] : cluster->config) {
    std::optional<FieldError> problem = check_broker_config_name(name);
    if (!problem) problem = check_broker_config_value(name, value);
    if (problem) (is_pinned ? problems.warnings : problems.errors).push_back(std::move(*problem));
  }
}

void check_topic_spec(const Json& object, SpecProblems& problems) {
  if (const auto topic = KafkaTopic::parse(object)) {
    if (auto reserved = find_reserved_config(*topic)) problems.errors.push_back(std::move(*reserved));
  }
  for (const auto& [name, value] : kube::text_map(kube::object_at(object, "/spec/config"))) {
    if (kafka::is_own_topic_config(name)) continue;
    const std::string path = "spec.config." + name;
    const kafka::KafkaConfig* config = kafka::find_kafka_topic_config(name);
    if (auto misplaced = find_misplaced_topic_config(name)) {
      problems.errors.push_back(std::move(*misplaced));
    } else if (config == nullptr) {
      problems.errors.push_back({path, "unknown topic config. " + kafka::explain_unknown_topic_config(name)});
    } else if (const base::Result<> valid = kafka::validate_config_value(*config, value); !valid) {
      // A cluster that came from Kafka 3 may have such topics.
      (kafka::is_legacy_segment_size(name, value) ? problems.warnings : problems.errors)
          .push_back({path, valid.error().what()});
    }
  }
}

void check_user_spec(const Json& object, SpecProblems& problems) {
  std::size_t index = 0;
  for (const Json& acl : kube::list_at(object, "/spec/authorization/acls")) {
    const std::string path = fmt::format("spec.authorization.acls[{}].operations", index++);
    for (const Json& operation : kube::list_at(acl, "/operations")) {
      if (auto why =
              explain_unused_operation(kube::text_at(acl, "/resource/type"), kube::text_at(operation, "")))
        problems.warnings.push_back({path, std::move(*why)});
    }
  }
}

}  // namespace

SpecProblems check_spec(const Json& object) {
  SpecProblems problems = {.errors = validate(object), .warnings = {}};
  if (!problems.errors.empty()) return problems;
  const std::string kind = kube::text_at(object, "/kind");
  if (kind == "KafkaCluster") check_cluster_spec(object, problems);
  if (kind == "KafkaTopic") check_topic_spec(object, problems);
  if (kind == "KafkaUser") check_user_spec(object, problems);
  if (kind == "KafkaRestore") check_restore_spec(object, problems);
  if (kind == "KafkaMirror") check_mirror_spec(object, problems);
  if (kind == "KafkaConnect") check_connect_spec(object, problems);
  if (kind == "KafkaConnector") problems.errors = check_connector_config(object);
  return problems;
}

std::optional<FieldError> find_unknown_limited_config(const Json& cluster) {
  std::size_t index = 0;
  for (const Json& entry : kube::list_at(cluster, "/spec/allowedNamespaces")) {
    for (const auto& limit : kube::object_at(entry, "/limits/configs").items()) {
      const std::string& name = limit.key();
      if (kafka::is_own_topic_config(name) || kafka::find_kafka_topic_config(name) != nullptr) continue;
      return FieldError{fmt::format("spec.allowedNamespaces[{}].limits.configs.{}", index, name),
                        "unknown topic config. Check the spelling."};
    }
    ++index;
  }
  return std::nullopt;
}

std::optional<FieldError> find_cluster_fault(const KafkaCluster& cluster) {
  if (std::string overlap = find_prefix_overlap(cluster); !overlap.empty())
    return FieldError{"", std::move(overlap)};
  if (auto fault = find_listener_fault(cluster.security.listeners)) return fault;
  if (cluster.client_zones) {
    if (const auto ranges = cluster.client_zones->parse_ranges(); !ranges)
      return FieldError{"spec.clientZones.ranges", ranges.error().what()};
  }
  for (const Pool& pool : cluster.pools)
    if (auto fault = find_unusable_memory_limit(pool.resources_json, "spec.pools." + pool.name)) return fault;
  return find_unusable_memory_limit(cluster.resources_json, "spec");
}

std::optional<FieldError> check_broker_config_name(const std::string& name) {
  // Of Penstock's own configs, validate() accepts only those that a broker has.
  if (name.starts_with("penstock.") || name.starts_with(kRemoteMetadataConfigPrefix) ||
      kafka::is_kafka_broker_config(name))
    return std::nullopt;
  return FieldError{"spec.config." + name,
                    "unknown broker config. " + kafka::explain_unknown_broker_config(name)};
}

std::optional<FieldError> check_broker_config_value(const std::string& name, std::string_view value) {
  // Only the broker can resolve the variable of a config provider.
  if (value.contains("${")) return std::nullopt;
  base::Result<> valid;
  if (const TuningConfig* own = find_tuning_config(name)) {
    valid = own->check(name, value, own->bounds);
  } else if (const kafka::KafkaConfig* config = kafka::find_kafka_broker_config(name)) {
    valid = kafka::validate_config_value(*config, value);
  }
  if (valid) return std::nullopt;
  return FieldError{"spec.config." + name, valid.error().what()};
}

std::optional<std::string> explain_unused_operation(std::string_view resource_type,
                                                    std::string_view operation) {
  const auto resource = kafka::acl_value<kafka::AclResource>(resource_type);
  const auto known = kafka::acl_value<kafka::AclOperation>(operation);
  if (!resource || !known || kafka::check_operation({.resource = *resource, .operation = *known}))
    return std::nullopt;
  return fmt::format(
      "No request needs {} on a resource of type {}.{}", operation, resource_type,
      operation == "IdempotentWrite"
          ? " It applies to the cluster, and Write on any topic allows idempotent producers too."
          : "");
}

}  // namespace penstock::resources
