// Decides whether a transaction that no coordinator lists is known to hang. Coordinators silently omit the
// transactional IDs that the caller may not describe, and a coordinator that is down lists nothing.
//
// Threads: the client's reactor.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "base/aio/task.h"
#include "kafka/client/admin_client.h"

namespace penstock::cli {

// This maps each partition of __transaction_state to its leader epoch.
using CoordinatorEpochs = std::map<std::int32_t, std::int32_t>;
// It fails unless every partition has a leader.
aio::Task<base::Result<CoordinatorEpochs>> read_coordinator_epochs(kafka::AdminClient& admin);

// Returns why ListTransactions may omit a transaction for this client, or nullopt if it lists them all.
// `before` was read before the listing, which misses a coordinator that moves between two of its requests.
aio::Task<std::optional<std::string>> why_transactions_may_be_hidden(
    kafka::AdminClient& admin, std::optional<CoordinatorEpochs> before = {});

}  // namespace penstock::cli
