#include "cli/transactions/transaction_state.h"

#include <algorithm>
#include <span>

#include <fmt/format.h>

#include "kafka/client/cluster.h"
#include "kafka/error_codes.h"
#include "kafka/messages/describe_producers_request.h"
#include "kafka/messages/describe_transactions_request.h"
#include "kafka/messages/describe_transactions_response.h"
#include "kafka/messages/list_transactions_response.h"

namespace penstock::cli {

using aio::Task;
using base::Errc;
using base::Error;
using base::fail;
using base::Result;
using kafka::AdminClient;
using kafka::ErrorCode;

namespace {

// Partitions or ids in one request, as Kafka's tool asks.
constexpr std::size_t kBatch = 500;

using TransactionState = kafka::DescribeTransactionsResponse::TransactionState;

DescribedTransaction to_described(const TransactionState& state) {
  DescribedTransaction described{state.transactional_id,
                                 state.producer_id,
                                 state.producer_epoch,
                                 state.transaction_state,
                                 state.transaction_timeout_ms,
                                 state.transaction_start_time_ms,
                                 {}};
  for (const auto& topic : state.topics) {
    for (const std::int32_t partition : topic.partitions)
      described.partitions.insert({topic.topic, partition});
  }
  return described;
}

// The ids of one coordinator, at least one.
Task<Result<std::vector<DescribedTransaction>>> describe_batch(AdminClient& admin,
                                                               std::vector<std::string> ids) {
  kafka::DescribeTransactionsRequest request;
  request.transactional_ids = ids;
  const auto response = co_await admin.ask_transaction_coordinator(ids.front(), std::move(request));
  if (!response) co_return fail(response.error());
  std::vector<DescribedTransaction> described;
  for (const TransactionState& state : response->transaction_states) {
    if (state.error_code == 0) {
      described.push_back(to_described(state));
      continue;
    }
    // Another coordinator may have it by now.
    auto alone = co_await describe_transaction(admin, state.transactional_id);
    if (alone) {
      described.push_back(std::move(*alone));
    } else if (alone.error().code() != Errc::kNotFound) {
      co_return fail(alone.error());
    }
  }
  co_return described;
}

// Whom to ask about partitions; kNoNode where there is nobody.
using Places = std::map<kafka::NodeId, std::vector<TopicPartition>>;

Task<Result<Places>> find_places(AdminClient& admin, Scope scope) {
  view::TopicQuery query;
  if (!scope.topic.empty()) query.names = {scope.topic};
  CO_TRY_ASSIGN(const view::Cluster cluster, co_await view::describe_topics(admin, std::move(query)));
  if (const auto refused = cluster.refused.begin(); refused != cluster.refused.end())
    co_return fail(kafka::response_error(refused->second).context("topic " + refused->first));
  Places places;
  for (const view::Topic& topic : cluster.topics) {
    for (const view::Partition& one : topic.partitions) {
      if (scope.partition && one.index != *scope.partition) continue;
      if (scope.broker && std::ranges::count(one.replicas, *scope.broker) == 0) continue;
      places[kafka::NodeId(scope.broker.value_or(one.leader.value_or(-1)))].push_back(
          {topic.name, one.index});
    }
  }
  if (scope.partition && places.empty()) {
    co_return fail(Errc::kNotFound, fmt::format("partition {}-{} does not exist{}", scope.topic,
                                                *scope.partition, scope.broker ? " on this broker" : ""));
  }
  co_return places;
}

kafka::DescribeProducersRequest producers_of(std::span<const TopicPartition> partitions) {
  kafka::DescribeProducersRequest request;
  for (const TopicPartition& where : partitions) {
    if (request.topics.empty() || request.topics.back().name != where.topic) {
      request.topics.emplace_back().name = where.topic;
    }
    request.topics.back().partition_indexes.push_back(where.partition);
  }
  return request;
}

// A leader may be named a moment before it leads, or be one no more: the partition is asked about again, by
// itself. Once that has been in vain, no other is waited for.
Task<> keep_open(AdminClient& admin, kafka::DescribeProducersResponse response, bool& may_wait,
                 OpenTransactions& open) {
  for (auto& topic : response.topics) {
    for (auto& one : topic.partitions) {
      if (one.error_code == kafka::to_wire(ErrorCode::kTopicAuthorizationFailed)) {
        open.unreadable.insert(topic.name);
        continue;
      }
      const TopicPartition where{topic.name, one.partition_index};
      if (one.error_code != 0 && may_wait) {
        auto again = co_await describe_producers(admin, where, std::nullopt);
        may_wait = again.has_value();
        if (again) one = {.active_producers = std::move(*again)};
      }
      if (one.error_code != 0) ++open.unanswered;
      for (const ActiveProducer& producer : one.active_producers) {
        if (producer.current_txn_start_offset >= 0) open.found.push_back({where, producer});
      }
    }
  }
}

}  // namespace

Task<Result<std::vector<ListedTransaction>>> list_transactions(AdminClient& admin,
                                                               kafka::ListTransactionsRequest request) {
  CO_TRY_ASSIGN(const view::Cluster cluster,
                co_await view::describe_topics(admin, {std::vector<std::string>()}));
  std::vector<ListedTransaction> listed;
  for (const view::Broker& broker : cluster.brokers) {
    const auto response = co_await admin.ask_broker(kafka::NodeId(broker.id), request);
    if (!response) co_return fail(response.error());
    if (response->error_code != 0) co_return fail(kafka::response_error(response->error_code));
    for (const auto& one : response->transaction_states) {
      listed.push_back({one.transactional_id, broker.id, one.producer_id, one.transaction_state});
    }
  }
  co_return listed;
}

Task<Result<DescribedTransaction>> describe_transaction(AdminClient& admin, std::string transactional_id) {
  kafka::DescribeTransactionsRequest request;
  request.transactional_ids = {transactional_id};
  const auto response = co_await admin.ask_transaction_coordinator(transactional_id, std::move(request));
  if (!response) co_return fail(response.error());
  if (response->transaction_states.size() != 1) {
    co_return fail(Errc::kCorrupt, "the DescribeTransactions response has no result for transactional ID " +
                                       transactional_id);
  }
  const TransactionState& state = response->transaction_states.front();
  if (state.error_code != 0) co_return fail(kafka::response_error(state.error_code));
  co_return to_described(state);
}

Task<Result<Coordinated>> coordinated(AdminClient& admin, std::set<std::int64_t> producer_ids) {
  Coordinated known;
  if (producer_ids.empty()) co_return known;  // An empty filter would list all.
  kafka::ListTransactionsRequest request;
  request.producer_id_filters.assign(producer_ids.begin(), producer_ids.end());
  const auto listed = co_await list_transactions(admin, std::move(request));
  if (!listed) co_return fail(listed.error());
  std::map<std::int32_t, std::vector<std::string>> by_coordinator;
  for (const ListedTransaction& one : *listed) {
    if (producer_ids.contains(one.producer_id))
      by_coordinator[one.coordinator].push_back(one.transactional_id);
  }
  for (const auto& [coordinator, ids] : by_coordinator) {
    for (std::size_t i = 0; i < ids.size(); i += kBatch) {
      const std::size_t end = std::min(i + kBatch, ids.size());
      std::vector<std::string> batch(ids.begin() + static_cast<std::ptrdiff_t>(i),
                                     ids.begin() + static_cast<std::ptrdiff_t>(end));
      auto described = co_await describe_batch(admin, std::move(batch));
      if (!described) co_return fail(described.error());
      for (DescribedTransaction& one : *described) known[one.producer_id] = std::move(one);
    }
  }
  co_return known;
}

Task<Result<std::vector<ActiveProducer>>> describe_producers(AdminClient& admin, TopicPartition where,
                                                             std::optional<std::int32_t> broker) {
  const kafka::DescribeProducersRequest request = producers_of({&where, 1});
  const auto response = broker ? co_await admin.ask_broker(kafka::NodeId(*broker), request)
                               : co_await admin.ask_leader(where.topic, where.partition, request);
  if (!response) co_return fail(response.error());
  if (response->topics.size() != 1 || response->topics.front().partitions.size() != 1) {
    co_return fail(Errc::kCorrupt,
                   "the DescribeProducers response has no result for partition " + where.to_string());
  }
  const auto& found = response->topics.front().partitions.front();
  if (found.error_code != 0) co_return fail(kafka::response_error(found.error_code));
  co_return found.active_producers;
}

Task<Result<OpenTransactions>> open_transactions(AdminClient& admin, Scope scope) {
  bool may_wait = !scope.broker;
  const auto places = co_await find_places(admin, std::move(scope));
  if (!places) co_return fail(places.error());
  OpenTransactions open;
  for (const auto& [node, partitions] : *places) {
    if (node == kafka::kNoNode) {
      open.unanswered += partitions.size();
      continue;
    }
    for (std::size_t i = 0; i < partitions.size(); i += kBatch) {
      const auto batch = std::span(partitions).subspan(i, std::min(kBatch, partitions.size() - i));
      const auto response = co_await admin.ask_broker(node, producers_of(batch));
      if (!response) co_return fail(response.error());
      co_await keep_open(admin, *response, may_wait, open);
    }
  }
  std::ranges::sort(open.found, {}, [](const OpenTransaction& one) {
    return std::pair(one.where, one.producer.current_txn_start_offset);
  });
  co_return open;
}

bool is_coordinated(const Coordinated& known, const OpenTransaction& transaction) {
  const auto found = known.find(transaction.producer.producer_id);
  return found != known.end() && found->second.partitions.contains(transaction.where);
}

}  // namespace penstock::cli
