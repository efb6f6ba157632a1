#include "broker/metadata/tiering_validation.h"

#include <algorithm>
#include <optional>
#include <string_view>

#include <fmt/format.h>

#include "base/config_text.h"

namespace penstock::metadata {
namespace {

constexpr std::int64_t kLocalRetentionInherited = -2;

std::unexpected<base::Error> invalid_tiering(std::string message) {
  return base::fail(base::Errc::kInvalidArgument, std::move(message));
}

// Returns nothing if the stored value is unreadable.
std::optional<bool> flag_in(const Configs& configs, std::string_view name) {
  const auto found = configs.find(name);
  return found == configs.end() ? false : base::parse_config_boolean(found->second);
}

bool concerns_tiering(std::string_view name) {
  return name.starts_with("remote.") || name.contains("retention.") || name == "cleanup.policy";
}

// `unit` is "ms" or "bytes". `value_of` returns the text of a topic config.
template <typename ValueOf>
base::Result<> validate_tiered_limits(const ValueOf& value_of, std::string_view unit, bool is_copy_disabled) {
  const std::string total_name = fmt::format("retention.{}", unit);
  const std::string local_name = "local." + total_name;
  const std::string lag_name = fmt::format("remote.copy.lag.{}", unit);
  const auto total = base::parse_config_integer(base::ConfigType::kLong, value_of(total_name));
  const auto local = base::parse_config_integer(base::ConfigType::kLong, value_of(local_name));
  const auto lag = base::parse_config_integer(base::ConfigType::kLong, value_of(lag_name));
  if (!total || !local || !lag) return {};  // Brokers suspend tiering until an unreadable value is corrected.
  const auto refuse = [](std::string_view name, std::int64_t value, std::string_view why) {
    return invalid_tiering(fmt::format("Invalid value {} for configuration {}: {}", value, name, why));
  };
  if (*total >= 0 && *local == -1)
    return refuse(local_name, *local,
                  fmt::format("Value must not be -1 as {} value is set as {}.", total_name, *total));
  if (*total >= 0 && *local > *total)
    return refuse(local_name, *local,
                  fmt::format("Value must not be more than {} property value: {}", total_name, *total));
  const std::int64_t effective = *local == kLocalRetentionInherited ? *total : *local;
  if (effective >= 0 && *lag > effective)
    return refuse(lag_name, *lag,
                  fmt::format("Value must not exceed {} (effective value: {})", local_name, effective));
  if (!is_copy_disabled || effective == *total) return {};
  return invalid_tiering(
      fmt::format("When `remote.log.copy.disable` is set to true, the `{}` and `{}` must be set to the "
                  "identical value because there will be no more logs copied to the remote storage.",
                  local_name, total_name));
}

}  // namespace

base::Result<> validate_tiering(const BrokerConfigView& view, const MetadataImage& image,
                                const Configs& before, const Configs& after,
                                const std::set<std::string>& touched) {
  const std::optional<bool> is_enabled = flag_in(after, "remote.storage.enable");
  if (is_enabled == false && flag_in(before, "remote.storage.enable") == true &&
      flag_in(after, "remote.log.delete.on.disable") != true) {
    return invalid_tiering(
        "It is invalid to disable remote storage without deleting remote data. If you want to keep the "
        "remote data "
        "and turn to read only, please set `remote.storage.enable=true,remote.log.copy.disable=true`. If you "
        "want to "
        "disable remote storage and delete all remote data, please set "
        "`remote.storage.enable=false,remote.log.delete.on.disable=true`.");
  }
  if (is_enabled != true || std::ranges::none_of(touched, concerns_tiering)) return {};
  if (!view.has_tiered_storage()) {
    if (!touched.contains("remote.storage.enable")) return {};
    return invalid_tiering(
        "Tiered Storage functionality is disabled in the broker. Topic cannot be configured with "
        "remote log storage.");
  }
  const auto value_of = [&](std::string_view name) {
    const auto own = after.find(name);
    return own == after.end() ? view.topic_value(image, "", name).text : own->second;
  };
  if (value_of("cleanup.policy").contains("compact")) {
    return invalid_tiering(
        "Remote log storage only supports topics with cleanup.policy=delete or cleanup.policy being "
        "an empty list.");
  }
  const bool is_copy_disabled = flag_in(after, "remote.log.copy.disable") == true;
  TRY(validate_tiered_limits(value_of, "bytes", is_copy_disabled));
  return validate_tiered_limits(value_of, "ms", is_copy_disabled);
}

}  // namespace penstock::metadata
