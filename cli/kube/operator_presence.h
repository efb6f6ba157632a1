// Finds out whether an operator is running. Without one, the status of every resource may be outdated.
//
// Threads: the client's reactor.
#pragma once

#include <cstdint>
#include <optional>

#include "base/aio/task.h"
#include "base/error.h"
#include "operator/kube/client.h"

namespace penstock::cli {

inline constexpr const char* kOperatorCheck = "whether the operator is running";

// Looks for a ready pod of the operator, and for a holder of its default Lease, which also covers an operator
// outside Kubernetes. ERRORS: those of the client, if neither is found and the pods cannot be listed.
// If it finds that the Lease has a holder but has expired, it sets `*expired_lease_age_ms` to the time since
// the last renewal. That proves nothing, because it compares the operator's clock with this machine's.
aio::Task<base::Result<bool>> is_operator_running(
    kube::KubeClient& client, std::optional<std::int64_t>* expired_lease_age_ms = nullptr);

}  // namespace penstock::cli
