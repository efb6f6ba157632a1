// The reconciler of KafkaConnects. It applies the workers' objects, and the StatefulSet controller rolls
// them.
//
// Threads: It belongs to one reactor. Two reconciles of one KafkaConnect never overlap.
#pragma once

#include <cstdint>
#include <string>

#include "operator/controller/deps.h"
#include "operator/controller/step.h"

namespace penstock::reconcile {

aio::Task<base::Result<PassOutcome>> reconcile_connect(Deps& deps, std::string ns, std::string name,
                                                       std::int64_t wall_ms);

}  // namespace penstock::reconcile
