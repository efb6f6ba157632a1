// Short forms of "may this request do that?".
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "broker/handlers/handler.h"
#include "broker/handlers/request_log.h"
#include "broker/handlers/services.h"
#include "broker/security/authorizer.h"
#include "kafka/error_codes.h"

namespace penstock::handlers {

inline bool may(const RequestContext& context, security::Operation operation, security::ResourceKind kind,
                std::string_view name) {
  if (context.trace != nullptr) context.trace->note(kind, name);
  return context.services.authorizer->authorize(
      {context.principal, context.client_host, operation, kind, name});
}
inline bool may_on_topic(const RequestContext& context, security::Operation operation,
                         std::string_view topic) {
  return may(context, operation, security::ResourceKind::kTopic, topic);
}
inline bool may_on_group(const RequestContext& context, security::Operation operation,
                         std::string_view group) {
  return may(context, operation, security::ResourceKind::kGroup, group);
}
inline bool may_on_cluster(const RequestContext& context, security::Operation operation) {
  return may(context, operation, security::ResourceKind::kCluster, security::kClusterResource);
}
// Where a no refuses nothing, and is not logged: it shortens a list, or another right may do.
inline bool has_right(const RequestContext& context, security::Operation operation,
                      security::ResourceKind kind, std::string_view name) {
  if (context.trace != nullptr) context.trace->note(kind, name);
  return context.services.authorizer->authorize(
      {context.principal, context.client_host, operation, kind, name, /*is_logged=*/false});
}
inline bool has_cluster_right(const RequestContext& context, security::Operation operation) {
  return has_right(context, operation, security::ResourceKind::kCluster, security::kClusterResource);
}
inline bool sees_topic(const RequestContext& context, std::string_view topic) {
  return has_right(context, security::Operation::kDescribe, security::ResourceKind::kTopic, topic);
}
// For what only brokers and controllers may ask.
template <typename Response>
std::optional<Response> refuse_unless_cluster_action(const RequestContext& context) {
  if (may_on_cluster(context, security::Operation::kClusterAction)) return std::nullopt;
  Response refused;
  refused.error_code = kafka::to_wire(kafka::ErrorCode::kClusterAuthorizationFailed);
  return refused;
}
inline std::int32_t authorized_operations(const RequestContext& context, security::ResourceKind kind,
                                          std::string_view name) {
  return context.services.authorizer->authorized_operations(context.principal, context.client_host, kind,
                                                            name);
}
// Who may not describe the cluster is told of none.
inline std::int32_t cluster_operations(const RequestContext& context) {
  if (!has_cluster_right(context, security::Operation::kDescribe)) return 0;
  return authorized_operations(context, security::ResourceKind::kCluster, security::kClusterResource);
}

}  // namespace penstock::handlers
