// Finds the KafkaCluster that still needs a backup. A running restore also holds its backup in the bucket,
// but a restore whose brokers have not started yet is known only from its resource.
//
// Threads: one reactor.
#pragma once

#include <string>

#include "operator/backup/backup_context.h"

namespace penstock::reconcile {

// Returns "NAMESPACE/NAME" of a KafkaCluster that has yet to finish restoring the context's backup `name`, or
// an empty string. If there is one, it requeues the context, which that cluster's changes do not trigger.
std::string find_restoring_cluster(BackupContext& context, const std::string& name);

}  // namespace penstock::reconcile
