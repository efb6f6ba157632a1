// Removes the mirrors whose KafkaMirrors were deleted while their KafkaCluster was absent. Their definitions
// come back with the cluster's volumes, and would keep copying with the source's credentials.
//
// Threads: one reactor.
#pragma once

#include <string>

#include "operator/controller/deps.h"

namespace penstock::reconcile {

// `defaults` are the cluster's dynamic defaults. The mirrors' topics keep their records.
aio::Task<base::Result<>> remove_orphaned_mirrors(Deps& deps, TopicAdmin& admin, std::string ns,
                                                  Configs defaults);

}  // namespace penstock::reconcile
