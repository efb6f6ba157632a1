#include "broker/controller/mirror_change.h"

#include <fmt/format.h>

#include "kafka/restore_configs.h"
#include "kafka/topic_lifecycle.h"

namespace penstock::metadata {

namespace {

std::string_view value_or_empty(const Configs& configs, std::string_view name) {
  const auto found = configs.find(name);
  return found == configs.end() ? std::string_view() : found->second;
}

}  // namespace

Refused check_mirror_change(const Configs& from, const Configs& to, bool is_from_mirror) {
  // Two jobs may both have found the topic without an owner.
  const std::string_view owner = value_or_empty(from, kafka::kReadOnlyConfig);
  if (!kafka::lifecycle::may_change_owner(owner, value_or_empty(to, kafka::kReadOnlyConfig)))
    return {kafka::ErrorCode::kPolicyViolation, fmt::format("The topic already belongs to {}.", owner)};
  if (!from.contains(kafka::kMirrorOriginConfig)) return {};
  const std::string_view mirror = kafka::mirror_of_owner(owner);
  if (is_from_mirror) {
    // A request of a former coordinator may arrive late.
    if (!mirror.empty() || from == to) return {};
    return {kafka::ErrorCode::kPolicyViolation,
            "The topic was promoted, so its mirror can no longer change it."};
  }
  if (!mirror.empty() &&
      value_or_empty(from, kafka::kReadOnlyConfig) != value_or_empty(to, kafka::kReadOnlyConfig)) {
    return {
        kafka::ErrorCode::kPolicyViolation,
        fmt::format(
            "The topic is read-only until it is promoted with `penstock mirror promote {} --topic TOPIC`.",
            mirror)};
  }
  for (const std::string_view name : kafka::kMirroredConfigs) {
    if (mirror.empty() || value_or_empty(from, name) == value_or_empty(to, name)) continue;
    return {kafka::ErrorCode::kPolicyViolation,
            fmt::format("The mirror {} copies {} from its source. Change it there, or promote the topic.",
                        mirror, name)};
  }
  return {};
}

}  // namespace penstock::metadata
