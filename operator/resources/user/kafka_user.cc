#include "operator/resources/user/kafka_user.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "operator/resources/cluster/allowed_namespaces.h"
#include "operator/resources/schema/validation.h"
#include "operator/resources/values/duration.h"

namespace penstock::resources {
namespace {

using base::Errc;
using base::Result;
using kube::text_at;

constexpr const char* kDefaultOverlap = "24h";

// The schema has only names that Kafka has. Like Kafka's API, this accepts any operation on any resource
// type.
kafka::AclBindings read_acls(const Json& spec, const std::string& principal) {
  kafka::AclBindings acls;
  for (const Json& row : kube::list_at(spec, "/authorization/acls")) {
    kafka::AclBinding acl{
        .resource = *kafka::acl_value<kafka::AclResource>(text_at(row, "/resource/type")),
        .name = text_at(row, "/resource/name", kafka::kAclClusterName),
        .pattern = *kafka::acl_value<kafka::AclPattern>(text_at(row, "/resource/patternType")),
        .principal = principal,
        .host = text_at(row, "/host"),
        .permission = *kafka::acl_value<kafka::AclPermission>(text_at(row, "/type"))};
    for (const std::string name : row["operations"]) {
      acl.operation = *kafka::acl_value<kafka::AclOperation>(name);
      acls.insert(acl);
    }
  }
  return acls;
}

Result<> refuse(const Json& cluster, const std::string& ns, const std::string& what) {
  return base::fail(Errc::kPermissionDenied, "KafkaCluster " + kube::read_meta(cluster).key() +
                                                 " does not allow namespace " + ns + " to use " + what);
}

Result<> check_prefix(const Json& cluster, const std::string& ns, const std::string& what,
                      const std::string& name) {
  if (may_have_topic(cluster, ns, name)) return {};
  return refuse(
      cluster, ns,
      what + name + ", " + allowed_names(cluster, ns) + " (see spec.allowedNamespaces of the KafkaCluster)");
}

}  // namespace

Result<KafkaUser> KafkaUser::parse(const Json& object) {
  if (const auto errors = validate(object); !errors.empty())
    return base::fail(Errc::kInvalidArgument, join(errors));
  Json normal = object;
  normalize(normal);
  const Json& spec = normal["spec"];
  KafkaUser user;
  user.meta = kube::read_meta(object);
  user.cluster = {text_at(spec, "/clusterRef/namespace", user.meta.ns), text_at(spec, "/clusterRef/name")};
  user.identity = asked_identity(object);
  user.password_secret = text_at(spec, "/authentication/passwordSecretRef/name");
  user.password_key = text_at(spec, "/authentication/passwordSecretRef/key");
  user.password_index = kube::int_at(spec, "/authentication/passwordSecretRef/index");
  for (const Json& name : kube::list_at(spec, "/authentication/mechanisms")) {
    const auto scram = kafka::scram_mechanism(text_at(name, ""));
    if (scram) user.fixed_mechanisms.push_back(*scram);
    if (!scram) user.lists_plain = true;
  }
  user.prefers_plain = text_at(spec, "/authentication/mechanisms/0") == "PLAIN";
  user.rotation = kube::annotation_of(object, kRotateAnnotation);
  user.revocation = kube::annotation_of(object, kRevokeAnnotation);
  TRY_ASSIGN(user.overlap_ms,
             parse_duration_ms(text_at(spec, "/authentication/rotationOverlap", kDefaultOverlap)));
  user.acls = read_acls(spec, user.identity.principal());
  TRY_ASSIGN(user.quotas, parse_quotas(kube::object_at(spec, "/quotas")));
  user.secret_name = text_at(spec, "/secret/name", user.meta.name);
  user.secret_labels = kube::text_map(kube::object_at(spec, "/secret/labels"));
  user.secret_annotations = kube::text_map(kube::object_at(spec, "/secret/annotations"));
  return user;
}

bool has_authorization(const Json& cluster) {
  return kube::value_at(cluster, "/spec/authorization").is_object();
}

Result<> check_user_name(const Json& cluster, const std::string& ns, const UserIdentity& user) {
  if (kube::namespace_of(cluster) == ns) return {};
  // Of a certificate its common name counts, or the prefix C would give them all away.
  TRY(check_prefix(cluster, ns, "user ", user.name.starts_with("CN=") ? user.name.substr(3) : user.name));
  if (!has_authorization(cluster))
    return refuse(
        cluster, ns,
        "KafkaUsers, because the cluster has no spec.authorization and every user would have full access");
  if (user.name == "ANONYMOUS")
    return refuse(cluster, ns, "user ANONYMOUS, which is the principal of all unauthenticated clients");
  const Json& supers = kube::list_at(cluster, "/spec/authorization/superUsers");
  if (std::find(supers.begin(), supers.end(), user.principal()) == supers.end()) return {};
  return refuse(cluster, ns, user.principal() + ", which is a super user");
}

Result<> check_acl(const Json& cluster, const std::string& ns, const kafka::AclBinding& acl) {
  if (kube::namespace_of(cluster) == ns) return {};
  // Who may alter the cluster gives itself the rest.
  if (acl.resource == kafka::AclResource::kCluster)
    return refuse(cluster, ns, "an ACL for the Cluster resource");
  const std::string name = acl.name.value_or("");
  if (acl.resource == kafka::AclResource::kTopic && may_read_topic(cluster, ns, name) &&
      !may_have_topic(cluster, ns, name)) {
    const std::string operation(kafka::acl_name(acl.operation));
    if (acl.permission == kafka::AclPermission::kDeny || operation == "READ" || operation == "DESCRIBE" ||
        operation == "DESCRIBE_CONFIGS")
      return {};
    return refuse(cluster, ns,
                  operation + " on topic " + name +
                      ", because readPrefixes allows only Read, Describe and DescribeConfigs");
  }
  return check_prefix(cluster, ns, "an ACL for ", name);
}

}  // namespace penstock::resources
