// DescribeQuorum: who votes on the metadata log, and how far everybody has come; the leader knows.
#include "broker/handlers/access.h"
#include "broker/metadata/controller_api.h"
#include "kafka/messages/describe_quorum_request.h"
#include "kafka/messages/describe_quorum_response.h"

namespace penstock::handlers {

namespace {

using kafka::DescribeQuorumRequest;
using kafka::DescribeQuorumResponse;

constexpr std::int16_t kVersionWithDirectories = 2;

// An older answer has no place for them, nor for the voters' addresses.
void leave_out_directories(DescribeQuorumResponse& response) {
  response.nodes.clear();
  for (auto& topic : response.topics) {
    for (auto& partition : topic.partitions) {
      for (auto& replica : partition.current_voters) replica.replica_directory_id = {};
      for (auto& replica : partition.observers) replica.replica_directory_id = {};
    }
  }
}

aio::Task<DescribeQuorumResponse> handle_describe_quorum(RequestContext& context,
                                                         DescribeQuorumRequest request) {
  if (!may_on_cluster(context, security::Operation::kDescribe)) {
    DescribeQuorumResponse refused;
    refused.error_code = kafka::to_wire(kafka::ErrorCode::kClusterAuthorizationFailed);
    co_return refused;
  }
  DescribeQuorumResponse response = co_await context.services.controller->ask(
      context.reactor, std::move(request), std::string(context.client_host), context.disconnected);
  if (context.api_version < kVersionWithDirectories) leave_out_directories(response);
  co_return response;
}

}  // namespace

extern const Handler describe_quorum_handler =
    on_both_listeners(make_handler<DescribeQuorumRequest, DescribeQuorumResponse, handle_describe_quorum>());

}  // namespace penstock::handlers
