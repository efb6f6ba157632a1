// DescribeClientQuotas: what is set for the entities that a filter picks (KIP-546).
#include <algorithm>

#include "broker/controller/refusals.h"
#include "broker/handlers/access.h"
#include "broker/metadata/image_source.h"
#include "kafka/messages/describe_client_quotas_request.h"
#include "kafka/messages/describe_client_quotas_response.h"

namespace penstock::handlers {

namespace {

using kafka::DescribeClientQuotasRequest;
using kafka::DescribeClientQuotasResponse;
using kafka::ErrorCode;

// A component picks one name, the default (1), or all of its type.
constexpr std::int8_t kExact = 0;
constexpr std::int8_t kAll = 2;

metadata::Refused check_quota_filter(const RequestContext& context,
                                     const DescribeClientQuotasRequest& request) {
  if (!may_on_cluster(context, security::Operation::kDescribeConfigs))
    return {ErrorCode::kClusterAuthorizationFailed, "Cluster authorization failed."};
  security::QuotaEntity named;
  for (const auto& [type, how, name] : request.components) {
    const security::QuotaPart part = security::find_quota_part(type);
    if (part == nullptr) {
      return {type.empty() ? ErrorCode::kInvalidRequest : ErrorCode::kUnsupportedVersion,
              "Unsupported entity type: expected user, client-id or ip."};
    }
    if (named.*part)
      return {ErrorCode::kInvalidRequest,
              "Entity type " + type + " cannot appear more than once in the filter."};
    (named.*part).emplace();
    if (how < kExact || how > kAll)
      return {ErrorCode::kInvalidRequest, "Unknown match type in the quota filter."};
    if (name.has_value() != (how == kExact))
      return {ErrorCode::kInvalidRequest,
              "A match string is required for an exact match, and must be null for other match types."};
  }
  if (named.ip && (named.user || named.client_id))
    return {ErrorCode::kInvalidRequest, "An ip filter cannot be combined with a user or client-id filter."};
  return {};
}

bool picks(const DescribeClientQuotasRequest& request, const security::QuotaEntity& entity) {
  return std::ranges::all_of(security::kQuotaParts, [&](const auto& part) {
    const auto& name = entity.*part.second;
    const auto wanted = std::ranges::find(request.components, part.first,
                                          &DescribeClientQuotasRequest::ComponentData::entity_type);
    if (wanted == request.components.end()) return !name || !request.strict;
    return name && (wanted->match_type == kAll || *name == wanted->match);
  });
}

aio::Task<DescribeClientQuotasResponse> handle_describe_client_quotas(RequestContext& context,
                                                                      DescribeClientQuotasRequest request) {
  DescribeClientQuotasResponse response;
  if (const metadata::Refused refused = check_quota_filter(context, request)) {
    refused.tell(response);
    response.entries.reset();
    co_return response;
  }
  response.entries.emplace();
  const auto quotas = context.services.images->current()->quotas();
  for (const auto& [entity, values] : quotas->entries()) {
    if (!picks(request, entity)) continue;
    auto& entry = response.entries->emplace_back();
    security::write_entity(entity, entry.entity);
    for (const auto& [key, value] : values) entry.values.push_back({key, value});
  }
  co_return response;
}

}  // namespace

extern const Handler describe_client_quotas_handler =
    make_handler<DescribeClientQuotasRequest, DescribeClientQuotasResponse, handle_describe_client_quotas>();

}  // namespace penstock::handlers
