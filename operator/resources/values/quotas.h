// Quotas as a KafkaUser, a namespace's limits and a KafkaCluster's defaults declare them.
//
// Threads: pure functions.
#pragma once

#include <utility>

#include "base/error.h"
#include "kafka/client/access.h"
#include "operator/kube/object/object.h"

namespace penstock::resources {

// These are the fields, with their names in Kafka.
inline constexpr std::pair<const char*, const char*> kQuotaFields[] = {
    {"producerByteRate", "producer_byte_rate"},
    {"consumerByteRate", "consumer_byte_rate"},
    {"requestPercentage", "request_percentage"},
    {"controllerMutationRate", "controller_mutation_rate"}};

// Returns the rates by their names in Kafka. ERRORS: kInvalidArgument if a value is not a quantity.
base::Result<kafka::QuotaRates> parse_quotas(const kube::Json& fields);

}  // namespace penstock::resources
