#include "broker/handlers/audit/audited_apis.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "broker/handlers/audit/audit_log.h"
#include "broker/handlers/services.h"
#include "kafka/client/access.h"
#include "kafka/config/config_checks.h"
#include "kafka/error_codes.h"
#include "kafka/messages/add_raft_voter_request.h"
#include "kafka/messages/add_raft_voter_response.h"
#include "kafka/messages/alter_client_quotas_request.h"
#include "kafka/messages/alter_client_quotas_response.h"
#include "kafka/messages/alter_configs_request.h"
#include "kafka/messages/alter_configs_response.h"
#include "kafka/messages/alter_partition_reassignments_request.h"
#include "kafka/messages/alter_partition_reassignments_response.h"
#include "kafka/messages/alter_share_group_offsets_request.h"
#include "kafka/messages/alter_share_group_offsets_response.h"
#include "kafka/messages/alter_user_scram_credentials_request.h"
#include "kafka/messages/alter_user_scram_credentials_response.h"
#include "kafka/messages/create_acls_request.h"
#include "kafka/messages/create_acls_response.h"
#include "kafka/messages/create_partitions_request.h"
#include "kafka/messages/create_partitions_response.h"
#include "kafka/messages/create_topics_request.h"
#include "kafka/messages/create_topics_response.h"
#include "kafka/messages/delete_acls_request.h"
#include "kafka/messages/delete_acls_response.h"
#include "kafka/messages/delete_groups_request.h"
#include "kafka/messages/delete_groups_response.h"
#include "kafka/messages/delete_records_request.h"
#include "kafka/messages/delete_records_response.h"
#include "kafka/messages/delete_share_group_offsets_request.h"
#include "kafka/messages/delete_share_group_offsets_response.h"
#include "kafka/messages/delete_topics_request.h"
#include "kafka/messages/delete_topics_response.h"
#include "kafka/messages/elect_leaders_request.h"
#include "kafka/messages/elect_leaders_response.h"
#include "kafka/messages/incremental_alter_configs_request.h"
#include "kafka/messages/incremental_alter_configs_response.h"
#include "kafka/messages/offset_delete_request.h"
#include "kafka/messages/offset_delete_response.h"
#include "kafka/messages/remove_raft_voter_request.h"
#include "kafka/messages/remove_raft_voter_response.h"
#include "kafka/messages/unregister_broker_request.h"
#include "kafka/messages/unregister_broker_response.h"
#include "kafka/messages/unregister_controller_request.h"
#include "kafka/messages/unregister_controller_response.h"
#include "kafka/messages/update_features_request.h"
#include "kafka/messages/update_features_response.h"
#include "kafka/own_topic_configs.h"

