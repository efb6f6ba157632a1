// ElectLeaders: gives leadership to preferred replicas, or to any live one; asked of the controller.
#include "broker/handlers/controller_call.h"
#include "kafka/messages/elect_leaders_request.h"
#include "kafka/messages/elect_leaders_response.h"

namespace penstock::handlers {

namespace {

using kafka::ElectLeadersRequest;
using kafka::ElectLeadersResponse;
using security::Operation;

aio::Task<ElectLeadersResponse> handle_elect_leaders(RequestContext& context, ElectLeadersRequest request) {
  if (may_on_cluster(context, Operation::kAlter))
    co_return co_await context.services.controller->ask(
        context.reactor, std::move(request), std::string(context.client_host), context.disconnected);
  const auto code = kafka::to_wire(kafka::ErrorCode::kClusterAuthorizationFailed);
  ElectLeadersResponse refused;
  // Version 0 has no place for an error but the partitions.
  if (context.api_version > 0) refused.error_code = code;
  if (!request.topic_partitions) co_return refused;
  for (auto& asked : *request.topic_partitions) {
    auto& results = refused.replica_election_results.emplace_back();
    results.topic = std::move(asked.topic);
    for (const std::int32_t index : asked.partitions)
      results.partition_result.push_back({index, code, std::nullopt});
  }
  co_return refused;
}

}  // namespace

extern const Handler elect_leaders_handler =
    on_both_listeners(make_handler<ElectLeadersRequest, ElectLeadersResponse, handle_elect_leaders>());

}  // namespace penstock::handlers
