#include "broker/backup/settings.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include "base/quantity_words.h"
#include "broker/metadata/image_builder.h"
#include "broker/metadata/min_isr.h"
#include "broker/metadata/scram_keys.h"
#include "kafka/error_codes.h"
#include "kafka/messages/alter_client_quotas_request.h"
#include "kafka/messages/alter_client_quotas_response.h"
#include "kafka/messages/alter_user_scram_credentials_request.h"
#include "kafka/messages/alter_user_scram_credentials_response.h"
#include "kafka/messages/create_acls_request.h"
#include "kafka/messages/create_acls_response.h"
#include "kafka/revocation.h"

namespace penstock::backup {

namespace {

using metadata::ResourceType;

constexpr std::size_t kAclsPerRequest = 1000;

// Listeners, keys, throttles and the state of jobs belong to the brokers of one cluster.
bool is_portable(const kafka::ConfigRecord& config) {
  static constexpr std::array<std::string_view, 10> kOwnParts = {"listener",
                                                                 "penstock.remote.clone.",
                                                                 "ssl.",
                                                                 "sasl.",
                                                                 "password",
                                                                 "secret",
                                                                 "throttled.rate",
                                                                 "penstock.backup.",
                                                                 "penstock.restore.",
                                                                 "penstock.mirror."};
  const auto type = static_cast<ResourceType>(config.resource_type);
  if (type != ResourceType::kBroker) return type != ResourceType::kTopic;
  return config.resource_name.empty() &&
         std::ranges::none_of(kOwnParts, [&](std::string_view part) { return config.name.contains(part); });
}

// Sends a request to the controller through this broker, and checks each row of the response.
template <typename Request, typename Row>
aio::Task<base::Result<>> send_setting(ClusterClient& cluster, std::string what, Request request,
                                       std::vector<Row> Request::Response::* rows) {
  co_return co_await cluster.retry("cannot restore " + what, [&]() -> aio::Task<base::Result<>> {
    CO_TRY_ASSIGN(const auto response, co_await cluster.call(cluster.self(), request));
    if ((response.*rows).empty()) co_return incomplete_response();
    for (const Row& row : response.*rows) {
      if (row.error_code == kafka::to_wire(kafka::ErrorCode::kSecurityDisabled))
        co_return base::fail(base::Errc::kUnsupported, "this cluster has no authorizer");
      CO_TRY(check_response(row.error_code, row.error_message));
    }
    co_return base::Result<>{};
  });
}

aio::Task<base::Result<>> restore_user(ClusterClient& cluster, const kafka::UserScramCredentialRecord& user) {
  const auto mechanism = metadata::read_mechanism(user.mechanism);
  if (mechanism && cluster.image()->find_scram(user.name, *mechanism) != nullptr) co_return base::Result<>{};
  kafka::AlterUserScramCredentialsRequest request;
  request.upsertions.push_back(
      {.name = user.name,
       .mechanism = user.mechanism,
       .iterations = user.iterations,
       .salt = user.salt,
       .salted_password = metadata::pack_scram_keys(user.stored_key, user.server_key)});
  co_return co_await send_setting(cluster, "the user " + user.name, std::move(request),
                                  &kafka::AlterUserScramCredentialsResponse::results);
}

aio::Task<base::Result<>> restore_quota(ClusterClient& cluster, const kafka::ClientQuotaRecord& quota) {
  const auto existing = cluster.image()->quotas();
  const auto entity = security::read_entity(quota.entity);
  if (entity && existing->find(*entity, quota.key)) co_return base::Result<>{};
  kafka::AlterClientQuotasRequest request;
  auto& entry = request.entries.emplace_back();
  for (const auto& part : quota.entity)
    entry.entity.push_back({.entity_type = part.entity_type, .entity_name = part.entity_name});
  entry.ops.push_back({.key = quota.key, .value = quota.value});
  co_return co_await send_setting(cluster, "the quota " + quota.key, std::move(request),
                                  &kafka::AlterClientQuotasResponse::entries);
}

aio::Task<base::Result<>> restore_acls(ClusterClient& cluster, const metadata::Records& settings) {
  std::vector<kafka::CreateAclsRequest> requests;
  for (const metadata::Record& record : settings) {
    const auto* acl = std::get_if<kafka::AccessControlEntryRecord>(&record);
    if (acl == nullptr) continue;
    if (requests.empty() || requests.back().creations.size() == kAclsPerRequest) requests.emplace_back();
    requests.back().creations.push_back({.resource_type = acl->resource_type,
                                         .resource_name = acl->resource_name,
                                         .resource_pattern_type = acl->pattern_type,
                                         .principal = acl->principal,
                                         .host = acl->host,
                                         .operation = acl->operation,
                                         .permission_type = acl->permission_type});
  }
  for (kafka::CreateAclsRequest& request : requests)
    CO_TRY(
        co_await send_setting(cluster, "the ACLs", std::move(request), &kafka::CreateAclsResponse::results));
  co_return base::Result<>{};
}

void account_for_kept_config(const kafka::ConfigRecord& config, std::string_view here, Progress& progress) {
  progress.record(account::State::kMissing, "Config/" + config.name,
                  fmt::format("This cluster keeps its own {}={}. The source had {}.", config.name, here,
                              config.value.value_or("")));
}

// A cluster may store the ACLs that another node sends, although it does not enforce them.
bool has_authorizer(const JobContext& job) {
  return std::ranges::any_of(job.configs.describe_broker(*job.cluster.image(), job.cluster.self()),
                             [](const metadata::ConfigEntry& config) {
                               return config.name == "authorizer.class.name" &&
                                      config.value.value_or("") != "";
                             });
}

// Brokers enforce a revocation without an authorizer.
bool needs_authorizer(const metadata::Record& record) {
  const auto* acl = std::get_if<kafka::AccessControlEntryRecord>(&record);
  return acl != nullptr && !kafka::Revocation::from_acl(acl->principal, acl->resource_name);
}

template <typename Record>
std::string count_records(const metadata::Records& settings, std::string_view thing) {
  return base::counted(
      std::ranges::count_if(settings,
                            [](const auto& record) { return std::holds_alternative<Record>(record); }),
      thing);
}

}  // namespace

void withhold_unenforced_access(JobContext& job, metadata::Records& settings) {
  if (std::ranges::none_of(settings, needs_authorizer) || has_authorizer(job)) return;
  job.progress.record(
      account::State::kMissing, "Acls",
      fmt::format("This cluster has no authorizer, so every client has full access. The backup's ACLs and {} "
                  "are not restored. To get them, restore into a cluster with authorization.",
                  count_records<kafka::UserScramCredentialRecord>(settings, "SCRAM credential")));
  std::erase_if(settings, [](const metadata::Record& record) {
    return needs_authorizer(record) || std::holds_alternative<kafka::UserScramCredentialRecord>(record);
  });
}

void account_for_settings(ClusterClient& cluster, const metadata::Records& settings, Progress& progress) {
  using account::State;
  const metadata::ImagePtr image = cluster.image();
  for (const metadata::Record& record : settings) {
    const auto* config = std::get_if<kafka::ConfigRecord>(&record);
    if (config == nullptr) continue;
    const auto& configs =
        image->configs({static_cast<ResourceType>(config->resource_type), config->resource_name});
    const auto here = configs.find(config->name);
    const bool is_replaced =
        config->name == metadata::kMinIsr && here != configs.end() && here->second == "1";
    if (here != configs.end() && here->second != config->value && !is_replaced)
      account_for_kept_config(*config, here->second, progress);
  }
  progress.record(State::kIncluded, "Acls",
                  count_records<kafka::AccessControlEntryRecord>(settings, "ACL") + ".");
  progress.record(State::kIncluded, "Users",
                  fmt::format("{} and {}. Those that this cluster already has keep their values.",
                              count_records<kafka::UserScramCredentialRecord>(settings, "SCRAM credential"),
                              count_records<kafka::ClientQuotaRecord>(settings, "quota")));
  progress.record(
      State::kIncluded, "Configs",
      count_records<kafka::ConfigRecord>(settings, "config") + " of groups, client metrics and all brokers.");
  progress.record(
      State::kOmitted, "Configs",
      "A backup has no configs of single brokers or listeners, feature levels, Secrets or resources.");
}

bool is_setting(const metadata::Record& record) {
  if (const auto* config = std::get_if<kafka::ConfigRecord>(&record)) return is_portable(*config);
  return std::holds_alternative<kafka::AccessControlEntryRecord>(record) ||
         std::holds_alternative<kafka::UserScramCredentialRecord>(record) ||
         std::holds_alternative<kafka::ClientQuotaRecord>(record);
}

base::Result<std::vector<std::string>> capture_settings(const metadata::MetadataImage& image,
                                                        bool (*is_selected)(const metadata::Record&)) {
  std::vector<std::string> settings;
  TRY(metadata::ImageBuilder::take_apart(image, [&](const metadata::Record& record) -> base::Result<> {
    if (!is_selected(record)) return {};
    TRY_ASSIGN(const base::Bytes encoded, metadata::encode_record(record));
    settings.emplace_back(base::as_text(encoded));
    return {};
  }));
  return settings;
}

base::Result<metadata::Records> decode_settings(const std::vector<std::string>& settings) {
  metadata::Records records;
  for (const std::string& setting : settings) {
    TRY_ASSIGN(metadata::Record record, metadata::decode_record(base::as_bytes(setting)));
    records.push_back(std::move(record));
  }
  return records;
}

aio::Task<base::Result<>> restore_configs(ClusterClient& cluster, const metadata::Records& settings,
                                          Progress& progress) {
  const metadata::ImagePtr image = cluster.image();
  std::map<metadata::Resource, ClusterClient::ConfigChanges> missing;
  for (const metadata::Record& record : settings) {
    const auto* config = std::get_if<kafka::ConfigRecord>(&record);
    if (config == nullptr) continue;
    const metadata::Resource resource{static_cast<ResourceType>(config->resource_type),
                                      config->resource_name};
    if (!image->configs(resource).contains(config->name)) missing[resource][config->name] = config->value;
  }
  for (const auto& [resource, changes] : missing) {
    const bool is_default = resource.type == ResourceType::kBroker;
    const base::Result<> altered = co_await (is_default ? cluster.set_cluster_configs(changes)
                                                        : cluster.alter_configs(resource, changes));
    if (!altered && altered.error().code() != base::Errc::kInvalidArgument) co_return altered;
    if (!altered)
      progress.record(account::State::kMissing, "Configs",
                      "Some configs were not restored: " + altered.error().what());
  }
  co_return base::Result<>{};
}

aio::Task<base::Result<>> restore_min_isr(ClusterClient& cluster, const metadata::Records& settings,
                                          Progress& progress) {
  const std::string name(metadata::kMinIsr);
  const std::string here = cluster_config(*cluster.image(), name);
  for (const metadata::Record& record : settings) {
    const auto* config = std::get_if<kafka::ConfigRecord>(&record);
    if (config == nullptr || config->name != name || !config->value || config->value == here) continue;
    if (here == "1") co_return co_await cluster.set_cluster_configs({{name, config->value}});
    account_for_kept_config(*config, here, progress);
  }
  co_return base::Result<>{};
}

aio::Task<base::Result<>> restore_access(ClusterClient& cluster, const metadata::Records& settings) {
  for (const metadata::Record& record : settings) {
    if (const auto* user = std::get_if<kafka::UserScramCredentialRecord>(&record))
      CO_TRY(co_await restore_user(cluster, *user));
    if (const auto* quota = std::get_if<kafka::ClientQuotaRecord>(&record))
      CO_TRY(co_await restore_quota(cluster, *quota));
  }
  const base::Result<> acls = co_await restore_acls(cluster, settings);
  // Only revocations are left for a cluster without an authorizer, and one without an operator has no use for
  // them.
  co_return !acls && acls.error().code() == base::Errc::kUnsupported ? base::Result<>{} : acls;
}

}  // namespace penstock::backup
