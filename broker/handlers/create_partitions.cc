// CreatePartitions: grows topics; asked of the controller.
#include <optional>

#include "broker/coordinator/runtime/internal_topics.h"
#include "broker/handlers/access.h"
#include "broker/handlers/ask_controller.h"
#include "kafka/error_codes.h"
#include "kafka/messages/create_partitions_request.h"
#include "kafka/messages/create_partitions_response.h"

namespace penstock::handlers {

namespace {

using kafka::CreatePartitionsRequest;
using kafka::CreatePartitionsResponse;
using kafka::ErrorCode;
using security::Operation;
using Result = CreatePartitionsResponse::CreatePartitionsTopicResult;

aio::Task<CreatePartitionsResponse> handle(RequestContext& context, CreatePartitionsRequest request) {
  const auto refuse =
      [&context](const CreatePartitionsRequest::CreatePartitionsTopic& topic) -> std::optional<Result> {
    Result result;
    result.name = topic.name;
    if (!may_on_topic(context, Operation::kAlter, topic.name)) {
      result.error_code = kafka::to_wire(ErrorCode::kTopicAuthorizationFailed);
      result.error_message = "The topic authorization is failed.";
    } else if (coordinator::is_coordinated_topic(topic.name)) {
      result.error_code = kafka::to_wire(ErrorCode::kInvalidPartitions);
      result.error_message =
          "Groups and transactions are found by the number of partitions; with another one groups would lose "
          "their offsets.";
    } else {
      return std::nullopt;
    }
    return result;
  };
  return ask_controller<&CreatePartitionsRequest::topics, &CreatePartitionsResponse::results>(
      context, std::move(request), refuse);
}

}  // namespace

extern const Handler create_partitions_handler =
    on_both_listeners(make_handler<CreatePartitionsRequest, CreatePartitionsResponse, handle>());

}  // namespace penstock::handlers
