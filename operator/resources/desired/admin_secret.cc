#include "operator/resources/desired/admin_secret.h"

#include <nlohmann/json.hpp>

#include "base/base64.h"
#include "operator/resources/desired/build_json.h"

namespace penstock::resources {

std::string admin_secret_name(const KafkaCluster& cluster) { return cluster.meta.name + "-admin"; }

Json build_admin_secret(const KafkaCluster& cluster, const std::string& token) {
  Json object = object_of(cluster, "v1", "Secret", admin_secret_name(cluster), "admin");
  object["type"] = "Opaque";
  object["data"][kAdminTokenKey] = base::encode_base64(token);
  return object;
}

base::Result<std::string> read_admin_token(const Json& secret) {
  std::string token = kube::secret_entry(secret, kAdminTokenKey);
  if (token.empty()) {
    return base::fail(base::Errc::kCorrupt, "Secret " + kube::read_meta(secret).key() + " has no key " +
                                                kAdminTokenKey +
                                                ". Delete the Secret, and the operator generates a new one.");
  }
  return token;
}

}  // namespace penstock::resources
