// What AlterConfigs and IncrementalAlterConfigs have in common: resources that the principal may not alter
// are refused here, the rest is asked of the controller.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "broker/handlers/ask_controller.h"
#include "broker/handlers/config_access.h"
#include "broker/metadata/broker_change.h"
#include "broker/metadata/image_source.h"
#include "kafka/error_codes.h"

namespace penstock::handlers {

// Kafka's controllers leave it to the broker that is asked whether brokers can apply a change.
template <typename Resource>
metadata::Refused check_broker_changes(const RequestContext& context, const Resource& resource) {
  constexpr std::int8_t kSet = 0;
  const metadata::Resource of{static_cast<metadata::ResourceType>(resource.resource_type),
                              resource.resource_name};
  if (of.type != metadata::ResourceType::kBroker || context.services.config == nullptr) return {};
  const metadata::ImagePtr image = context.services.images->current();
  const metadata::Configs& before = image->configs(of);
  for (const auto& config : resource.configs) {
    if constexpr (requires { config.config_operation; }) {
      if (config.config_operation != kSet) continue;  // What comes of a list only the controller knows.
    }
    if (!config.value) continue;
    const auto was = before.find(config.name);
    if (was != before.end() && was->second == *config.value) continue;
    auto refused =
        metadata::check_broker_change(*context.services.config, of.name, config.name, *config.value);
    if (refused) return refused;
  }
  return {};
}

// The context is the caller's until the task ends.
template <typename Request, typename Response = typename Request::Response>
aio::Task<Response> alter_resources(RequestContext& context, Request request) {
  using Result = typename Response::AlterConfigsResourceResponse;
  const auto refuse = [&context](const auto& resource) -> std::optional<Result> {
    metadata::Refused refused;
    refused.code = check_config_access(context, security::Operation::kAlterConfigs, resource.resource_type,
                                       resource.resource_name);
    if (refused) {
      refused.message = kafka::error_message(refused.code);
    } else {
      refused = check_broker_changes(context, resource);
    }
    if (!refused) return std::nullopt;
    Result result;
    result.error_code = kafka::to_wire(refused.code);
    result.error_message = std::move(refused.message);
    result.resource_type = resource.resource_type;
    result.resource_name = resource.resource_name;
    return result;
  };
  return ask_controller<&Request::resources, &Response::responses>(context, std::move(request), refuse);
}

}  // namespace penstock::handlers
