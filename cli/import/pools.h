// Maps the node groups of an old cluster to a KafkaCluster's default brokers and pools.
//
// Errors: they are findings at the Fields.
// Threads: one.
#pragma once

#include <cstdint>

#include "cli/import/target.h"

namespace penstock::importer {

// Returns `replicas`, or 1 after an error if a pool cannot have that many.
std::int64_t checked_replicas(const Field& field, std::int64_t replicas);
Json translate_resources(const Field& resources);
// Adds the labels and annotations in `metadata` to a pool's storage.
void translate_claim_metadata(const Field& metadata, Json& storage);

// Sets replicas, voters and pools, and tells each group its pool. REQUIRES: a group has brokers, and each has
// its storage.
void assign_pools(Target& target, Json& spec);
// Sets the storage, resources and podTemplate of the default brokers and of each pool. This is a second step,
// because the selectors in a pod template refer to the pools.
void describe_pools(const Target& target, Json& spec);

}  // namespace penstock::importer
