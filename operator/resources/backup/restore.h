// The rules for a cluster that is created with spec.restoreFrom.
//
// Threads: pure functions. A `resource` is a KafkaCluster as the API server stores it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "operator/resources/cluster/kafka_cluster.h"

namespace penstock::resources {

// This broker config keeps clients out from the first start until a restore has completed.
inline constexpr const char* kRestoreRequiredConfig = "penstock.restore.required";

// The operator and the CLI add this to the result of every restore.
inline constexpr const char* kLocalStateAdvice =
    "Before you start a Kafka Streams application, delete its local state (state.dir) on every instance. "
    "That "
    "state is newer than the backup, and would produce wrong results";

// Returns whether the cluster needs a restore that has not completed.
bool is_awaiting_restore(const Json& resource);

// Returns whether the cluster has yet to finish restoring the backup `name` that is stored under `prefix`.
// The buckets are not compared, because one bucket can have several endpoints.
bool needs_backup(const Json& resource, std::string_view prefix, std::string_view name);

// Removes kRestoreRequiredConfig from the configs for which a broker restarts if the restore has completed,
// because it has no effect then.
void ignore_completed_restore(const Json& resource, std::vector<std::string>& outdated_configs);

// Returns what to change if the prefix of the source overlaps the cluster's own, or else an empty string.
std::string find_prefix_overlap(const KafkaCluster& cluster);

}  // namespace penstock::resources
