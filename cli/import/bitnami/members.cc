// Translates the topics that the chart provisions, and its SASL users.
#include <set>

#include <fmt/format.h>

#include "base/crc32c.h"
#include "base/text.h"
#include "cli/import/bitnami/release.h"
#include "cli/import/pod_template.h"
#include "kafka/system_topics.h"

namespace penstock::importer::bitnami {
namespace {

// A name that Kubernetes rejects gets a checksum, so that names such as a_b and A-B stay distinct.
std::string resource_name_for(const std::string& name) {
  const auto is_label = [](std::string_view label) { return !label.empty() && is_dns_label(label); };
  if (std::ranges::all_of(base::split(name, '.'), is_label)) return name;
  std::string stem = base::to_lower(name.substr(0, 40));
  std::ranges::replace_if(stem, [](char c) { return !is_dns_label({&c, 1}); }, '-');
  return std::string(
      base::trim_start(fmt::format("{}-{:08x}", stem, base::crc32c(base::as_bytes(name))), "-"));
}

Json named_member(const Release& release, const char* kind, const char* name_field, const std::string& name) {
  Json resource = new_resource(release, kind, resource_name_for(name));
  resource["spec"]["clusterRef"]["name"] = release.name;
  if (resource_name_for(name) != name) resource["spec"][name_field] = name;
  return resource;
}

}  // namespace

Json new_resource(const Release& release, const char* kind, const std::string& name) {
  Json resource = empty_resource(kind, name, release.ns);
  copy_template_keys(structured(release["commonLabels"]), "labels", resource["metadata"]);
  copy_template_keys(structured(release["commonAnnotations"]), "annotations", resource["metadata"]);
  return resource;
}

void translate_topics(const Release& release, Results& results) {
  const Field provisioning = release["provisioning"];
  if (!provisioning["enabled"].flag().value_or(false)) {
    at(provisioning, "topics")
        .drop(Severity::kWarning, "Provisioning is disabled, so these topics are omitted.",
              "To import them, set provisioning.enabled.");
    return;
  }
  const std::int64_t partitions = config_count(at(provisioning, "numPartitions")).value_or(1);
  const std::int64_t factor = config_count(at(provisioning, "replicationFactor")).value_or(1);
  std::set<std::string> names;
  for (const Field& topic : at(provisioning, "topics").items()) {
    const std::string name = literal_text(at(topic, "name").required());
    if (name.empty()) continue;
    if (kafka::is_system_topic(name) || !names.insert(name).second) {
      topic.drop(Severity::kNote,
                 "This topic is internal to Kafka, or an earlier item creates it, so the item is omitted.",
                 kNoAction);
      continue;
    }
    Json resource = named_member(release, "KafkaTopic", "topicName", name);
    Json& spec = resource["spec"];
    spec["partitions"] = config_count(at(topic, "partitions")).value_or(partitions);
    const Field replicas = at(topic, "replicationFactor");
    set_replication_factor(release, replicas, config_count(replicas).value_or(factor), spec);
    translate_topic_configs(release, at(topic, "config"), spec);
    results.add(topic, resource);
  }
  if (!names.empty())
    provisioning["topics"].report(Severity::kWarning,
                                  "The chart only created these topics, but a KafkaTopic keeps enforcing its "
                                  "partitions, replicas and configs.",
                                  "Compare the result with the live topics, especially their retention.");
}

void translate_users(const Release& release, Results& results) {
  if (release.password_mechanisms.empty()) return;
  const Field sasl = release[release.has_roles() ? "sasl" : "auth.sasl.jaas"];
  Field users = release.has_roles() ? at(sasl, "client")["users"] : sasl["clientUsers"];
  Field existing = at(sasl, "existingSecret");
  if (release.version < 15) {
    // Since version 13, the default of the newer value always hides the older one.
    if (release.version < 13 || users) users = either(users.unless_empty(), release["auth.jaas.clientUsers"]);
    existing = either(existing, release["auth.jaas.existingSecret"]);
  }
  if (!users) users = users.with_value(Json::array({release.has_roles() ? "user1" : "user"}));
  const std::string secret =
      literal_text(existing, release.old_name + (release.has_roles() ? "-user-passwords" : "-jaas"));
  int index = 0;
  for (const Field& user : users.unless_empty().items()) {
    const std::string name = literal_text(user);
    Json resource = named_member(release, "KafkaUser", "userName", name);
    resource["spec"]["authentication"] = {
        {"type", "ScramSha512"},
        {"mechanisms", release.password_mechanisms},
        {"passwordSecretRef", {{"name", secret}, {"key", "client-passwords"}, {"index", index++}}}};
    resource["spec"]["secret"]["name"] = resource_name_for(name) + "-penstock";
    results.add(user, resource);
  }
  if (index == 0) return;
  users.report(Severity::kNote, kPasswordSourceReason, kPasswordSourceAction);
  if (release.changes_namespace()) {
    users.report(Severity::kWarning,
                 fmt::format("The users read their passwords from the Secret {}.", secret), kCopySecret);
  } else if (!existing) {
    users.report(
        Severity::kWarning,
        fmt::format("The users read their passwords from the Secret {}, which `helm uninstall` deletes.",
                    secret),
        "Before you uninstall the chart, copy the Secret, and change passwordSecretRef.");
  }
}

}  // namespace penstock::importer::bitnami
