// Writes the audit lines of the admin API. docs/security/audit.md has the format.
//
// Threads: Any reactor may write.
#pragma once

#include <string_view>

#include "base/net/http_server.h"

namespace penstock::server {

// Writes a line if the request asked for a change or was denied.
void audit_admin_request(base::MonoTime now, std::string_view principal, const net::HttpRequest& request,
                         const net::HttpReply& reply);

}  // namespace penstock::server
