// Converts a KafkaMirror to the spec that the brokers store.
//
// Threads: It has pure functions.
#pragma once

#include "kafka/mirror/spec.h"
#include "operator/kube/object/object.h"

namespace penstock::resources {

// The spec's source fields stay empty. ERRORS: kInvalidArgument.
base::Result<mirror::Spec> mirror_spec_of(kube::Json resource);

}  // namespace penstock::resources
