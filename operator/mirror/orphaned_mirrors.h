// Pauses the mirrors whose KafkaMirrors were deleted while their KafkaCluster was absent. Their definitions
// come back with the cluster's volumes, and would keep copying. They are not deleted, because a missing
// KafkaMirror may only be applied later than its cluster.
//
// Threads: one reactor.
#pragma once

#include <string>

#include "operator/controller/deps.h"

namespace penstock::reconcile {

// `defaults` are the cluster's dynamic defaults. The mirrors' topics keep their records.
aio::Task<base::Result<>> pause_orphaned_mirrors(Deps& deps, TopicAdmin& admin, std::string ns,
                                                 Configs defaults);

}  // namespace penstock::reconcile
