// Proof that a broker's volume can never be mounted again. Silence is none: a node that does not answer may
// be back, and a volume that is no machine's own is mounted elsewhere.
//
// Threads: one reactor.
#pragma once

#include <string>

#include "operator/controller/deps.h"

namespace penstock::reconcile {

// What has become of the claim's volume, for people: "its volume pvc-1 is on node n2, which is gone". Empty
// when it may be mounted yet. Looked up at the API server, not in the store. ERRORS: kPermissionDenied where
// the operator may not look at volumes and nodes.
aio::Task<base::Result<std::string>> why_lost(Deps& deps, Json claim);

}  // namespace penstock::reconcile
