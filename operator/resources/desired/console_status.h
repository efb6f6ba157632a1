// Passes status.balancing and the BackupSummary to the console's pod, which has no Kubernetes credentials, as
// a mounted ConfigMap. The kubelet refreshes the file periodically, so the console can be a minute or two
// behind the status.
//
// Threads: pure functions. Errors: none.
#pragma once

#include "operator/resources/cluster/kafka_cluster.h"

namespace penstock::resources {

// This is a variable rather than an option, because the console of an earlier release must still start.
inline constexpr const char* kBalancingFileVariable = "PENSTOCK_BALANCING_STATUS_FILE";
// The BackupSummary is in the same directory as that file.
inline constexpr const char* kConsoleBackupsKey = "backups.json";

// Returns the console's StatefulSet with the ConfigMap mounted as an optional volume.
Json with_console_status(const KafkaCluster& cluster, Json console_set);
bool mounts_console_status(const Json& console_set);

// The console's Service owns the ConfigMap, as it owns the console's other objects.
Json build_console_status(const KafkaCluster& cluster, const Json& console_set, const Json& status_balancing,
                          const Json& backup_summary);

}  // namespace penstock::resources
