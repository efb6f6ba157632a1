// Decides whether a transaction that no coordinator lists is known to hang. Coordinators silently omit the
// transactional IDs that the caller may not describe, and a coordinator that is down lists nothing.
//
// Threads: the client's reactor.
#pragma once

#include <optional>
#include <string>

#include "base/aio/task.h"
#include "kafka/client/admin_client.h"

namespace penstock::cli {

// Returns why ListTransactions may omit a transaction for this client, or nullopt if it lists them all.
aio::Task<std::optional<std::string>> why_transactions_may_be_hidden(kafka::AdminClient& admin);

}  // namespace penstock::cli
