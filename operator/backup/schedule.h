// Creates the KafkaBackups of spec.backups, and reports a cluster's backups in its status.
//
// A backup is named after the time at which it was due, so a repeated reconcile creates no second one. Missed
// runs are merged into one, and no run starts while the previous one is unfinished. Threads: one reactor.
#pragma once

#include <cstdint>

#include "base/clock.h"
#include "operator/controller/deps.h"

namespace penstock::reconcile {

inline constexpr const char* kBackupsHealthy = "BackupsHealthy";

// Updates `backups` and the condition BackupsHealthy in `status`, which is the new status of `resource`.
// Returns the time until the next run, or zero if there is none to wait for. REQUIRES: the spec is valid.
aio::Task<base::Duration> reconcile_backup_schedule(Deps& deps, const resources::KafkaCluster& cluster,
                                                    const Json& resource, Json& status, std::int64_t wall_ms);

// Sets BackupsHealthy, if the cluster has it, to Unknown because the spec cannot be read.
void report_unknown_backup_schedule(const Json& resource, Json& status, std::int64_t wall_ms);

}  // namespace penstock::reconcile
