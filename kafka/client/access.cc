#include "kafka/client/access.h"

#include <span>

#include "base/text.h"

namespace penstock::kafka {
namespace {

// From number 1 on.
using Names = std::span<const std::string_view>;

Names names_of(AclResource) {
  static constexpr std::string_view kNames[] = {
      "ANY", "TOPIC", "GROUP", "CLUSTER", "TRANSACTIONAL_ID", "DELEGATION_TOKEN", "USER"};
  return kNames;
}

Names names_of(AclPattern) {
  static constexpr std::string_view kNames[] = {"ANY", "MATCH", "LITERAL", "PREFIXED"};
  return kNames;
}

Names names_of(AclPermission) {
  static constexpr std::string_view kNames[] = {"ANY", "DENY", "ALLOW"};
  return kNames;
}

Names names_of(AclOperation) {
  static constexpr std::string_view kNames[] = {"ANY",
                                                "ALL",
                                                "READ",
                                                "WRITE",
                                                "CREATE",
                                                "DELETE",
                                                "ALTER",
                                                "DESCRIBE",
                                                "CLUSTER_ACTION",
                                                "DESCRIBE_CONFIGS",
                                                "ALTER_CONFIGS",
                                                "IDEMPOTENT_WRITE",
                                                "CREATE_TOKENS",
                                                "DESCRIBE_TOKENS",
                                                "TWO_PHASE_COMMIT"};
  return kNames;
}

std::string letters_of(std::string_view name) { return base::replace_all(base::to_upper(name), "_", ""); }

}  // namespace

template <typename Enum>
std::string_view acl_name(Enum value) {
  const std::size_t index = static_cast<std::size_t>(value) - 1;
  return index < names_of(value).size() ? names_of(value)[index] : "UNKNOWN";
}

template <typename Enum>
std::optional<Enum> acl_value(std::string_view name) {
  const Names names = names_of(Enum::kAny);
  const std::string letters = letters_of(name);
  for (std::size_t i = 0; i < names.size(); ++i)
    if (letters_of(names[i]) == letters) return static_cast<Enum>(i + 1);
  return std::nullopt;
}

base::Result<> check_operation(const AclBinding& acl) {
  static const std::map<AclResource, std::string> kOperations = {
      {AclResource::kTopic, "READ, WRITE, CREATE, DELETE, ALTER, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS"},
      {AclResource::kGroup, "READ, DELETE, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS"},
      {AclResource::kCluster,
       "CREATE, ALTER, DESCRIBE, CLUSTER_ACTION, DESCRIBE_CONFIGS, ALTER_CONFIGS, IDEMPOTENT_WRITE"},
      {AclResource::kTransactionalId, "WRITE, DESCRIBE, TWO_PHASE_COMMIT"},
      {AclResource::kToken, "DESCRIBE"},
      {AclResource::kUser, "CREATE_TOKENS, DESCRIBE_TOKENS"}};
  const auto found = kOperations.find(acl.resource);
  if (found == kOperations.end()) return {};
  const std::string names = found->second + ", ALL";
  if ((" " + names + ",").contains(" " + std::string(acl_name(acl.operation)) + ",")) return {};
  return base::fail(base::Errc::kInvalidArgument, "ResourceType " + std::string(acl_name(acl.resource)) +
                                                      " only supports operations [" + names + "]");
}

template std::string_view acl_name(AclResource);
template std::optional<AclResource> acl_value(std::string_view);
template std::string_view acl_name(AclPattern);
template std::optional<AclPattern> acl_value(std::string_view);
template std::string_view acl_name(AclPermission);
template std::optional<AclPermission> acl_value(std::string_view);
template std::string_view acl_name(AclOperation);
template std::optional<AclOperation> acl_value(std::string_view);

}  // namespace penstock::kafka
