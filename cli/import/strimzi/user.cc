#include <algorithm>
#include <cmath>

#include "cli/import/strimzi/translators.h"
#include "operator/kube/object/object.h"
#include "operator/resources/schema/inherited_metadata.h"
#include "operator/resources/spec_checks.h"

namespace penstock::importer::strimzi {
namespace {

constexpr const char* kSecretSuffix = "-penstock";

void copy_user_secret_metadata(const Field& metadata, Json& secret) {
  copy_template_keys(metadata["labels"], "labels", secret);
  for (const auto& [key, value] : metadata["annotations"].members()) {
    if (key.starts_with("strimzi.io/") || !resources::explain_refused_secret_annotation(key).empty()) {
      value.drop(Severity::kWarning, "This annotation is invalid or belongs to another controller.",
                 "If you need it, set it on the new Secret with kubectl annotate.");
    } else {
      secret["annotations"][key] = value.text().value_or("");
    }
  }
}

std::string strimzi_secret_name(const Migration& migration, const Source& user) {
  const std::string prefix =
      migration.kafka == nullptr
          ? ""
          : kube::text_at(migration.kafka->object(), "/spec/entityOperator/userOperator/secretPrefix");
  return kube::text_at(user.object(), "/status/secret", prefix + user.name());
}

void add_password(const Migration& migration, Source& user, bool is_moved, Json& spec) {
  const Field authentication = user.spec()["authentication"];
  Field reference = authentication["password"]["valueFrom"]["secretKeyRef"];
  if (!authentication["password"]) {
    if (!migration.options.keeps_passwords) {
      authentication["type"].report(
          Severity::kNote,
          "The operator generates a new password. The keys password and sasl.jaas.config keep their names.",
          "To keep the old password, import with --keep-passwords.");
      return;
    }
    reference = reference.with_value({{"name", strimzi_secret_name(migration, user)}, {"key", "password"}});
    authentication["type"].report(
        Severity::kWarning,
        "The password comes from Strimzi's Secret, which is deleted with Strimzi's KafkaUser.",
        "Before you delete that user, copy the password into your own Secret, and change passwordSecretRef.");
  }
  for (const char* key : {"name", "key"})
    spec["authentication"]["passwordSecretRef"][key] = reference[key].required().text().value_or("");
  reference["name"].report(Severity::kNote, kPasswordSourceReason, kPasswordSourceAction);
  reference["optional"].drop(Severity::kNote, "The Secret with the password is always required.", kNoAction);
  if (is_moved)
    reference["name"].report(Severity::kWarning, "The operator reads this Secret from the user's namespace.",
                             kCopySecret);
}

void add_credentials(const Migration& migration, Source& user, bool is_moved, Json& spec) {
  const Field authentication = user.spec()["authentication"];
  const Field type_field = authentication["type"];
  std::string type = "External";
  if (authentication) {
    type = type_field.required()
               .choice({{"scram-sha-512", "ScramSha512"}, {"tls", "MutualTLS"}, {"tls-external", "External"}})
               .value_or(type);
  }
  // A Secret holds the address of a listener, so the operator would wait for one that accepts the user.
  const bool is_accepted = migration.authentication_types.contains(type) ||
                           (type == "ScramSha512" && migration.authentication_types.contains("Plain"));
  if (type != "External" && migration.brokers > 0 && !is_accepted) {
    spec["authentication"]["type"] = "External";
    if (type == "MutualTLS") spec["userName"] = "CN=" + user.name();
    authentication.drop(
        Severity::kWarning,
        "No listener accepts this type of authentication, so the user becomes External. It keeps its "
        "principal, "
        "and gets no credentials and no Secret.",
        "If clients authenticate as this user, add such a listener to the input, and import it again.");
    return;
  }
  spec["authentication"]["type"] = type;
  if (type == "ScramSha512") {
    add_password(migration, user, is_moved, spec);
    // Strimzi's clients are configured with this mechanism, so a new password must not change it.
    if (migration.brokers == 0 || migration.authentication_types.contains(type))
      spec["authentication"]["mechanisms"].push_back("SCRAM-SHA-512");
  } else if (type == "MutualTLS") {
    type_field.report(Severity::kNote,
                      "The user gets a new certificate, in the same keys user.crt, user.key and user.p12. "
                      "The key ca.crt holds the listener's CA.",
                      "Mount the new Secret.");
  } else if (authentication) {
    spec["userName"] = "CN=" + user.name();
    type_field.report(
        Severity::kWarning, "The new cluster does not trust the CA of this user's certificate.",
        "Set spec.certificates.caSecretRef in the KafkaCluster, or change the type to MutualTLS.");
  }
  if (type == "External") return;
  Json secret = Json::object();
  if (type == "MutualTLS") secret["pkcs12"] = true;
  copy_user_secret_metadata(user.spec()["template"]["secret"]["metadata"], secret);
  const std::string old_name = strimzi_secret_name(migration, user);
  if (!is_moved || kube::text_at(spec, "/authentication/passwordSecretRef/name") == old_name) {
    secret["name"] = user.name() + kSecretSuffix;
    user.root()["metadata"]["name"].report(
        Severity::kNote, "Strimzi owns the user's present Secret, so the new one is named USER-penstock.",
        "Mount that Secret, or change spec.secret.name before you apply the result.");
  } else if (old_name != user.name()) {
    secret["name"] = old_name;
  }
  if (!secret.empty()) spec["secret"] = std::move(secret);
}

Json translate_operations(const Field& acl, const std::string& resource_type, bool is_deny) {
  std::vector<Field> fields = acl["operations"].items();
  if (acl["operation"]) fields.push_back(acl["operation"]);
  if (fields.empty() || (acl["operation"] && acl["operations"]))
    acl.report(Severity::kError, "An ACL needs either operations or operation.",
               "List its operations in one of them.");
  Json operations = Json::array();
  for (const Field& field : fields) {
    const std::string operation = field.text().value_or("");
    if (operation == "ClusterAction" && is_deny) {
      field.report(
          Severity::kError, "A KafkaUser cannot deny ClusterAction, and omitting the rule could grant it.",
          "Replace any rule that allows All on the cluster with single operations, and remove this one.");
    } else if (operation == "ClusterAction") {
      field.report(Severity::kWarning,
                   "A KafkaUser cannot be granted ClusterAction, which is meant for brokers.",
                   "Check whether the client needs it.");
    } else if (std::find(operations.begin(), operations.end(), operation) == operations.end()) {
      operations.push_back(operation);
      // It is kept, because Read, Write, Delete and Alter imply Describe on every resource type.
      if (const auto why = resources::explain_unused_operation(resource_type, operation))
        field.report(Severity::kNote, *why, "The ACL is carried over, as Kafka accepts it.");
    }
  }
  return operations;
}

Json translate_acl_resource(const Field& resource) {
  const auto type = resource["type"].required().choice({{"topic", "Topic"},
                                                        {"group", "Group"},
                                                        {"cluster", "Cluster"},
                                                        {"transactionalId", "TransactionalId"}});
  Json result = {{"type", type.value_or("")}};
  const auto pattern = resource["patternType"].choice({{"literal", "Literal"}, {"prefix", "Prefixed"}});
  if (type == "Cluster") {
    // There is only one cluster resource, so Strimzi ignores its name and pattern too.
    resource["name"].take();
    return result;
  }
  result["name"] = resource["name"].required().text().value_or("");
  if (pattern == "Prefixed") result["patternType"] = *pattern;
  return result;
}

void add_acls(const Field& authorization, Json& spec) {
  if (!authorization) return;
  authorization["type"].required().choice({{"simple", ""}});
  for (const Field& acl : authorization["acls"].items()) {
    const bool is_deny = acl["type"].choice({{"allow", "Allow"}, {"deny", "Deny"}}) == "Deny";
    Json result = Json::object();
    if (is_deny) result["type"] = "Deny";
    result["resource"] = translate_acl_resource(acl["resource"]);
    result["operations"] = translate_operations(acl, kube::text_at(result, "/resource/type"), is_deny);
    if (const auto host = acl["host"].text(); host && host != "*") result["host"] = *host;
    if (!result["operations"].empty()) spec["authorization"]["acls"].push_back(std::move(result));
  }
}

}  // namespace

Json translate_quotas(const Field& quotas) {
  Json result;
  for (const char* key : {"producerByteRate", "consumerByteRate", "requestPercentage"}) {
    if (const auto value = quotas[key].integer()) result[key] = *value;
  }
  const Field mutations = quotas["controllerMutationRate"];
  if (const auto rate = mutations.number()) {
    const double whole = std::clamp(std::floor(*rate), 1.0, 2147483647.0);
    result["controllerMutationRate"] = static_cast<std::int64_t>(whole);
    if (whole != *rate) {
      mutations.report(Severity::kWarning, "The rate is rounded, because it must be a positive integer.",
                       "Check controllerMutationRate in the result.");
    }
  }
  return result;
}

Json translate_user(const Migration& migration, Source& user) {
  Json result = new_member(migration, user);
  Json& spec = result["spec"];
  add_credentials(migration, user, kube::namespace_of(result) != user.ns(), spec);
  add_acls(user.spec()["authorization"], spec);
  if (migration.kafka != nullptr && spec.contains("authorization") &&
      kube::value_at(migration.kafka->object(), "/spec/kafka/authorization").is_null()) {
    spec.erase("authorization");
    user.spec()["authorization"].report(
        Severity::kWarning,
        "The cluster has no authorization, so every user has full access. These ACLs are omitted, because a "
        "user "
        "whose ACLs are not enforced does not become Ready.",
        "To enforce them, set spec.kafka.authorization in the input, and import it again.");
  }
  if (Json quotas = translate_quotas(user.spec()["quotas"]); !quotas.is_null())
    spec["quotas"] = std::move(quotas);
  if (migration.kafka != nullptr &&
      kube::value_at(migration.kafka->object(), "/spec/entityOperator/userOperator").is_null()) {
    user.root().report(Severity::kSecurity,
                       "The Kafka resource has no User Operator, so this user may never have had access.",
                       "Remove the user from the result, unless a standalone User Operator manages it.");
  }
  return result;
}

}  // namespace penstock::importer::strimzi
