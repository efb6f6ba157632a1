// Converts a KafkaMirror to the spec that the brokers store.
//
// Threads: It has pure functions.
#pragma once

#include "kafka/mirror/spec.h"
#include "operator/kube/object/object.h"

namespace penstock::resources {

// The spec's source fields stay empty. ERRORS: kInvalidArgument.
base::Result<mirror::Spec> mirror_spec_of(kube::Json resource);

// Returns the managedBy of a KafkaMirror's spec.
std::string mirror_manager(const std::string& ns, const std::string& name);

}  // namespace penstock::resources
