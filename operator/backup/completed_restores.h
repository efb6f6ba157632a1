// Records in Kafka which KafkaRestores have completed. The record stays with the data: it outlives the
// KafkaRestore and the KafkaCluster, a restored cluster has it, and an empty cluster does not.
//
// Threads: one reactor. Bounds: The cluster keeps the last 500 entries.
#pragma once

#include <optional>
#include <string>

#include "operator/backup/backup_context.h"

namespace penstock::reconcile {

// Returns when a KafkaRestore with this name and selection completed, or nothing if none has.
aio::Task<base::Result<std::optional<std::string>>> find_completed_restore(BackupContext& context,
                                                                           const Json& restore);

aio::Task<base::Result<>> record_completed_restore(BackupContext& context, const Json& restore,
                                                   std::string time);

}  // namespace penstock::reconcile
