#include "kafka/revocation.h"

#include <charconv>

#include "base/text.h"

namespace penstock::kafka {
namespace {

constexpr std::string_view kRevokedPrincipalType = "Revoked:";
constexpr std::string_view kRevocationResourcePrefix = "penstock.revocation";
// This is the end of the year 9999. The limit keeps arithmetic in milliseconds from overflowing.
constexpr std::int64_t kRevocationTimeSecondsMax = 253'402'300'799;

}  // namespace

std::optional<Revocation> Revocation::from_acl(std::string_view principal, std::string_view resource_name) {
  const auto parts = base::split(resource_name, '/');
  if (!principal.starts_with(kRevokedPrincipalType) || parts.size() != 3 ||
      parts[0] != kRevocationResourcePrefix)
    return std::nullopt;
  Revocation revocation{.subject = std::string(principal.substr(kRevokedPrincipalType.size())),
                        .cause = std::string(parts[2])};
  // The operator deletes an ACL by its name, so each revocation must have only one spelling.
  std::from_chars(parts[1].begin(), parts[1].end(), revocation.time_s);
  if (revocation.time_s <= 0 || revocation.time_s > kRevocationTimeSecondsMax ||
      revocation.acl_resource_name() != resource_name)
    return std::nullopt;
  return revocation;
}

std::string Revocation::acl_principal(std::string_view subject) {
  return std::string(kRevokedPrincipalType).append(subject);
}

std::string Revocation::acl_resource_name() const {
  return std::string(kRevocationResourcePrefix) + "/" + std::to_string(time_s) + "/" + cause;
}

}  // namespace penstock::kafka
