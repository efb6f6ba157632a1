// Reports the deprecated fields that a KafkaCluster uses. Every later release still honors them.
//
// Threads: a pure function.
#pragma once

#include <string>

#include "operator/kube/object/object.h"

namespace penstock::resources {

using kube::Json;

// Those that a KafkaCluster uses, each with what takes its place, for people; empty for none.
std::string describe_deprecated(const Json& cluster);

}  // namespace penstock::resources
