// Where the replicas of new partitions go: striped over racks, then over the brokers of a rack, from a random
// start, so that leaders and followers spread evenly.
//
// Threads: pure function.
// Source: Apache Kafka's StripedReplicaPlacer.
#pragma once

#include <cstdint>
#include <vector>

#include "base/error.h"
#include "base/random.h"
#include "broker/metadata/image.h"

namespace penstock::metadata {

// Whether the broker has a directory that takes new replicas (KIP-1066).
bool has_usable_directory(const BrokerRegistration& broker);

// One list of node ids per partition; the first is active. Fenced brokers get followers only, those that take
// no new replicas (KIP-1066) nothing. Those that are about to stop get followers where there are too few
// others: where brokers restart one by one they are back soon. Kafka refuses until they are fenced. ERRORS:
// kInvalidArgument in Kafka's words: too few brokers, or none that is active.
base::Result<std::vector<std::vector<std::int32_t>>> place_replicas(const MetadataImage& image,
                                                                    std::int32_t partitions,
                                                                    std::int16_t replicas,
                                                                    base::Random& random);

}  // namespace penstock::metadata
