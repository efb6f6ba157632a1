// An ACL, a filter that picks some, and both as messages and records have them.
//
// Threads: values. Source: KIP-11, KIP-140, KIP-290 (prefixes).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "broker/security/authorizer.h"

namespace penstock::security {

// As the protocol numbers them. kAny and kMatch are for filters.
enum class Pattern : std::int8_t { kAny = 1, kMatch = 2, kLiteral = 3, kPrefixed = 4 };
enum class Permission : std::int8_t { kAny = 1, kDeny = 2, kAllow = 3 };

inline constexpr std::string_view kWildcard = "*";  // As a literal name, and as a host.
inline constexpr std::string_view kEverybody = "User:*";

struct Acl {
  ResourceKind kind{};
  std::string name;
  Pattern pattern{};
  std::string principal;
  std::string host;
  Operation operation{};
  Permission permission{};

  friend auto operator<=>(const Acl&, const Acl&) = default;
};

// What is nullopt or kAny picks all.
struct AclFilter {
  ResourceKind kind = ResourceKind::kAny;
  std::optional<std::string> name;
  Pattern pattern = Pattern::kAny;  // kMatch: all that count for a resource of that name.
  std::optional<std::string> principal;
  std::optional<std::string> host;
  Operation operation = Operation::kAny;
  Permission permission = Permission::kAny;

  // Whether the protocol has each of its numbers.
  bool is_known() const;
  bool matches(const Acl& acl) const;
};

// Why it cannot be made, for people; empty when it can.
std::string fault_of(const Acl& acl);

// Messages differ in what they call the pattern.
template <typename Message>
Acl read_acl(const Message& from, std::int8_t pattern) {
  return {ResourceKind{from.resource_type},
          from.resource_name,
          Pattern{pattern},
          from.principal,
          from.host,
          Operation{from.operation},
          Permission{from.permission_type}};
}
template <typename Message>
AclFilter read_filter(const Message& from) {
  return {ResourceKind{from.resource_type_filter},
          from.resource_name_filter,
          Pattern{from.pattern_type_filter},
          from.principal_filter,
          from.host_filter,
          Operation{from.operation},
          Permission{from.permission_type}};
}
// Sets the fields about the resource, those about who may do what, or both: what the message has.
template <typename Message>
Message write_acl(const Acl& acl, Message to = {}) {
  if constexpr (requires { to.resource_type; }) {
    to.resource_type = std::to_underlying(acl.kind);
    to.resource_name = acl.name;
    to.pattern_type = std::to_underlying(acl.pattern);
  }
  if constexpr (requires { to.principal; }) {
    to.principal = acl.principal;
    to.host = acl.host;
    to.operation = std::to_underlying(acl.operation);
    to.permission_type = std::to_underlying(acl.permission);
  }
  return to;
}

}  // namespace penstock::security
