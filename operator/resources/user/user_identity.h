// Who a KafkaUser is to Kafka. Read from the object as it stands, however wrong the rest of it may be.
//
// Threads: values.
#pragma once

#include <string>

#include "operator/resources/schema/schema.h"

namespace penstock::resources {

struct UserIdentity {
  std::string name;
  std::string authentication;  // As spec.authentication.type has it.

  bool has_password() const { return authentication == "ScramSha512"; }
  bool has_certificate() const { return authentication == "MutualTLS"; }
  // What quotas call it.
  std::string known_as() const { return has_certificate() ? "CN=" + name : name; }
  std::string principal() const { return "User:" + known_as(); }
  friend bool operator==(const UserIdentity&, const UserIdentity&) = default;
};

UserIdentity asked_identity(const Json& user);
// Whether its status says that the principal is this resource's. Kafka has nothing of it before.
bool has_principal(const Json& user);
// As recorded in its status, else as asked.
UserIdentity identity_of(const Json& user);

}  // namespace penstock::resources
