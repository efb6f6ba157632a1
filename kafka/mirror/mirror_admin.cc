#include "kafka/mirror/mirror_admin.h"

#include <utility>
#include <vector>

#include <fmt/format.h>

#include "kafka/client/configs.h"
#include "kafka/client/partition_reader.h"
#include "kafka/error_codes.h"
#include "kafka/messages/incremental_alter_configs_request.h"
#include "kafka/messages/incremental_alter_configs_response.h"
#include "kafka/mirror_configs.h"

namespace penstock::mirror {

namespace {

using ConfigValues = std::vector<std::pair<std::string, std::optional<std::string>>>;

// A value of nullopt deletes the config.
aio::Task<base::Result<>> alter_configs(kafka::AdminClient& admin, std::int8_t type, std::string resource,
                                        ConfigValues values) {
  kafka::IncrementalAlterConfigsRequest request;
  auto& altered = request.resources.emplace_back();
  altered.resource_type = type;
  altered.resource_name = std::move(resource);
  for (const auto& [name, value] : values)
    altered.configs.push_back(
        {.name = name, .config_operation = value ? kafka::kConfigSet : kafka::kConfigDelete, .value = value});
  CO_TRY_ASSIGN(const auto response, co_await admin.incremental_alter_configs(std::move(request)));
  for (const auto& row : response.responses) {
    if (row.error_code == kafka::to_wire(kafka::ErrorCode::kClusterAuthorizationFailed))
      co_return base::fail(
          base::Errc::kPermissionDenied,
          "changing a mirror requires the permissions AlterConfigs and ClusterAction on the cluster");
    CO_TRY(kafka::check_error_code(row.error_code, row.error_message));
  }
  co_return base::Result<>{};
}

}  // namespace

aio::Task<base::Result<std::map<std::string, std::string>>> read_specs(kafka::AdminClient& admin) {
  CO_TRY_ASSIGN(const auto found,
                co_await view::describe_configs(admin, {.owner = view::ConfigOwner::kBroker, .names = {""}}));
  if (found[0].error) co_return base::fail(*found[0].error);
  std::map<std::string, std::string> specs;
  for (const view::Config& config : found[0].configs) {
    if (config.name.starts_with(kafka::kMirrorSpecPrefix))
      specs[config.name.substr(kafka::kMirrorSpecPrefix.size())] = config.value.value_or("");
  }
  co_return specs;
}

aio::Task<base::Result<>> write_mirror(kafka::AdminClient& admin, std::string name, Spec spec,
                                       std::optional<std::string> source) {
  CO_TRY(validate_mirror_name(name));
  CO_TRY(validate_spec(spec));
  ConfigValues values = {{std::string(kafka::kMirrorSpecPrefix) + name, spec_text(spec)}};
  if (source) values.emplace_back(std::string(kafka::kMirrorSourcePrefix) + name, std::move(source));
  co_return co_await alter_configs(admin, kafka::kResourceBroker, "", std::move(values));
}

aio::Task<base::Result<>> delete_mirror(kafka::AdminClient& admin, std::string name) {
  return alter_configs(admin, kafka::kResourceBroker, "",
                       {{std::string(kafka::kMirrorSpecPrefix) + name, std::nullopt},
                        {std::string(kafka::kMirrorSourcePrefix) + name, std::nullopt}});
}

aio::Task<base::Result<>> restart_topic(kafka::AdminClient& admin, std::string topic) {
  return alter_configs(admin, kafka::kResourceTopic, std::move(topic),
                       {{std::string(kafka::kMirrorStoppedConfig), std::nullopt}});
}

aio::Task<base::Result<MirrorStates>> read_states(kafka::AdminClient& admin) {
  kafka::PartitionReader reader(admin, {std::string(kafka::kMirrorStateTopic), 0});
  const auto end = co_await reader.list_offset(kafka::LogBound::kEnd);
  if (end ? *end == 0 : end.error().code() == base::Errc::kNotFound) co_return MirrorStates{};
  if (!end) co_return base::fail(end.error());
  CO_TRY_ASSIGN(const kafka::FetchedBatches fetched, co_await reader.fetch(*end - 1, false));
  if (fetched.records.bytes.empty())
    co_return base::fail(base::Errc::kUnavailable, "the leader of __penstock_mirror has returned no record");
  co_return decode_states(fetched.records.bytes);
}

}  // namespace penstock::mirror
