// Requests about a group go to its coordinator, which every try looks for anew: it moves with the leadership
// of a partition.
#include "kafka/client/admin_call.h"
#include "kafka/client/admin_client.h"
#include "kafka/client/by_name.h"
#include "kafka/messages/alter_share_group_offsets_request.h"
#include "kafka/messages/alter_share_group_offsets_response.h"
#include "kafka/messages/consumer_group_describe_request.h"
#include "kafka/messages/consumer_group_describe_response.h"
#include "kafka/messages/delete_groups_request.h"
#include "kafka/messages/delete_groups_response.h"
#include "kafka/messages/delete_share_group_offsets_request.h"
#include "kafka/messages/delete_share_group_offsets_response.h"
#include "kafka/messages/describe_groups_request.h"
#include "kafka/messages/describe_groups_response.h"
#include "kafka/messages/describe_share_group_offsets_request.h"
#include "kafka/messages/describe_share_group_offsets_response.h"
#include "kafka/messages/find_coordinator_request.h"
#include "kafka/messages/find_coordinator_response.h"
#include "kafka/messages/offset_commit_request.h"
#include "kafka/messages/offset_commit_response.h"
#include "kafka/messages/offset_delete_request.h"
#include "kafka/messages/offset_delete_response.h"
#include "kafka/messages/offset_fetch_request.h"
#include "kafka/messages/offset_fetch_response.h"
#include "kafka/messages/share_group_describe_request.h"
#include "kafka/messages/share_group_describe_response.h"
#include "kafka/messages/streams_group_describe_request.h"
#include "kafka/messages/streams_group_describe_response.h"

namespace penstock::kafka {

using aio::Task;
using base::Errc;
using base::fail;
using base::Result;

// Its errors are those of partitions, also what is wrong with the group.
std::optional<std::int16_t> retriable_failure(const OffsetCommitResponse& response) {
  std::optional<std::int16_t> first;
  for (const auto& topic : response.topics) {
    const auto failed = all_failed(topic.partitions);
    if (!failed) return std::nullopt;
    if (!first) first = failed;
  }
  return first;
}

Task<Result<std::shared_ptr<Connection>>> AdminClient::connection_to(CoordinatorOf where,
                                                                     base::MonoTime deadline,
                                                                     ErrorCode* lookup_code) {
  const std::string name =
      fmt::format("{} '{}'", where.is_transactional_id ? "transactional id" : "group", where.key);
  FindCoordinatorRequest request;
  request.key_type = where.is_transactional_id ? 1 : 0;
  // Before Kafka 3.0, the request and its response have one key instead of a list.
  CO_TRY_ASSIGN(const auto connection, co_await connection_to(kNoNode, deadline));
  const bool has_list =
      connection->common_version(FindCoordinatorRequest::kApiKey, 4, FindCoordinatorRequest::kHighestVersion)
          .has_value();
  if (has_list) request.coordinator_keys = {where.key};
  if (!has_list) request.key = where.key;
  const auto on_stop = close_if_retired(stopping_.token(), connection);
  auto response = co_await connection->call(std::move(request),
                                            std::min(deadline, reactor_.now() + options_.request_timeout));
  if (!response && response.error().code() == Errc::kTimedOut) connection->close(response.error());
  if (!response) co_return fail(response.error());
  if (!has_list) {
    auto& only = response->coordinators.emplace_back();
    only.host = response->host;
    only.port = response->port;
    only.error_code = response->error_code;
  }
  if (response->coordinators.size() != 1) {
    co_return fail(Errc::kCorrupt, fmt::format("FindCoordinator returned {} coordinators for {}, expected 1",
                                               response->coordinators.size(), name));
  }
  const auto& found = response->coordinators.front();
  if (found.error_code != 0) {
    const auto code = static_cast<ErrorCode>(found.error_code);
    if (lookup_code != nullptr) *lookup_code = code;
    co_return fail(response_error(code).context("failed to find the coordinator of " + name));
  }
  co_return co_await connection_at({found.host, static_cast<std::uint16_t>(found.port)}, deadline);
}

template <typename Request>
Task<Result<typename Request::Response>> AdminClient::ask_coordinator(std::string group, Request request) {
  co_return co_await call(CoordinatorOf{.key = std::move(group)}, ByName<Request>{std::move(request)});
}

#define PENSTOCK_GROUP_REQUEST(Name) \
  template Task<Result<Name##Response>> AdminClient::ask_coordinator(std::string, Name##Request)
PENSTOCK_GROUP_REQUEST(AlterShareGroupOffsets);
PENSTOCK_GROUP_REQUEST(ConsumerGroupDescribe);
PENSTOCK_GROUP_REQUEST(DeleteGroups);
PENSTOCK_GROUP_REQUEST(DeleteShareGroupOffsets);
PENSTOCK_GROUP_REQUEST(DescribeGroups);
PENSTOCK_GROUP_REQUEST(DescribeShareGroupOffsets);
PENSTOCK_GROUP_REQUEST(OffsetCommit);
PENSTOCK_GROUP_REQUEST(OffsetDelete);
PENSTOCK_GROUP_REQUEST(OffsetFetch);
PENSTOCK_GROUP_REQUEST(ShareGroupDescribe);
PENSTOCK_GROUP_REQUEST(StreamsGroupDescribe);
#undef PENSTOCK_GROUP_REQUEST

}  // namespace penstock::kafka
