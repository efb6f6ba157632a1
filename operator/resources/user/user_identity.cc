#include "operator/resources/user/user_identity.h"

#include "operator/kube/object/object.h"

namespace penstock::resources {

UserIdentity asked_identity(const Json& user) {
  return {kube::text_at(user, "/spec/userName", kube::name_of(user)),
          kube::text_at(user, "/spec/authentication/type", "ScramSha512")};
}

bool has_principal(const Json& user) { return !kube::text_at(user, "/status/principal").empty(); }

UserIdentity identity_of(const Json& user) {
  if (!has_principal(user)) return asked_identity(user);
  return {kube::text_at(user, "/status/userName"), kube::text_at(user, "/status/authentication")};
}

}  // namespace penstock::resources
