// Finds the connectors of a KafkaConnect that have no KafkaConnector, and stops those that once had one.
//
// A KafkaConnector that is deleted while no worker runs leaves its connector in the config topic. It is not
// deleted later, because a missing KafkaConnector may only be applied later than its KafkaConnect.
// Threads: It belongs to one reactor.
#pragma once

#include <string>
#include <vector>

#include "operator/controller/deps.h"

namespace penstock::reconcile {

// Returns the first 50 names. ERRORS: those of WorkerClient and of the Kubernetes API.
aio::Task<base::Result<std::vector<std::string>>> check_unmanaged_connectors(Deps& deps, std::string ns,
                                                                             std::string connect);

}  // namespace penstock::reconcile
