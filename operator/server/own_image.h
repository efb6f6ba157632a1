// Reads the image that the operator runs from its own pod. The downward API does not expose it, and a copy in
// an environment variable would not follow kustomize's `images:` or `kubectl set image`.
//
// Threads: the client's reactor.
#pragma once

#include <string>

#include "base/aio/task.h"
#include "base/error.h"
#include "operator/kube/client.h"

namespace penstock::server {

// ERRORS: those of the client; kNotFound if no container of the pod can be identified as the operator.
aio::Task<base::Result<std::string>> read_own_image(kube::KubeClient& client, std::string ns,
                                                    std::string pod_name);

}  // namespace penstock::server
