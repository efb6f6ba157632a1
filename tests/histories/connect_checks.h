// Checks the KafkaConnects and KafkaConnectors of a settled cluster against the workers of the model.
#pragma once

#include "tests/histories/repository.h"

namespace penstock::histories {

void check_ready_connect_resource(World& world, const Json& resource);
// Returns no step if nothing explains why the resource is not Ready.
Words connect_remedy(World& world, const Json& resource);
// Requires that no connector runs without a KafkaConnector.
void check_leftover_connectors(World& world);

}  // namespace penstock::histories
