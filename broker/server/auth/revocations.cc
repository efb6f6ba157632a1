#include "broker/server/auth/revocations.h"

#include <algorithm>
#include <utility>

#include "kafka/revocation.h"

namespace penstock::server {

std::int64_t last_revocation_s(const security::AclTable& acls, std::string_view subject) {
  const security::AclFilter filter{.kind = security::ResourceKind::kDelegationToken,
                                   .principal = kafka::Revocation::acl_principal(subject)};
  std::int64_t last_s = 0;
  acls.find(filter, [&last_s](const security::AclTable::Entry& entry) {
    if (const auto revocation = kafka::Revocation::from_acl(entry.acl.principal, entry.acl.name))
      last_s = std::max(last_s, revocation->time_s);
  });
  return last_s;
}

kafka::RevocationCheck certificate_check(std::shared_ptr<const security::AclTable> acls) {
  return [acls = std::move(acls)](const kafka::UserCertificate& certificate) {
    const std::int64_t last_s = last_revocation_s(*acls, certificate.subject);
    return last_s > 0 && certificate.issued_s <= last_s;
  };
}

}  // namespace penstock::server
