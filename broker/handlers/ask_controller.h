// Requests about a list of things that the controller decides on: what is refused here is taken out first and
// its answers come behind the controller's.
#pragma once

#include <utility>
#include <vector>

#include "broker/handlers/handler.h"
#include "broker/handlers/services.h"
#include "broker/metadata/controller_api.h"

namespace penstock::handlers {

// The request's list is `items`, the response's `results`. refuse(item) gives the answer of an item that is
// not asked about. The context is the caller's until the task ends.
template <auto items, auto results, typename Request, typename Refuse>
aio::Task<typename Request::Response> ask_controller(RequestContext& context, Request request,
                                                     Refuse refuse) {
  typename Request::Response refused;
  std::erase_if(request.*items, [&](const auto& item) {
    auto result = refuse(item);
    if (result) (refused.*results).push_back(std::move(*result));
    return result.has_value();
  });
  if ((request.*items).empty()) co_return refused;
  auto response = co_await context.services.controller->ask(
      context.reactor, std::move(request), std::string(context.client_host), context.disconnected);
  for (auto& result : refused.*results) (response.*results).push_back(std::move(result));
  co_return response;
}

}  // namespace penstock::handlers
