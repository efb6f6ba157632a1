#include "kafka/client/access_admin.h"

#include <utility>

#include "kafka/client/admin_call.h"
#include "kafka/messages/alter_client_quotas_request.h"
#include "kafka/messages/alter_client_quotas_response.h"
#include "kafka/messages/alter_user_scram_credentials_request.h"
#include "kafka/messages/alter_user_scram_credentials_response.h"
#include "kafka/messages/create_acls_request.h"
#include "kafka/messages/create_acls_response.h"
#include "kafka/messages/delete_acls_request.h"
#include "kafka/messages/delete_acls_response.h"
#include "kafka/messages/describe_acls_request.h"
#include "kafka/messages/describe_acls_response.h"
#include "kafka/messages/describe_client_quotas_request.h"
#include "kafka/messages/describe_client_quotas_response.h"
#include "kafka/messages/describe_user_scram_credentials_request.h"
#include "kafka/messages/describe_user_scram_credentials_response.h"

namespace penstock::kafka {

using aio::Task;
using base::Errc;
using base::Result;

namespace {

// match_type of DescribeClientQuotas.
constexpr std::int8_t kMatchName = 0;
constexpr std::int8_t kMatchDefault = 1;
constexpr std::int8_t kMatchAny = 2;

Result<> check(const auto& row) { return check_error_code(row.error_code, row.error_message); }

Result<> check_each(const auto& rows) {
  for (const auto& row : rows) TRY(check(row));
  return {};
}

void write_filter(const AclBinding& filter, auto& row) {
  row.resource_type_filter = std::to_underlying(filter.resource);
  row.resource_name_filter = filter.name;
  row.pattern_type_filter = std::to_underlying(filter.pattern);
  row.principal_filter = filter.principal;
  row.host_filter = filter.host;
  row.operation = std::to_underlying(filter.operation);
  row.permission_type = std::to_underlying(filter.permission);
}

// The protocol's default has no name.
std::optional<std::string> quota_name(const std::optional<std::string>& name) {
  return name == "" ? std::nullopt : name;
}

}  // namespace

Task<Result<AclBindings>> KafkaAccessAdmin::describe_acls(AclBinding filter) {
  DescribeAclsRequest request;
  write_filter(filter, request);
  CO_TRY_ASSIGN(const auto response, co_await client_.ask_broker(kNoNode, std::move(request)));
  CO_TRY(check(response));
  AclBindings acls;
  for (const auto& one : response.resources) {
    for (const auto& acl : one.acls) {
      acls.insert({AclResource{one.resource_type}, one.resource_name, AclPattern{one.pattern_type},
                   acl.principal, acl.host, AclOperation{acl.operation}, AclPermission{acl.permission_type}});
    }
  }
  co_return acls;
}

Task<Result<>> KafkaAccessAdmin::create_acls(AclBindings acls) {
  CreateAclsRequest request;
  for (const AclBinding& acl : acls) {
    request.creations.push_back({std::to_underlying(acl.resource), acl.name.value_or(""),
                                 std::to_underlying(acl.pattern), acl.principal.value_or(""),
                                 acl.host.value_or(""), std::to_underlying(acl.operation),
                                 std::to_underlying(acl.permission)});
  }
  CO_TRY_ASSIGN(const auto response, co_await client_.ask_broker(kNoNode, std::move(request)));
  co_return check_each(response.results);
}

Task<Result<>> KafkaAccessAdmin::delete_acls(AclBindings filters) {
  DeleteAclsRequest request;
  for (const AclBinding& filter : filters) write_filter(filter, request.filters.emplace_back());
  CO_TRY_ASSIGN(const auto response, co_await client_.ask_broker(kNoNode, std::move(request)));
  for (const auto& result : response.filter_results) CO_TRY(check_each(result.matching_acls));
  co_return check_each(response.filter_results);
}

Task<Result<AccessAdmin::PasswordsByUser>> KafkaAccessAdmin::describe_passwords(
    std::optional<std::string> user) {
  DescribeUserScramCredentialsRequest request;
  if (user) request.users->push_back({*user});
  CO_TRY_ASSIGN(const auto response, co_await client_.ask_broker(kNoNode, std::move(request)));
  CO_TRY(check(response));
  PasswordsByUser found;
  for (const auto& result : response.results) {
    if (result.error_code != to_wire(ErrorCode::kResourceNotFound)) CO_TRY(check(result));
    for (const auto& info : result.credential_infos)
      found[result.user][ScramMechanism{info.mechanism}] = info.iterations;
  }
  co_return found;
}

Task<Result<>> KafkaAccessAdmin::alter_passwords(std::string user, PasswordChanges changes) {
  AlterUserScramCredentialsRequest request;
  for (const auto& [mechanism, password] : changes) {
    if (!password) {
      request.deletions.push_back({user, std::to_underlying(mechanism)});
      continue;
    }
    const base::Bytes salt(password->salt.begin(), password->salt.end());
    request.upsertions.push_back({user, std::to_underlying(mechanism), password->iterations, salt,
                                  salt_password(mechanism, password->text, salt, password->iterations)});
  }
  CO_TRY_ASSIGN(const auto response, co_await client_.ask_broker(kNoNode, std::move(request)));
  co_return check_each(response.results);
}

Task<Result<AccessAdmin::RatesByOwner>> KafkaAccessAdmin::describe_quotas(QuotaOwner filter) {
  DescribeClientQuotasRequest request;
  request.strict = true;
  for (const auto& [type, name] : filter) {
    const std::int8_t match = !name ? kMatchAny : name->empty() ? kMatchDefault : kMatchName;
    request.components.push_back({type, match, quota_name(name)});
  }
  CO_TRY_ASSIGN(const auto response, co_await client_.ask_broker(kNoNode, std::move(request)));
  CO_TRY(check(response));
  RatesByOwner found;
  if (!response.entries) co_return found;
  for (const auto& entry : *response.entries) {
    QuotaOwner owner;
    for (const auto& part : entry.entity) owner[part.entity_type] = part.entity_name.value_or("");
    for (const auto& rate : entry.values) found[owner][rate.key] = rate.value;
  }
  co_return found;
}

Task<Result<>> KafkaAccessAdmin::alter_quotas(QuotaOwner owner, QuotaChanges changes) {
  AlterClientQuotasRequest request;
  auto& entry = request.entries.emplace_back();
  for (const auto& [type, name] : owner) entry.entity.push_back({type, quota_name(name)});
  for (const auto& [key, rate] : changes) entry.ops.push_back({key, rate.value_or(0), !rate});
  CO_TRY_ASSIGN(const auto response, co_await client_.ask_broker(kNoNode, std::move(request)));
  co_return check_each(response.entries);
}

}  // namespace penstock::kafka
