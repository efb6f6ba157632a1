// The actions of `kafka-transactions`, over the admin client; their output is that of Kafka 4.4's tool.
//
// Threads: the client's reactor.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/aio/task.h"
#include "base/error.h"
#include "cli/transactions/transaction_request.h"
#include "kafka/client/admin_client.h"

namespace penstock::cli {

// Writes to stdout. ERRORS: what the cluster said, behind what failed in the words of Kafka's tool.
aio::Task<base::Result<>> execute(kafka::AdminClient& admin, TransactionRequest request, std::int64_t now_ms);

// Cells as wide as their column, a tab behind each. The first row has the titles.
std::string tabbed(const std::vector<std::vector<std::string>>& rows);

}  // namespace penstock::cli
