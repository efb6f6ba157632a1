// Loads a cluster as Java's producer does, with the sender of cli/producer.
//
// Threads: blocks the calling thread, on which the report runs too.
#pragma once

#include "cli/perf/producer.h"

namespace penstock::perf {

// As produce(). REQUIRES: producer::property_for_librdkafka() finds nothing.
base::Result<ProduceResult> produce_in_batches(const ProduceLoad& load, const ProduceReport& report);

}  // namespace penstock::perf
