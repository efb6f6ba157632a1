// Applies the scheduler's rules for taints, node selectors and required node affinity. It ignores resources.
//
// Threads: These are pure functions.
#pragma once

#include <set>
#include <string>

#include "operator/kube/object/object.h"

namespace penstock::reconcile {

bool tolerates_node(const kube::Json& pod, const kube::Json& node);

// Returns the node labels that selects_node() reads.
std::set<std::string> selected_labels(const kube::Json& pod);
bool selects_node(const kube::Json& pod, const kube::Json& node);

}  // namespace penstock::reconcile
