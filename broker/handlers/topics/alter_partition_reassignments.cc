// AlterPartitionReassignments: moves partitions to other brokers; asked of the controller.
#include "broker/handlers/controller_call.h"
#include "kafka/messages/alter_partition_reassignments_request.h"
#include "kafka/messages/alter_partition_reassignments_response.h"

namespace penstock::handlers {

namespace {

using kafka::AlterPartitionReassignmentsRequest;
using kafka::AlterPartitionReassignmentsResponse;
using security::Operation;

aio::Task<AlterPartitionReassignmentsResponse> handle_alter_partition_reassignments(
    RequestContext& context, AlterPartitionReassignmentsRequest request) {
  if (may_on_cluster(context, Operation::kAlter))
    co_return co_await context.services.controller->ask(
        context.reactor, std::move(request), std::string(context.client_host), context.disconnected);
  auto refused = refuse_on_cluster(request);
  for (auto& asked : request.topics) {
    auto& results = refused.responses.emplace_back();
    results.name = std::move(asked.name);
    for (const auto& partition : asked.partitions)
      results.partitions.push_back({partition.partition_index, refused.error_code, std::nullopt});
  }
  co_return refused;
}

}  // namespace

extern const Handler alter_partition_reassignments_handler =
    on_both_listeners(make_handler<AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse,
                                   handle_alter_partition_reassignments>());

}  // namespace penstock::handlers
