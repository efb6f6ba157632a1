// Selects the administrative requests, and describes their objects and results for the audit log.
//
// Threads: It runs on the reactor of the request's connection.
#pragma once

#include "broker/handlers/handler.h"

namespace penstock::handlers {

// Calls the handler. For an administrative request, it writes the audit lines before it returns the reply.
aio::Task<Reply> handle_and_audit(const Handler& handler, RequestContext& context, base::ByteSpan body);

}  // namespace penstock::handlers
