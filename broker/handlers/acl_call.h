// What the APIs about ACLs have in common: none are kept where they would not count.
#pragma once

#include <utility>

#include "broker/handlers/controller_call.h"

namespace penstock::handlers {

template <typename Request>
typename Request::Response refuse_without_acls(const Request& request) {
  return metadata::refuse_all(request, kafka::ErrorCode::kSecurityDisabled,
                              "There are no ACLs: authorizer.class.name is not set.");
}

// The context is the caller's until the task ends.
template <typename Request>
aio::Task<typename Request::Response> change_acls(RequestContext& context, Request request) {
  if (!context.services.has_acls) co_return refuse_without_acls(request);
  co_return co_await ask_controller<Request, security::Operation::kAlter>(context, std::move(request));
}

}  // namespace penstock::handlers
