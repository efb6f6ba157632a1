#include "broker/peers/offset_queries.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "base/aio/concurrently.h"
#include "broker/replication/time_of_offset.h"
#include "broker/replication/visit.h"
#include "kafka/messages/list_offsets_request.h"
#include "kafka/messages/list_offsets_response.h"
#include "kafka/offset_question.h"

namespace penstock::peers {

namespace {

using Queries = std::span<OffsetQuery* const>;

aio::Task<> query_replicas(aio::Reactor& here, Queries queries, QueryOptions options) {
  std::vector<replication::PartitionKey> keys;
  for (const OffsetQuery* query : queries)
    keys.push_back({query->topic->id, kafka::PartitionId(query->partition)});
  const base::MonoTime deadline = here.now() + options.read_time;
  const auto look = [&](std::size_t i, replication::PartitionSet& set) -> aio::Task<> {
    OffsetQuery& query = *queries[i];
    if (const auto offset = kafka::offset_in_question(query.timestamp)) {
      query.answer = co_await replication::find_time_of(set, keys[i], *offset, deadline);
    } else {
      using replication::Isolation;
      const auto isolation =
          options.is_read_committed ? Isolation::kReadCommitted : Isolation::kReadUncommitted;
      query.answer = co_await set.find_offset(keys[i], query.timestamp, isolation,
                                              kafka::LeaderEpoch(query.leader_epoch));
    }
  };
  co_await replication::visit_sets(*options.replicas, here, keys, look);
}

aio::Task<base::Result<>> query_broker(BrokerLinks& links, aio::Reactor& here, Queries queries,
                                       QueryOptions options) {
  kafka::ListOffsetsRequest request;
  // A consumer gets the high watermark. Only a broker may request the time of an offset.
  request.replica_id = kafka::offset_in_question(queries.front()->timestamp) ? links.self().value() : -1;
  request.isolation_level = options.is_read_committed ? 1 : 0;
  request.timeout_ms = static_cast<std::int32_t>(options.read_time / base::milliseconds(1));
  // Kafka responds in any order. Only Penstock is queried twice for one partition, and it keeps the order.
  std::multimap<std::pair<std::string_view, std::int32_t>, OffsetQuery*> open;
  for (OffsetQuery* query : queries) {
    if (request.topics.empty() || request.topics.back().name != query->topic->name)
      request.topics.emplace_back().name = query->topic->name;
    request.topics.back().partitions.push_back({.partition_index = query->partition,
                                                .current_leader_epoch = query->leader_epoch,
                                                .timestamp = query->timestamp});
    open.insert({{query->topic->name, query->partition}, query});
  }
  CO_TRY_ASSIGN(const auto response,
                co_await links.call(here, queries.front()->leader, std::move(request), options.timeout));
  for (const auto& topic : response.topics) {
    for (const auto& row : topic.partitions) {
      const auto [first, end] = open.equal_range({topic.name, row.partition_index});
      if (first == end) continue;
      first->second->answer = {.error = static_cast<kafka::ErrorCode>(row.error_code),
                               .timestamp = row.timestamp,
                               .offset = kafka::Offset(row.offset)};
      open.erase(first);
    }
  }
  co_return base::Result<>{};
}

// Sets `outcome` on failure, so that the queries for the other leaders continue.
aio::Task<> query_leader(BrokerLinks& links, aio::Reactor& here, Queries left, QueryOptions options,
                         base::Result<>& outcome) {
  const base::MonoTime deadline = here.now() + options.timeout;
  for (; !left.empty() && here.now() < deadline; options.timeout = deadline - here.now()) {
    const Queries some = left.first(std::min(left.size(), options.queries_per_request));
    left = left.subspan(some.size());
    if (options.replicas != nullptr && some.front()->leader == links.self()) {
      co_await query_replicas(here, some, options);
    } else if (auto sent = co_await query_broker(links, here, some, options); !sent) {
      if (outcome) outcome = std::move(sent);
      break;
    }
  }
}

}  // namespace

QueriesByLeader group_by_leader(std::span<OffsetQuery> queries) {
  std::map<kafka::NodeId, std::map<std::string_view, std::vector<OffsetQuery*>>> sorted;
  for (OffsetQuery& query : queries) {
    if (query.leader != kafka::kNoNode) sorted[query.leader][query.topic->name].push_back(&query);
  }
  QueriesByLeader grouped;
  for (const auto& [leader, topics] : sorted) {
    std::vector<OffsetQuery*>& all = grouped.emplace_back();
    for (const auto& [topic, of_topic] : topics) all.insert(all.end(), of_topic.begin(), of_topic.end());
  }
  return grouped;
}

aio::Task<base::Result<>> run_queries(BrokerLinks& links, aio::Reactor& here, const QueriesByLeader& queries,
                                      QueryOptions options) {
  base::Result<> outcome;
  co_await aio::run_concurrently(here, queries.size(), queries.size(), [&](std::size_t i) {
    return query_leader(links, here, queries[i], options, outcome);
  });
  co_return outcome;
}

}  // namespace penstock::peers
