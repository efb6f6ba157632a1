// Which brokers and controllers may register, and the producer ids that brokers hand out.
#include <set>

#include <fmt/format.h>

#include "broker/controller/decide/decide.h"
#include "broker/controller/request_bounds.h"
#include "broker/metadata/features.h"
#include "broker/metadata/registration_fields.h"

namespace penstock::metadata {

using kafka::ErrorCode;
using kafka::to_wire;

namespace {

bool is_reserved(const base::Uuid& directory) {
  return directory.most_significant == 0 && directory.least_significant < 100;
}

}  // namespace

Refused check_directories(const ControllerView& view, const kafka::BrokerRegistrationRequest& request) {
  const auto refuse = [](std::string message) {
    return Refused{ErrorCode::kInvalidRegistration, std::move(message)};
  };
  if (request.log_dirs.empty()) return refuse("No directories specified in request");
  std::set<base::Uuid> directories;
  for (const auto& directory : request.log_dirs) {
    if (is_reserved(directory)) return refuse("Reserved directory ID in request");
    if (!directories.insert(directory).second) return refuse("Duplicate directory ID in request");
  }
  for (const auto& [id, broker] : view.image.brokers()) {
    if (id.value() == request.broker_id) continue;
    for (const auto& directory : broker->directories) {
      if (!directories.contains(directory)) continue;
      return refuse(
          fmt::format("Broker {} is already registered with directory {}", id, directory.to_string()));
    }
  }
  return {};
}

Refused check_broker_features(const ControllerView& view, const kafka::BrokerRegistrationRequest& request) {
  const auto unsupported = [](std::string_view name, std::int16_t level) {
    return Refused{ErrorCode::kUnsupportedVersion,
                   fmt::format("Unable to register because the broker does not support finalized version {} "
                               "of {}.",
                               level, name)};
  };
  std::set<std::string_view> named;
  for (const auto& range : request.features) {
    named.insert(range.name);
    // The level of kraft.version is in the quorum's control records; whoever fetches can read them.
    if (range.name == kKraftVersionFeature) continue;
    const std::int16_t level = view.image.feature_level(range.name);
    if (level < range.min_supported_version || level > range.max_supported_version) {
      return unsupported(range.name, level);
    }
  }
  if (!named.contains(kMetadataVersion)) {
    return {ErrorCode::kInvalidRegistration, "Request features do not contain 'metadata.version'"};
  }
  for (const auto& [name, level] : view.image.features()) {
    if (level != 0 && !named.contains(name)) return unsupported(name, level);
  }
  return {};
}

Decision<kafka::ControllerRegistrationResponse> decide(const ControllerView& /*view*/,
                                                       const kafka::ControllerRegistrationRequest& request) {
  if (!is_modest(request)) return {.response = refuse_all(request, ErrorCode::kInvalidRegistration)};
  kafka::RegisterControllerRecord record;
  record.controller_id = request.controller_id;
  record.incarnation_id = request.incarnation_id;
  record.zk_migration_ready = request.zk_migration_ready;
  record.end_points = copy_endpoints<kafka::RegisterControllerRecord::ControllerEndpoint>(request.listeners);
  record.features = copy_features<kafka::RegisterControllerRecord::ControllerFeature>(request.features);
  return {.records = {record}};
}

Decision<kafka::UnregisterControllerResponse> decide(const ControllerView& view,
                                                     const kafka::UnregisterControllerRequest& request) {
  Decision<kafka::UnregisterControllerResponse> decision;
  const auto refuse = [&](ErrorCode code, std::string message) {
    decision.response.error_code = to_wire(code);
    decision.response.error_message = std::move(message);
    return std::move(decision);
  };
  decision.response.error_message.reset();
  const kafka::NodeId id(request.controller_id);
  if (id == view.options.self) {
    return refuse(ErrorCode::kInvalidRequest, "Controller cannot unregister itself while it is active.");
  }
  if (view.image.feature_level(kMetadataVersion) < kUnregisterControllerLevel) {
    return refuse(ErrorCode::kUnsupportedVersion,
                  "The current MetadataVersion is too old to support controller unregistration.");
  }
  if (!view.image.controllers().contains(id)) {
    return refuse(ErrorCode::kControllerIdNotRegistered,
                  fmt::format("Controller ID {} is not currently registered.", id));
  }
  kafka::UnregisterControllerRecord record;
  record.controller_id = request.controller_id;
  decision.records.emplace_back(record);
  return decision;
}

Decision<kafka::AllocateProducerIdsResponse> decide(const ControllerView& view,
                                                    const kafka::AllocateProducerIdsRequest& request) {
  Decision<kafka::AllocateProducerIdsResponse> decision;
  if (const Refused refused = view.check_broker_epoch(request.broker_id, request.broker_epoch)) {
    decision.response.error_code = to_wire(refused.code);
    return decision;
  }
  const std::int64_t start = view.image.next_producer_id();
  if (start > INT64_MAX - kProducerIdBlock) {
    decision.response.error_code = to_wire(ErrorCode::kUnknownServerError);
    return decision;
  }
  kafka::ProducerIdsRecord record;
  record.broker_id = request.broker_id;
  record.broker_epoch = request.broker_epoch;
  record.next_producer_id = start + kProducerIdBlock;
  decision.records.emplace_back(record);
  decision.response.producer_id_start = start;
  decision.response.producer_id_len = kProducerIdBlock;
  return decision;
}

}  // namespace penstock::metadata
