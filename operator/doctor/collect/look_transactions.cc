// Open transactions, where readers of committed records are short of the end, and whose they are.
#include <algorithm>

#include "kafka/messages/describe_producers_request.h"
#include "kafka/messages/describe_producers_response.h"
#include "kafka/messages/describe_transactions_request.h"
#include "kafka/messages/describe_transactions_response.h"
#include "kafka/messages/list_transactions_request.h"
#include "kafka/messages/list_transactions_response.h"
#include "operator/doctor/collect/look.h"

namespace penstock::examination {
namespace {

constexpr const char* kTransactions = "some open transactions";

}  // namespace

aio::Task<> Look::read_producers(std::int32_t id) {
  kafka::DescribeProducersRequest request;
  for (const auto& [name, topic] : facts_.topics) {
    for (std::int32_t i = 0; i < std::ssize(topic.partitions); ++i) {
      const diagnosis::PartitionFacts& one = topic.partitions[i];
      if (one.leader != id || one.stable < 0 || one.stable >= one.end) continue;
      if (request.topics.empty() || request.topics.back().name != name)
        request.topics.emplace_back().name = name;
      request.topics.back().partition_indexes.push_back(i);
    }
  }
  if (request.topics.empty()) co_return;
  const auto answer = co_await ask(nodes_[id].link, std::move(request), kTransactions);
  if (!answer) co_return;
  for (const auto& topic : answer->topics) {
    for (const auto& one : topic.partitions) {
      if (is_refused(kTransactions, one.error_code)) continue;
      for (const auto& producer : one.active_producers) {
        if (producer.current_txn_start_offset < 0) continue;
        diagnosis::TransactionFacts& first = facts_.transactions[{topic.name, one.partition_index}];
        if (first.start_offset < 0 || producer.current_txn_start_offset < first.start_offset)
          first = {producer.producer_id, producer.current_txn_start_offset, producer.last_timestamp};
      }
    }
  }
}

aio::Task<> Look::read_transactions(std::int32_t id) {
  kafka::ListTransactionsRequest list;
  for (const auto& [name, open] : facts_.transactions) list.producer_id_filters.push_back(open.producer_id);
  const auto listed = co_await ask(nodes_[id].link, std::move(list), kTransactions);
  has_all_coordinators_ &= listed.has_value();
  if (!listed || listed->transaction_states.empty()) co_return;
  kafka::DescribeTransactionsRequest request;
  for (const auto& one : listed->transaction_states)
    request.transactional_ids.push_back(one.transactional_id);
  const auto answer = co_await ask(nodes_[id].link, std::move(request), kTransactions);
  has_all_coordinators_ &= answer.has_value();
  if (!answer) co_return;
  for (const auto& state : answer->transaction_states) {
    has_all_coordinators_ &= !is_refused(kTransactions, state.error_code);
    for (const auto& topic : state.topics) {
      for (const std::int32_t index : topic.partitions) {
        const auto open = facts_.transactions.find({topic.topic, index});
        if (open == facts_.transactions.end() || open->second.producer_id != state.producer_id) continue;
        open->second.id = state.transactional_id;
        open->second.started_ms = state.transaction_start_time_ms;
        open->second.timeout_ms = state.transaction_timeout_ms;
      }
    }
  }
}

}  // namespace penstock::examination