namespace penstock::handlers {

namespace {

// Appends to a comma-separated list, and stops beyond the length that audit_field() shows.
void append_audited(std::string& list, std::string_view item) {
  constexpr std::size_t kListBytesMax = 1024;
  if (list.size() < kListBytesMax) list.append(list.empty() ? "" : ",").append(item.substr(0, kListBytesMax));
}

// Appends to a list that continues on further lines, so that no long item hides another.
void append_audited(std::vector<std::string>& lines, std::string_view item) {
  if (lines.empty() || lines.back().size() + item.size() >= kAuditValueBytesMax) lines.emplace_back();
  append_audited(lines.back(), item);
}

// Adds entries for each result that the topic's partitions have.
template <typename Partitions>
void audit_partitions(const std::string& fields, const Partitions& partitions, AuditEntries& entries) {
  std::map<std::int16_t, std::vector<std::string>> by_result;
  for (const auto& partition : partitions) {
    if constexpr (requires { partition.low_watermark; }) {
      append_audited(by_result[partition.error_code],
                     fmt::format("{}@{}", partition.partition_index, partition.low_watermark));
    } else if constexpr (requires { partition.partition_id; }) {
      append_audited(by_result[partition.error_code], std::to_string(partition.partition_id));
    } else {
      append_audited(by_result[partition.error_code], std::to_string(partition.partition_index));
    }
  }
  by_result.erase(kafka::to_wire(kafka::ErrorCode::kElectionNotNeeded));
  for (const auto& [error_code, lines] : by_result) {
    for (const std::string& list : lines) entries.add(error_code, fields + audit_field("partitions", list));
  }
}

// Only the values of known topic configs are shown, because any other config may be a secret.
template <typename Config>
std::string audited_config(const Config& config) {
  constexpr std::int8_t kDelete = 1;
  constexpr std::int8_t kAppend = 2;
  std::int8_t operation = 0;
  if constexpr (requires { config.config_operation; }) operation = config.config_operation;
  if (operation == kDelete) return "-" + config.name;
  if (kafka::find_kafka_topic_config(config.name) == nullptr && !kafka::is_own_topic_config(config.name))
    return config.name;
  return config.name +
         (operation == 0         ? "="
          : operation == kAppend ? "+="
                                 : "-=") +
         config.value.value_or("");
}

std::string_view audited_resource_type(std::int8_t type) {
  static const std::map<int, std::string_view> kNames = {
      {2, "topic"}, {4, "broker"}, {8, "broker_logger"}, {16, "client_metrics"}, {32, "group"}};
  const auto found = kNames.find(type);
  return found == kNames.end() ? "resource" : found->second;
}

template <typename Request>
void audit_configs(const Request& request, const typename Request::Response& response,
                   AuditEntries& entries) {
  std::map<std::pair<int, std::string_view>, std::vector<std::string>> changes;
  for (const auto& resource : request.resources) {
    for (const auto& config : resource.configs)
      append_audited(changes[{resource.resource_type, resource.resource_name}], audited_config(config));
  }
  for (const auto& result : response.responses) {
    const std::string resource =
        audit_field(audited_resource_type(result.resource_type), result.resource_name);
    const auto lines = std::exchange(changes[{result.resource_type, result.resource_name}], {});
    if (lines.empty()) entries.add(result.error_code, resource);
    for (const std::string& list : lines)
      entries.add(result.error_code, resource + audit_field("configs", list));
  }
}

template <typename Acl>
std::string audited_acl(const Acl& acl, std::int8_t pattern) {
  return audit_field("acl_principal", acl.principal) + audit_field("acl_host", acl.host) +
         audit_field("permission", kafka::acl_name(kafka::AclPermission{acl.permission_type})) +
         audit_field("operation", kafka::acl_name(kafka::AclOperation{acl.operation})) +
         audit_field("resource_type", kafka::acl_name(kafka::AclResource{acl.resource_type})) +
         audit_field("pattern", kafka::acl_name(kafka::AclPattern{pattern})) +
         audit_field("resource", acl.resource_name);
}

template <typename Entity>
std::string audited_entity(const Entity& entity) {
  std::map<std::string_view, std::string> sorted;
  for (const auto& part : entity) sorted[part.entity_type] = part.entity_name.value_or("<default>");
  std::string list;
  for (const auto& [type, name] : sorted) append_audited(list, fmt::format("{}={}", type, name));
  return list;
}

void audit_objects(const kafka::CreateTopicsRequest& /*request*/, const kafka::CreateTopicsResponse& response,
                   AuditEntries& entries) {
  for (const auto& topic : response.topics) entries.add(topic.error_code, audit_field("topic", topic.name));
}

void audit_objects(const kafka::DeleteTopicsRequest& /*request*/, const kafka::DeleteTopicsResponse& response,
                   AuditEntries& entries) {
  for (const auto& topic : response.responses) {
    entries.add(topic.error_code,
                audit_field("topic", topic.name.value_or("")) +
                    (topic.topic_id.is_zero() ? "" : audit_field("topic_id", topic.topic_id.to_string())));
  }
}

void audit_objects(const kafka::CreatePartitionsRequest& request,
                   const kafka::CreatePartitionsResponse& response, AuditEntries& entries) {
  std::map<std::string_view, std::int32_t> counts;
  for (const auto& topic : request.topics) counts[topic.name] = topic.count;
  for (const auto& topic : response.results) {
    entries.add(topic.error_code,
                audit_field("topic", topic.name) + audit_field("count", std::to_string(counts[topic.name])));
  }
}

void audit_objects(const kafka::DeleteRecordsRequest& /*request*/,
                   const kafka::DeleteRecordsResponse& response, AuditEntries& entries) {
  for (const auto& topic : response.topics)
    audit_partitions(audit_field("topic", topic.name), topic.partitions, entries);
}

void audit_objects(const kafka::AlterConfigsRequest& request, const kafka::AlterConfigsResponse& response,
                   AuditEntries& entries) {
  audit_configs(request, response, entries);
}

void audit_objects(const kafka::IncrementalAlterConfigsRequest& request,
                   const kafka::IncrementalAlterConfigsResponse& response, AuditEntries& entries) {
  audit_configs(request, response, entries);
}

void audit_objects(const kafka::CreateAclsRequest& request, const kafka::CreateAclsResponse& response,
                   AuditEntries& entries) {
  for (std::size_t i = 0; i < std::min(request.creations.size(), response.results.size()); ++i) {
    const auto& acl = request.creations[i];
    entries.add(response.results[i].error_code, audited_acl(acl, acl.resource_pattern_type));
  }
}

void audit_objects(const kafka::DeleteAclsRequest& request, const kafka::DeleteAclsResponse& response,
                   AuditEntries& entries) {
  for (std::size_t i = 0; i < std::min(request.filters.size(), response.filter_results.size()); ++i) {
    const auto& result = response.filter_results[i];
    for (const auto& acl : result.matching_acls)
      entries.add(acl.error_code, audited_acl(acl, acl.pattern_type));
    if (result.error_code == 0) continue;
    const auto& filter = request.filters[i];
    entries.add(result.error_code, audit_field("acl_principal", filter.principal_filter.value_or("")) +
                                       audit_field("resource", filter.resource_name_filter.value_or("")));
  }
}

void audit_objects(const kafka::AlterClientQuotasRequest& request,
                   const kafka::AlterClientQuotasResponse& response, AuditEntries& entries) {
  std::map<std::string, std::string> changes;
  for (const auto& entry : request.entries) {
    std::string& list = changes[audited_entity(entry.entity)];
    for (const auto& op : entry.ops)
      append_audited(list, op.remove ? "-" + op.key : fmt::format("{}={}", op.key, op.value));
  }
  for (const auto& result : response.entries) {
    const std::string entity = audited_entity(result.entity);
    entries.add(result.error_code, audit_field("entity", entity) + audit_field("quotas", changes[entity]));
  }
}

void audit_objects(const kafka::AlterUserScramCredentialsRequest& request,
                   const kafka::AlterUserScramCredentialsResponse& response, AuditEntries& entries) {
  std::map<std::string_view, std::string> changes;
  for (const auto& deletion : request.deletions) append_audited(changes[deletion.name], "delete");
  for (const auto& upsertion : request.upsertions) append_audited(changes[upsertion.name], "set");
  for (const auto& result : response.results) {
    entries.add(result.error_code,
                audit_field("user", result.user) + audit_field("password", changes[result.user]));
  }
}

void audit_objects(const kafka::AlterPartitionReassignmentsRequest& /*request*/,
                   const kafka::AlterPartitionReassignmentsResponse& response, AuditEntries& entries) {
  if (response.error_code != 0) return entries.add(response.error_code, "");
  for (const auto& topic : response.responses)
    audit_partitions(audit_field("topic", topic.name), topic.partitions, entries);
}

void audit_objects(const kafka::ElectLeadersRequest& request, const kafka::ElectLeadersResponse& response,
                   AuditEntries& entries) {
  const std::string type = audit_field("election", request.election_type == 0 ? "preferred" : "unclean");
  if (response.error_code != 0) return entries.add(response.error_code, type);
  for (const auto& topic : response.replica_election_results)
    audit_partitions(type + audit_field("topic", topic.topic), topic.partition_result, entries);
}

void audit_objects(const kafka::DeleteGroupsRequest& /*request*/, const kafka::DeleteGroupsResponse& response,
                   AuditEntries& entries) {
  for (const auto& group : response.results)
    entries.add(group.error_code, audit_field("group", group.group_id));
}

void audit_objects(const kafka::OffsetDeleteRequest& request, const kafka::OffsetDeleteResponse& response,
                   AuditEntries& entries) {
  const std::string group = audit_field("group", request.group_id);
  if (response.error_code != 0) return entries.add(response.error_code, group);
  for (const auto& topic : response.topics)
    audit_partitions(group + audit_field("topic", topic.name), topic.partitions, entries);
}

void audit_objects(const kafka::AlterShareGroupOffsetsRequest& request,
                   const kafka::AlterShareGroupOffsetsResponse& response, AuditEntries& entries) {
  const std::string group = audit_field("group", request.group_id);
  if (response.error_code != 0) return entries.add(response.error_code, group);
  for (const auto& topic : response.responses)
    audit_partitions(group + audit_field("topic", topic.topic_name), topic.partitions, entries);
}

void audit_objects(const kafka::DeleteShareGroupOffsetsRequest& request,
                   const kafka::DeleteShareGroupOffsetsResponse& response, AuditEntries& entries) {
  const std::string group = audit_field("group", request.group_id);
  if (response.error_code != 0) return entries.add(response.error_code, group);
  for (const auto& topic : response.responses)
    entries.add(topic.error_code, group + audit_field("topic", topic.topic_name));
}

void audit_objects(const kafka::UpdateFeaturesRequest& request, const kafka::UpdateFeaturesResponse& response,
                   AuditEntries& entries) {
  std::string levels;
  for (const auto& update : request.feature_updates)
    append_audited(levels, fmt::format("{}={}", update.feature, update.max_version_level));
  entries.add(response.error_code, audit_field("features", levels));
}

void audit_objects(const kafka::UnregisterBrokerRequest& request,
                   const kafka::UnregisterBrokerResponse& response, AuditEntries& entries) {
  entries.add(response.error_code, audit_field("node", std::to_string(request.broker_id)));
}

void audit_objects(const kafka::UnregisterControllerRequest& request,
                   const kafka::UnregisterControllerResponse& response, AuditEntries& entries) {
  entries.add(response.error_code, audit_field("node", std::to_string(request.controller_id)));
}

void audit_objects(const kafka::AddRaftVoterRequest& request, const kafka::AddRaftVoterResponse& response,
                   AuditEntries& entries) {
  entries.add(response.error_code, audit_field("node", std::to_string(request.voter_id)));
}

void audit_objects(const kafka::RemoveRaftVoterRequest& request,
                   const kafka::RemoveRaftVoterResponse& response, AuditEntries& entries) {
  entries.add(response.error_code, audit_field("node", std::to_string(request.voter_id)));
}

template <typename Request>
AuditEntries audit_exchange(base::ByteSpan request_bytes, base::ByteSpan response_bytes,
                            std::int16_t version) {
  base::ByteReader request_reader(request_bytes);
  base::ByteReader response_reader(response_bytes);
  const auto request = kafka::decode<Request>(request_reader, version);
  const auto response = kafka::decode<typename Request::Response>(response_reader, version);
  AuditEntries entries;
  // The handler has rejected a malformed request in the same way, and has changed nothing.
  if (!request && response_bytes.empty()) return entries;
  if constexpr (requires { request->validate_only; }) {
    if (request && request->validate_only) return entries;
  }
  if (request && response) {
    audit_objects(*request, *response, entries);
  } else {
    entries.add(AuditEntries::kUnknownResult, audit_field("objects", "unknown"));
  }
  return entries;
}

using AuditExchange = AuditEntries (*)(base::ByteSpan, base::ByteSpan, std::int16_t);

template <typename... Requests>
AuditExchange find_audit(kafka::ApiKey key) {
  AuditExchange found = nullptr;
  ((found = Requests::kApiKey == key ? &audit_exchange<Requests> : found), ...);
  return found;
}

// The request is a copy, because the handler releases the receive buffer.
aio::Task<Reply> handle_audited(const Handler& handler, RequestContext& context, base::Bytes request,
                                AuditExchange audit) {
  const base::MemoryCharge charge = charge_memory(context, request.size());
  Reply reply = co_await handler.handle(context, request);
  const AuditEntries entries = audit(request, reply.bytes, context.api_version);
  co_await entries.write(context, kafka::api_name(handler.key));
  co_return reply;
}

}  // namespace

aio::Task<Reply> handle_and_audit(const Handler& handler, RequestContext& context, base::ByteSpan body) {
  const AuditExchange audit =
      find_audit<kafka::AddRaftVoterRequest, kafka::AlterClientQuotasRequest, kafka::AlterConfigsRequest,
                 kafka::AlterPartitionReassignmentsRequest, kafka::AlterShareGroupOffsetsRequest,
                 kafka::AlterUserScramCredentialsRequest, kafka::CreateAclsRequest,
                 kafka::CreatePartitionsRequest, kafka::CreateTopicsRequest, kafka::DeleteAclsRequest,
                 kafka::DeleteGroupsRequest, kafka::DeleteRecordsRequest,
                 kafka::DeleteShareGroupOffsetsRequest, kafka::DeleteTopicsRequest,
                 kafka::ElectLeadersRequest, kafka::IncrementalAlterConfigsRequest,
                 kafka::OffsetDeleteRequest, kafka::RemoveRaftVoterRequest, kafka::UnregisterBrokerRequest,
                 kafka::UnregisterControllerRequest, kafka::UpdateFeaturesRequest>(handler.key);
  if (audit == nullptr) return handler.handle(context, body);
  return handle_audited(handler, context, base::Bytes(body.begin(), body.end()), audit);
}

}  // namespace penstock::handlers
