// What spec.objectStorage and spec.backups.objectStorage add to the brokers' config and pods.
//
// The operator never reads the credentials. The brokers read them from a mounted Secret.
// Threads: pure functions.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "base/config.h"
#include "operator/resources/cluster/kafka_cluster.h"

namespace penstock::resources {

// Under penstock-local, this name refers to one directory that all namespaces share, and needs no PVC.
inline constexpr const char* kDefaultObjectsClaim = "penstock-objects";
inline constexpr const char* kRemoteMetadataConfigPrefix = "rlmm.config.remote.log.metadata.topic.";

std::map<std::string, std::string> object_storage_properties(const KafkaCluster& cluster,
                                                             std::int32_t brokers);

// Adds the volumes to the pod template of a broker pool.
void add_object_storage(const KafkaCluster& cluster, Json& pod_template);

// Returns a text that differs between any two places that hold different objects, such as
// "s3://kafka/prod/main/ at https://minio.example.com". It is empty without spec.objectStorage.
std::string object_location(const KafkaCluster& cluster);
// Returns the same for a pod that was started with these properties.
std::string object_location(const base::Properties& properties, const Json& pod);
// These return the same for spec.backups.objectStorage, and an empty string without it.
std::string backup_location(const KafkaCluster& cluster);
std::string backup_location(const base::Properties& properties, const Json& pod);

}  // namespace penstock::resources
