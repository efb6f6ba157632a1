// Looks up the revocations of kafka/revocation.h among the ACLs. They apply with or without an authorizer.
//
// Threads: any.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "broker/security/acl_table.h"
#include "kafka/tls/user_certificate.h"

namespace penstock::server {

// Returns the time of the subject's latest revocation, or 0 if it has none.
std::int64_t last_revocation_s(const security::AclTable& acls, std::string_view subject);

// The check keeps `acls` in memory, so do not store it.
kafka::RevocationCheck certificate_check(std::shared_ptr<const security::AclTable> acls);

}  // namespace penstock::server
