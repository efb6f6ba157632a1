// Finds and caches the leaders of partitions, and sends ListOffsets to all of them at once.
#include <map>

#include "base/aio/concurrently.h"
#include "kafka/client/admin_call.h"
#include "kafka/client/admin_client.h"
#include "kafka/client/messages.h"

namespace penstock::kafka {

using aio::Task;
using base::Errc;
using base::fail;
using base::Result;
using view::TopicPartition;

namespace {

// A leader that is cut off keeps responding, so the cache cannot rely on errors alone.
constexpr base::Duration kLeaderAgeMax = base::seconds(5);
constexpr std::size_t kLeadersAtOnceMax = 32;

}  // namespace

Task<Result<AdminClient::Leaders>> AdminClient::find_leaders(std::set<TopicPartition> partitions,
                                                             base::MonoTime deadline) {
  if (reactor_.now() >= leaders_expire_) {
    leaders_.clear();
    leaders_expire_ = reactor_.now() + kLeaderAgeMax;
  }
  Leaders found;
  view::TopicQuery query{.names = std::vector<std::string>()};
  for (const TopicPartition& where : partitions) {
    if (const auto cached = leaders_.find(where); cached != leaders_.end()) {
      found.emplace(where, cached->second);
    } else if (query.names->empty() || query.names->back() != where.topic) {
      query.names->push_back(where.topic);
    }
  }
  if (query.names->empty()) co_return found;
  CO_TRY_ASSIGN(auto response, co_await call_until(kNoNode, view::metadata_request(query), deadline));
  remember_brokers(response);
  const view::Cluster cluster = view::to_cluster(std::move(response));
  for (const view::Topic& topic : cluster.topics) {
    for (const view::Partition& one : topic.partitions) {
      if (one.leader) leaders_[{topic.name, one.index}] = NodeId(*one.leader);
    }
  }
  for (const TopicPartition& where : partitions) found.emplace(where, cluster.leader_of(where));
  co_return found;
}

void AdminClient::forget_leaders(const std::string& topic) {
  leaders_.erase(leaders_.lower_bound({topic, INT32_MIN}), leaders_.upper_bound({topic, INT32_MAX}));
}

Task<Result<std::shared_ptr<Connection>>> AdminClient::connection_to(LeaderOf where,
                                                                     base::MonoTime deadline) {
  CO_TRY_ASSIGN(const Leaders leaders, co_await find_leaders({where}, deadline));
  const auto& leader = leaders.at(where);
  if (leader) co_return co_await connection_to(*leader, deadline);
  const std::string name = "partition " + where.to_string();
  if (leader.error() == ErrorCode::kLeaderNotAvailable)
    co_return fail(Errc::kUnavailable, name + " has no leader");
  const base::Error error = response_error(leader.error());
  co_return error.code() == Errc::kNotFound ? fail(Errc::kNotFound, "there is no " + name)
                                            : fail(error.context(name));
}

Task<Result<>> AdminClient::list_offsets_once(std::set<TopicPartition> partitions, std::int64_t timestamp,
                                              bool is_committed, base::MonoTime deadline,
                                              view::ListedOffsets& listed) {
  CO_TRY_ASSIGN(const Leaders leaders, co_await find_leaders(std::move(partitions), deadline));
  std::map<NodeId, std::vector<TopicPartition>> by_leader;
  for (const auto& [where, leader] : leaders) {
    listed.insert_or_assign(where, std::unexpected(leader ? ErrorCode::kNetworkException : leader.error()));
    if (leader) by_leader[*leader].push_back(where);
  }
  auto next = by_leader.begin();
  co_return co_await aio::run_concurrently(
      reactor_, by_leader.size(), kLeadersAtOnceMax, [&](std::size_t) -> Task<Result<>> {
        const auto& [node, led] = *next++;
        ListOffsetsRequest request = view::offsets_request(led, timestamp, is_committed);
        request.timeout_ms = static_cast<std::int32_t>(std::min<std::int64_t>(
            std::min(options_.request_timeout, options_.call_timeout) / base::milliseconds(1), INT32_MAX));
        const auto response = co_await try_once(node, std::move(request), deadline);
        if (response) {
          for (const auto& [where, offset] : view::to_offsets(led, *response)) listed[where] = offset;
        } else if (response.error().code() == Errc::kUnsupported ||
                   response.error().code() == Errc::kShuttingDown) {
          co_return fail(response.error());
        }
        co_return Result<>();
      });
}

Task<Result<view::ListedOffsets>> AdminClient::list_offsets(std::set<TopicPartition> partitions,
                                                            std::int64_t timestamp, bool is_committed) {
  const GateHold hold(gate_);
  if (!hold.is_inside()) co_return fail(Errc::kShuttingDown, "the Kafka client is shutting down");
  const base::MonoTime deadline = call_deadline();
  view::ListedOffsets listed;
  for (std::uint32_t tries = 0;; ++tries) {
    CO_TRY(co_await list_offsets_once(partitions, timestamp, is_committed, deadline, listed));
    std::erase_if(partitions, [&](const TopicPartition& where) {
      const auto& offset = listed.at(where);
      if (!offset) forget_leaders(where.topic);
      return offset || !is_asked_again(to_wire(offset.error()));
    });
    if (partitions.empty()) co_return listed;
    const auto slept = co_await back_off(tries, deadline, {Errc::kTimedOut, "ListOffsets timed out"});
    if (!slept && slept.error().code() == Errc::kShuttingDown) co_return fail(slept.error());
    if (!slept) co_return listed;
  }
}

}  // namespace penstock::kafka
