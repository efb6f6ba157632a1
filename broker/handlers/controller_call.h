// What the APIs have in common that one right on the cluster allows and the controller answers.
#pragma once

#include <utility>

#include "broker/controller/refusals.h"
#include "broker/handlers/access.h"
#include "broker/metadata/controller_api.h"
#include "kafka/error_codes.h"

namespace penstock::handlers {

template <typename Request>
typename Request::Response refuse_on_cluster(const Request& request) {
  const auto code = kafka::ErrorCode::kClusterAuthorizationFailed;
  return metadata::refuse_all(request, code, kafka::error_message(code));
}

// The context is the caller's until the task ends.
template <typename Request, security::Operation operation, typename Response = typename Request::Response>
aio::Task<Response> ask_controller(RequestContext& context, Request request) {
  if (!may_on_cluster(context, operation)) co_return refuse_on_cluster(request);
  co_return co_await context.services.controller->ask(context.reactor, std::move(request),
                                                      std::string(context.client_host), context.disconnected);
}

}  // namespace penstock::handlers
