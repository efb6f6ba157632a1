// Decides whether a KafkaCluster has never started. Such a cluster has no image to keep: it takes the
// operator's image, as it would if it were created now.
//
// Threads: the operator's reactor.
#pragma once

#include "operator/controller/deps.h"

namespace penstock::reconcile {

// Returns false only if the pod's status proves that its broker container has never run.
bool may_have_run(const Json* pod);

// Returns true only if every record agrees: the first-start ConfigMap exists and lists no formatted node, no
// PVC is marked as formatted, the status has never listed the voters, and no pod has run its broker
// container. A missing or unreadable ConfigMap proves nothing. `object` is the KafkaCluster as stored.
bool has_never_started(const Deps& deps, const resources::KafkaCluster& cluster, const Json& object);

}  // namespace penstock::reconcile
