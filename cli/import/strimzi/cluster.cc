#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "base/text.h"
#include "cli/import/strimzi/translators.h"
#include "operator/kube/object/object.h"
#include "operator/resources/cluster/security.h"

namespace penstock::importer::strimzi {
namespace {

// Returns whether the authorizer is one of Kafka's, which decide by ACLs.
bool uses_kafka_acls(const Field& authorization) {
  const auto type = authorization["type"].required().text();
  if (type != "custom") return type == "simple";
  if (!is_acl_authorizer(authorization["authorizerClass"].text().value_or(""))) return false;
  authorization["supportsAdminApi"].take();
  return true;
}

// REQUIRES: spec["config"] is translated.
void add_authorization(const Field& kafka, Json& spec) {
  const Field authorization = kafka["authorization"];
  if (!authorization) return;
  spec["authorization"]["type"] = "Simple";
  for (const Field& user : authorization["superUsers"].items()) {
    const std::string name = user.text().value_or("");
    spec["authorization"]["superUsers"].push_back("User:" + name);
    if (name.starts_with("User:")) {
      user.report(Severity::kWarning,
                  "Strimzi adds the prefix User: itself, so this entry has it twice and matches no user.",
                  "To make the user a super user, remove one prefix in spec.authorization.superUsers.");
    }
  }
  const Field allow_everyone = kafka["config"][kAllowEveryone];
  const bool is_open =
      base::to_lower(kube::text_map(kube::object_at(spec, "/config"))[kAllowEveryone]) == "true";
  if (uses_kafka_acls(authorization)) {
    authorization["type"].report(Severity::kNote, "Only the ACLs of KafkaUser resources are imported.",
                                 "List other ACLs with kafka-acls.sh, and add them to KafkaUsers.");
    if (is_open) {
      allow_everyone.report(Severity::kSecurity,
                            "Every client can use a topic or group until its ACLs exist in the new cluster.",
                            "Create all ACLs before you copy records.");
    }
    return;
  }
  authorization.drop(
      Severity::kSecurity,
      "The broker has only Kafka's ACL authorizer, so the result denies everything that no ACL allows. "
      "Only the super users are carried over.",
      "Express the policies as ACLs of KafkaUsers, and review the existing ACLs, which now take effect.");
  if (is_open) {
    spec["config"][kAllowEveryone] = false;
    allow_everyone.report(Severity::kSecurity,
                          "The result sets this to false, because no ACLs replace the old policies yet.",
                          "Grant access with ACLs.");
  }
}

// One pair of periods applies to all certificates. That of the clients CA takes precedence.
void add_certificates(const Field& kafka_spec, Json& spec) {
  constexpr std::int64_t kDaysMax = 3650;
  for (const char* key : {"clientsCa", "clusterCa"}) {
    const Field ca = kafka_spec[key];
    if (!ca["generateCertificateAuthority"].flag().value_or(true)) {
      ca["generateCertificateAuthority"].report(
          Severity::kSecurity, "The operator generates a CA instead of using yours.",
          "To sign listener and user certificates with your CA, set spec.certificates.caSecretRef. MutualTLS "
          "listeners then accept every certificate of that CA.");
    }
    for (const char* unused : {"generateSecretOwnerReference", "certificateExpirationPolicy"})
      ca[unused].drop(Severity::kNote, "The operator decides how its CAs are stored and renewed.", kNoAction);
    if (!ca["validityDays"] && !ca["renewalDays"]) continue;
    const std::int64_t validity = ca["validityDays"].integer().value_or(365);
    const std::int64_t renewal = ca["renewalDays"].integer().value_or(30);
    const std::int64_t days = std::clamp<std::int64_t>(validity, 1, kDaysMax);
    const std::int64_t renew_hours = std::min(std::clamp<std::int64_t>(renewal, 1, kDaysMax) * 24, days * 12);
    const Json periods = {{"duration", fmt::format("{}h", days * 24)},
                          {"renewBefore", fmt::format("{}h", renew_hours)}};
    if (!spec.contains("certificates")) spec["certificates"] = periods;
    const bool is_exact = days == validity && renew_hours / 24 == renewal && spec["certificates"] == periods;
    ca.report(
        is_exact ? Severity::kNote : Severity::kSecurity,
        fmt::format(
            "All certificates are valid for {} and renewed {} earlier. The CAs are valid ten times as long.",
            kube::text_at(spec, "/certificates/duration"), kube::text_at(spec, "/certificates/renewBefore")),
        "To change that, edit spec.certificates.");
  }
}

// The other type is a plugin, which report_unconsumed() reports.
void add_default_quotas(const Field& quotas, Json& spec) {
  if (!quotas || kube::text_at(quotas.peek(), "/type") != "kafka") return;
  quotas["type"].take();
  if (Json defaults = translate_quotas(quotas); !defaults.is_null())
    spec["defaultQuotas"] = std::move(defaults);
}

void add_rack(const Field& rack, Json& spec) {
  if (rack["type"].peek() == "environment-variable") {
    rack.drop(Severity::kWarning, "A broker's rack can come only from a label of its Kubernetes node.",
              "Set spec.rack.topologyKey.");
  } else if (rack) {
    rack["type"].choice({{"topology-label", ""}});
    spec["rack"]["topologyKey"] = rack["topologyKey"].required().text().value_or("");
  }
}

void report_version(const Field& version) {
  const std::string text = version.peek().is_number() ? version.peek().dump() : version.text().value_or("");
  if (text.starts_with("2.") || text.starts_with("3.")) {
    version.drop(
        Severity::kWarning,
        "The new cluster behaves like Kafka 4.4. It rejects clients older than Kafka 2.1, and by default "
        "records whose timestamp is more than an hour ahead.",
        "Check your clients, and set log.message.timestamp.after.max.ms if they need it.");
  } else {
    version.drop(Severity::kNote, "The new cluster behaves like Kafka 4.4.", kNoAction);
  }
}

void add_allowed_namespaces(const Migration& migration, Json& spec) {
  std::set<std::string> namespaces;
  for (const auto* members : {&migration.topics, &migration.users}) {
    for (const Source* source : *members) {
      if (migration.is_watched(*source) && source->ns() != migration.ns) namespaces.insert(source->ns());
    }
  }
  const Field root = migration.kafka->root();
  for (const std::string& ns : namespaces) {
    Json allowed = {{"name", ns}};
    allowed["prefixes"].push_back("*");
    spec["allowedNamespaces"].push_back(std::move(allowed));
    root["spec"]["entityOperator"].report(
        Severity::kSecurity,
        fmt::format(
            "Namespace {} can manage both topics and users with any name. It cannot manage super users or "
            "Cluster ACLs, or any user of a cluster without authorization.",
            ns),
        "Narrow the prefixes in spec.allowedNamespaces, and move such users to the cluster's namespace.");
  }
  if (!namespaces.empty() && migration.ns.empty()) {
    root["metadata"]["namespace"].report(
        Severity::kError, "Resources in a watched namespace must name the cluster's namespace.",
        "Pass it with --namespace.");
  }
}

// Strimzi names its Services CLUSTER-kafka-*, and its pods and PVCs after CLUSTER-POOL.
void report_name_collisions(const Migration& migration) {
  if (migration.changes_namespace()) return;
  const Field name = migration.kafka->root()["metadata"]["name"];
  std::set<std::string> prefixes = {migration.old_name + "-kafka", migration.old_name + "-zookeeper"};
  for (const Source* pool : migration.pools) prefixes.insert(migration.old_name + "-" + pool->name());
  if (prefixes.contains(migration.name)) {
    name.report(
        Severity::kError,
        fmt::format("A KafkaCluster named {} would use the names of Strimzi's pods, PVCs or Services.",
                    migration.name),
        "Choose another name with --name, or another namespace with --to-namespace.");
  } else if (migration.name == migration.old_name) {
    name.report(
        Severity::kWarning,
        fmt::format("Both operators need the Secret {}, so the new cluster cannot start next to the old one.",
                    resources::clients_ca_name(migration.name)),
        "Pass --name or --to-namespace, unless you apply the result where Strimzi's cluster does not exist.");
  }
}

}  // namespace

Json translate_cluster(Migration& migration) {
  Json cluster = new_resource(*migration.kafka, "KafkaCluster", migration.name, migration.ns);
  Json& spec = cluster["spec"];
  const Field kafka_spec = migration.kafka->spec();
  const Field kafka = kafka_spec["kafka"].required();
  if (!kafka) return cluster;
  report_name_collisions(migration);
  report_version(kafka["version"]);
  translate_nodes(migration, spec);
  spec["listeners"] = translate_listeners(migration, kafka);
  for (const Json& listener : spec["listeners"]) {
    for (const Json& method : kube::list_at(listener, "/authentication"))
      migration.authentication_types.insert(kube::text_at(method, "/type"));
  }
  kafka["listeners"].report(Severity::kNote,
                            fmt::format("The bootstrap Service is {}-bootstrap instead of "
                                        "{}-kafka-bootstrap, and TLS listeners have a new CA.",
                                        migration.name, migration.old_name),
                            "Give the clients the addresses and the caCertificate in status.listeners.");
  Fields configs = fields_of(kafka["config"]);
  if (const Field builder = kafka["config"]["principal.builder.class"];
      builder.peek() == kOAuthPrincipalBuilder) {
    builder.drop(Severity::kNote, "The broker derives principals from tokens without this plugin.",
                 kNoAction);
    configs.erase("principal.builder.class");
  }
  if (migration.brokers > 0) translate_broker_configs(migration, configs, kafka["config"], spec);
  add_authorization(kafka, spec);
  add_certificates(kafka_spec, spec);
  add_rack(kafka["rack"], spec);
  add_default_quotas(kafka["quotas"], spec);
  translate_balancing(kafka_spec["cruiseControl"], spec);
  add_allowed_namespaces(migration, spec);
  return cluster;
}

}  // namespace penstock::importer::strimzi
