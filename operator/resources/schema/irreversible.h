// Finds the changes of a resource that cannot be carried out, but that a revert can bring about. Admission
// accepts them with a warning, because a rejected object would block its whole repository.
//
// manifests/operator/revert_warnings.yaml has the same rules for Kubernetes.
//
// Threads: It has only pure functions.
#pragma once

#include <vector>

#include "operator/resources/schema/schema.h"

namespace penstock::resources {

// `old` is the stored object with its status, or null.
std::vector<FieldError> find_irreversible_changes(const Json& object, const Json& old);

}  // namespace penstock::resources
