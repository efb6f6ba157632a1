// Models what broker/mirror does with the mirrors that the operator has stored.
#pragma once

#include "tests/histories/model_kafka.h"

namespace penstock::histories {

// Copies and promotes all that can be, and publishes the mirrors' states.
void run_mirrors(World& world, ModelKafka& model);

}  // namespace penstock::histories
