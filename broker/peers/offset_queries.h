// Finds offsets of partitions on whichever brokers lead them.
//
// Threads: It resumes on `here`. Bounds: It makes one attempt.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "broker/peers/broker_links.h"
#include "broker/replication/types.h"

namespace penstock::replication {
class ReplicaManager;
}

namespace penstock::peers {

struct OffsetQuery {
  kafka::NodeId leader;
  const metadata::Topic* topic = nullptr;
  std::int32_t partition = 0;
  std::int64_t timestamp = 0;  // This is a ListOffsets timestamp, or one from kafka/offset_question.h.
  std::int32_t leader_epoch = -1;
  // It stays unchanged if there is no leader, or the leader does not respond.
  replication::OffsetAnswer answer{.error = kafka::ErrorCode::kRequestTimedOut};
};

// Each element has the queries for one leader, with those of one topic adjacent.
using QueriesByLeader = std::vector<std::vector<OffsetQuery*>>;
QueriesByLeader group_by_leader(std::span<OffsetQuery> queries);

struct QueryOptions {
  base::Duration timeout;    // This limits all requests to one leader together.
  base::Duration read_time;  // After this time, a leader starts no more reads for a request.
  std::size_t queries_per_request = SIZE_MAX;
  // If it is set, this broker's own partitions are read without a request.
  replication::ReplicaManager* replicas = nullptr;
  bool is_read_committed = false;  // The latest offset is then the last stable offset.
};

// Queries all leaders at once, and returns the first error of a connection. The queries outlive the task.
aio::Task<base::Result<>> run_queries(BrokerLinks& links, aio::Reactor& here, const QueriesByLeader& queries,
                                      QueryOptions options);

}  // namespace penstock::peers
