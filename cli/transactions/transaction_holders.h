// Who holds back those who read committed records: they are given nothing from the first offset on at which a
// partition has an open transaction.
//
// Threads: the client's reactor; holders_text() is a pure function.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/aio/task.h"
#include "base/error.h"
#include "cli/transactions/transaction_state.h"

namespace penstock::cli {

// The first open transaction of a partition.
struct Holder {
  TopicPartition where;
  std::int64_t start_offset = 0;
  std::int64_t waiting = 0;   // Records from there to the end, of this and all other producers.
  std::int64_t since_ms = 0;  // When it began; of one that hangs, when it last wrote here.
  std::int64_t producer_id = -1;
  // As its coordinator has it. Without that it hangs, unless `why_unknown` says why it may only be hidden.
  std::optional<DescribedTransaction> transaction;
  std::optional<std::string> why_unknown{};
};

struct Holders {
  std::vector<Holder> found;
  std::size_t unanswered = 0;          // Partitions that nobody could be asked about.
  std::size_t younger = 0;             // Partitions where one is open, but not for so long.
  std::set<std::string> unreadable{};  // See OpenTransactions.
};

// Those that are open for longer than so; whatever hangs is among them at any age. If the caller knows that
// it may not describe the cluster, no request is sent that the brokers would log as denied.
aio::Task<base::Result<Holders>> find_holders(kafka::AdminClient& admin, std::int64_t longer_than_ms,
                                              std::int64_t now_ms, bool may_describe_cluster = true);

// A table, the oldest first, and for each kind what can be done; `connection` is put behind the commands.
std::string holders_text(Holders holders, std::int64_t now_ms, const std::string& connection = {});

}  // namespace penstock::cli
