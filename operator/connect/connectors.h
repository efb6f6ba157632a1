// The reconciler of KafkaConnectors. It reads before it writes, because every write restarts a connector, and
// because a request that has timed out may still take effect.
//
// Threads: It belongs to one reactor. Two reconciles of one KafkaConnector never overlap.
#pragma once

#include <cstdint>
#include <string>

#include "operator/controller/deps.h"
#include "operator/controller/step.h"

namespace penstock::reconcile {

inline constexpr const char* kConnectorFinalizer = "penstock.dev/delete-connector";

aio::Task<base::Result<PassOutcome>> reconcile_connector(Deps& deps, std::string ns, std::string name,
                                                         std::int64_t wall_ms);

}  // namespace penstock::reconcile
