// That a principal was given to a KafkaUser of another namespace: a ConfigMap beside the KafkaCluster, where
// that namespace cannot take it away as it can a finalizer. KafkaUsers in the operator's own namespace have a
// grant instead of a finalizer.
//
// Threads: values and pure functions.
#pragma once

#include <optional>
#include <string>

#include "operator/kube/object/object.h"
#include "operator/resources/user/user_identity.h"

namespace penstock::resources {

struct UserGrant {
  UserIdentity identity;
  std::string resource_ns;
  std::string resource;
};

Json build_user_grant(const kube::ObjectMeta& cluster, const std::string& name, const UserGrant& grant);
// None for other ConfigMaps.
std::optional<UserGrant> read_user_grant(const Json& config_map);

}  // namespace penstock::resources
