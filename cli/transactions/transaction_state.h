// What the cluster says of transactions and of the producers in partitions, for `kafka-transactions`.
//
// Threads: the client's reactor. ERRORS of all: those of the client; what a broker refused, in Kafka's words.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/aio/task.h"
#include "base/error.h"
#include "cli/groups/reset_plan.h"
#include "kafka/client/admin_client.h"
#include "kafka/messages/describe_producers_response.h"
#include "kafka/messages/list_transactions_request.h"

namespace penstock::cli {

struct ListedTransaction {
  std::string transactional_id;
  std::int32_t coordinator = -1;
  std::int64_t producer_id = -1;
  std::string state;
};
// By coordinator.
aio::Task<base::Result<std::vector<ListedTransaction>>> list_transactions(
    kafka::AdminClient& admin, kafka::ListTransactionsRequest request);

struct DescribedTransaction {
  std::string transactional_id;
  std::int64_t producer_id = -1;
  std::int16_t producer_epoch = -1;
  std::string state;
  std::int32_t timeout_ms = 0;
  std::int64_t started_ms = -1;  // Negative when none is open.
  // Where markers are still to be written.
  std::set<TopicPartition> partitions;
};
// ERRORS: kNotFound when no coordinator knows the transactional id.
aio::Task<base::Result<DescribedTransaction>> describe_transaction(kafka::AdminClient& admin,
                                                                   std::string transactional_id);

// By producer id; those that no coordinator knows are left out.
using Coordinated = std::map<std::int64_t, DescribedTransaction>;
aio::Task<base::Result<Coordinated>> coordinated(kafka::AdminClient& admin,
                                                 std::set<std::int64_t> producer_ids);

using ActiveProducer = kafka::DescribeProducersResponse::ProducerState;
// Of one partition, as its leader has them, or `broker`.
aio::Task<base::Result<std::vector<ActiveProducer>>> describe_producers(kafka::AdminClient& admin,
                                                                        TopicPartition where,
                                                                        std::optional<std::int32_t> broker);

struct OpenTransaction {
  TopicPartition where;
  ActiveProducer producer;
};
// Which partitions to look at: all that there are, of one topic, of one broker's replicas, or one.
struct Scope {
  std::string topic{};
  std::optional<std::int32_t> partition{};
  std::optional<std::int32_t> broker{};  // It is asked instead of the leaders.
};
struct OpenTransactions {
  std::vector<OpenTransaction> found;  // By partition, then by offset.
  std::size_t unanswered = 0;          // Partitions that nobody could be asked about.
  std::set<std::string> unreadable{};  // The user lacks the Read permission that checking these topics needs.
};
aio::Task<base::Result<OpenTransactions>> open_transactions(kafka::AdminClient& admin, Scope scope);

// Whether the transaction that starts at this offset ends without help: its coordinator knows of it.
bool is_coordinated(const Coordinated& known, const OpenTransaction& transaction);

}  // namespace penstock::cli
