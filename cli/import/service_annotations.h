// Classifies the annotations of the old cluster's Services and routes. The import reports each one that is
// not known to be harmless, so a gap in these rules causes a finding, not a silent change.
//
// Threads: pure functions.
#pragma once

#include <string_view>

namespace penstock::importer {

// Returns whether the annotation is known to have the same effect on a new Service, and none on the old one.
bool is_harmless_annotation(std::string_view key);
// Returns whether the annotation appears to assign a DNS name to one Service.
bool claims_dns_name(std::string_view key);
// Returns whether it appears to assign a DNS name, an IP address or a load balancer to one Service.
bool claims_an_address(std::string_view key, std::string_view value);
// Returns whether an annotation or a label may be what keeps a load balancer private.
bool may_restrict_access(std::string_view key, std::string_view value);

}  // namespace penstock::importer
