#include "operator/resources/desired/user_grant.h"

#include <nlohmann/json.hpp>

#include "operator/resources/desired/build_json.h"

namespace penstock::resources {
namespace {

constexpr const char* kGrantComponent = "user-grant";

}  // namespace

Json build_user_grant(const kube::ObjectMeta& cluster, const std::string& name, const UserGrant& grant) {
  KafkaCluster owner;
  owner.meta = cluster;
  Json object = object_of(owner, "v1", "ConfigMap", name, kGrantComponent);
  object["data"] = {{"userName", grant.identity.name},
                    {"authentication", grant.identity.authentication},
                    {"namespace", grant.resource_ns},
                    {"resource", grant.resource}};
  return object;
}

std::optional<UserGrant> read_user_grant(const Json& config_map) {
  if (kube::label_of(config_map, kComponentLabel) != kGrantComponent) return std::nullopt;
  const auto text = [&](const std::string& key) { return kube::text_at(config_map, "/data/" + key); };
  return UserGrant{{text("userName"), text("authentication")}, text("namespace"), text("resource")};
}

}  // namespace penstock::resources
