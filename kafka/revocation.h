// A record that the credentials of a user were revoked. The operator stores it as an ACL that matches no
// request, and brokers enforce it. See docs/adr/0049-revocation.md.
//
// Threads: values and pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace penstock::kafka {

struct Revocation {
  // This is a SASL user name, or the subject of a certificate, such as "CN=api".
  std::string subject;
  // Certificates that were issued in this second since the Unix epoch, or earlier, are revoked.
  std::int64_t time_s = 0;
  std::string cause;

  // Returns nothing if the ACL is not a revocation.
  static std::optional<Revocation> from_acl(std::string_view principal, std::string_view resource_name);
  static std::string acl_principal(std::string_view subject);
  // The resource has the type DelegationToken.
  std::string acl_resource_name() const;

  friend auto operator<=>(const Revocation&, const Revocation&) = default;
};

}  // namespace penstock::kafka
