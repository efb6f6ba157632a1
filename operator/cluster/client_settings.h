// What the steps for spec.defaultQuotas and spec.clientZones share. Both write to the cluster's metadata,
// restart no pod, and never end a reconcile.
//
// Threads: one reactor.
#pragma once

#include <memory>
#include <string_view>

#include "operator/cluster/cluster_context.h"

namespace penstock::reconcile {

// Returns null while the cluster cannot take a change, which other steps report.
std::shared_ptr<TopicAdmin> admin_for_client_settings(const ClusterContext& context);

// Returns the outcome of a step that failed to apply `field`, such as "spec.clientZones".
StepOutcome client_setting_failed(const ClusterContext& context, std::string_view field,
                                  const base::Error& error);

}  // namespace penstock::reconcile
