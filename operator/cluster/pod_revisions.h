// Decides which pods run the revision that their StatefulSet should have.
//
// Threads: These run on the operator's reactor, and do not suspend.
#pragma once

#include <string>
#include <vector>

#include "operator/cluster/cluster_context.h"

namespace penstock::reconcile {

// A pod needs no restart if its config has since been set dynamically, or if it was restarted to leave the
// quorum. This adds the revisions of such pods to ClusterContext::pod_revisions.
void learn_former_revisions(ClusterContext& context);

// Returns whether a restart would leave the pod's configuration as it is.
// REQUIRES: learn_former_revisions() has run in this reconcile.
bool has_wanted_revision(const ClusterContext& context, const Json& pod);

std::vector<const Json*> pods_of_pool(const ClusterContext& context, const std::string& pool);

}  // namespace penstock::reconcile
