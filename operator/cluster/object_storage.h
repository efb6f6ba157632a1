// The reconcile steps for spec.objectStorage and spec.restoreFrom.
#pragma once

#include "operator/cluster/cluster_context.h"

namespace penstock::reconcile {

inline constexpr const char* kObjectStorageReady = "ObjectStorageReady";

// Reports whether the brokers can use their store, and holds back a change that would lose tiered records or
// keep a broker from starting.
StepResult reconcile_object_storage(ClusterContext& context);
void add_object_storage_status(const ClusterContext& context, Json& status);

// Runs the restore, and ends the reconcile until it has completed.
StepResult reconcile_restore(ClusterContext& context);
bool is_restoring(const ClusterContext& context);
// Adds a finding that keeps Ready false during a restore, in case the reconcile ended before that step.
void require_restore(ClusterContext& context);
void add_restore_status(const ClusterContext& context, Json& status);

}  // namespace penstock::reconcile
