#include "broker/security/acl.h"

#include "broker/security/address_range.h"

namespace penstock::security {

namespace {

template <typename Enum>
bool is_between(Enum value, Enum first, Enum last) {
  return first <= value && value <= last;
}

template <typename Enum>
bool picks(Enum wanted, Enum value) {
  return wanted == Enum::kAny || wanted == value;
}
bool picks(const std::optional<std::string>& wanted, const std::string& value) {
  return !wanted || *wanted == value;
}

}  // namespace

bool AclFilter::is_known() const {
  return is_between(kind, ResourceKind::kAny, ResourceKind::kUser) &&
         is_between(pattern, Pattern::kAny, Pattern::kPrefixed) &&
         is_between(operation, Operation::kAny, Operation::kTwoPhaseCommit) &&
         is_between(permission, Permission::kAny, Permission::kAllow);
}

bool AclFilter::matches(const Acl& acl) const {
  if (!picks(kind, acl.kind) || !picks(operation, acl.operation) || !picks(permission, acl.permission) ||
      !picks(principal, acl.principal) || !picks(host, acl.host))
    return false;
  if (pattern != Pattern::kMatch) return picks(pattern, acl.pattern) && picks(name, acl.name);
  if (picks(name, acl.name)) return true;
  return acl.pattern == Pattern::kPrefixed ? name->starts_with(acl.name) : acl.name == kWildcard;
}

std::string fault_of(const Acl& acl) {
  if (!is_between(acl.kind, ResourceKind::kTopic, ResourceKind::kUser))
    return "Invalid resource type for an ACL.";
  if (!is_between(acl.pattern, Pattern::kLiteral, Pattern::kPrefixed))
    return "The pattern type must be LITERAL or PREFIXED.";
  if (!is_between(acl.operation, Operation::kAll, Operation::kTwoPhaseCommit))
    return "Invalid operation for an ACL.";
  if (!is_between(acl.permission, Permission::kDeny, Permission::kAllow))
    return "The permission type must be ALLOW or DENY.";
  if (acl.kind == ResourceKind::kCluster && acl.name != kClusterResource)
    return "The resource name of the CLUSTER resource must be kafka-cluster.";
  if (acl.name.empty()) return "The resource name is empty.";
  if (!acl.principal.contains(':')) return "The principal must have a type, as in User:alice.";
  if (acl.host.empty()) return "The host is empty. Use * to match any host.";
  if (acl.host.contains('/') && !AddressRange::parse(acl.host))
    return "The host is not a valid CIDR range, such as 10.0.0.0/8 or 2001:db8::/32.";
  return {};
}

}  // namespace penstock::security
