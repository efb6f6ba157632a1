// A KafkaUser as the operator reads it, and what a cluster lets a namespace have. The schema in
// crds/kafkauser.yaml is the source of every field.
//
// Threads: values and pure functions.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "kafka/client/access.h"
#include "operator/resources/topic/kafka_topic.h"
#include "operator/resources/user/user_identity.h"
#include "operator/resources/values/quotas.h"

namespace penstock::resources {

// Without this label, the author of a KafkaUser could copy a value of any Secret into the user's own.
inline constexpr const char* kPasswordSourceLabel = "penstock.dev/password-source";

struct KafkaUser {
  kube::ObjectMeta meta;
  ClusterRef cluster;
  UserIdentity identity;
  std::string password_secret;  // Empty: the operator makes the password.
  std::string password_key;
  std::optional<std::int32_t> password_index;  // If it is set, the key holds a comma-separated list.
  // The password always works with these. If there are none, rotations alternate between the mechanisms.
  std::vector<kafka::ScramMechanism> fixed_mechanisms;
  bool lists_plain = false;
  bool prefers_plain = false;
  std::string rotation;    // What kRotateAnnotation says.
  std::string revocation;  // This is the value of kRevokeAnnotation.
  std::int64_t overlap_ms = 0;
  kafka::AclBindings acls;
  kafka::QuotaRates quotas;
  std::string secret_name;
  std::map<std::string, std::string> secret_labels;
  std::map<std::string, std::string> secret_annotations;

  // ERRORS: kInvalidArgument naming the fields that are wrong.
  static base::Result<KafkaUser> parse(const Json& object);
};

inline constexpr const char* kUserFinalizer = "penstock.dev/user";
// Each new value asks for a new password or certificate.
inline constexpr const char* kRotateAnnotation = "penstock.dev/rotate";
// Each new value replaces the credentials without an overlap, and closes the user's connections.
inline constexpr const char* kRevokeAnnotation = "penstock.dev/revoke";
inline constexpr const char* kUserIsFixed =
    "spec.clusterRef, userName and authentication.type cannot be changed after the user is created in Kafka; "
    "create a new KafkaUser instead";

// These read the KafkaCluster as it stands, however wrong the rest of it may be.
bool has_authorization(const Json& cluster);
// ERRORS of both: kPermissionDenied, which says what the namespace may have.
base::Result<> check_user_name(const Json& cluster, const std::string& ns, const UserIdentity& user);
base::Result<> check_acl(const Json& cluster, const std::string& ns, const kafka::AclBinding& acl);

}  // namespace penstock::resources
