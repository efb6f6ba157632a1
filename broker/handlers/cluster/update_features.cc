// UpdateFeatures: finalizes other feature levels; asked of the controller.
#include <string>
#include <utility>
#include <vector>

#include "broker/handlers/controller_call.h"
#include "kafka/messages/update_features_request.h"
#include "kafka/messages/update_features_response.h"

namespace penstock::handlers {

namespace {

using kafka::UpdateFeaturesRequest;
using kafka::UpdateFeaturesResponse;

constexpr std::int8_t kSafeDowngrade = 2;

// Version 2 has one error for the request, and earlier versions also have one for each feature. The client
// and the controller may use different versions, so this fills in whichever the controller left out.
void complete_errors(const std::vector<std::string>& features, std::int16_t version,
                     UpdateFeaturesResponse& response) {
  if (version >= 2) {
    for (const auto& result : std::exchange(response.results, {})) {
      if (response.error_code != 0 || result.error_code == 0) continue;
      response.error_code = result.error_code;
      response.error_message = result.error_message;
    }
  } else if (response.results.empty() && response.error_code == 0) {
    for (const std::string& feature : features)
      response.results.push_back({.feature = feature, .error_code = 0, .error_message = std::nullopt});
  }
}

aio::Task<UpdateFeaturesResponse> handle_update_features(RequestContext& context,
                                                         UpdateFeaturesRequest request) {
  if (!may_on_cluster(context, security::Operation::kAlter)) {
    co_return refuse_on_cluster(request);
  }
  std::vector<std::string> features;
  for (auto& update : request.feature_updates) {
    // Only version 0 has this flag, and the request is forwarded at a later version.
    if (std::exchange(update.allow_downgrade, false)) update.upgrade_type = kSafeDowngrade;
    features.push_back(update.feature);
  }
  auto response = co_await context.services.controller->ask(
      context.reactor, std::move(request), std::string(context.client_host), context.disconnected);
  complete_errors(features, context.api_version, response);
  co_return response;
}

}  // namespace

extern const Handler update_features_handler =
    on_both_listeners(make_handler<UpdateFeaturesRequest, UpdateFeaturesResponse, handle_update_features>());

}  // namespace penstock::handlers
