// What the builders of desired objects share.
#pragma once

#include <string>
#include <string_view>

#include "operator/resources/desired/desired.h"

namespace penstock::resources {

// Arguments of the broker's container that say what its node is in the metadata quorum.
inline constexpr const char* kControllersOption = "--controllers";
inline constexpr const char* kNoJoining = "controller.quorum.auto.join.enable=false";
inline constexpr std::string_view kBootstrap = "controller.quorum.bootstrap.servers=";

Json labels_of(const KafkaCluster& cluster, const std::string& component);
// With the image's tag as app.kubernetes.io/version. Not for claim templates, which can never change.
Json labels_with_version(const KafkaCluster& cluster, const std::string& component);
// An object with our labels, owned by the cluster.
Json object_of(const KafkaCluster& cluster, const char* api_version, const char* kind,
               const std::string& name, const std::string& component);
// Of all brokers.
Json service_of(const KafkaCluster& cluster, const std::string& name, Json ports);
Json service_port(const std::string& name, int number);
// With the annotation that holds the hash of the rest.
Json sealed(Json object);

}  // namespace penstock::resources
