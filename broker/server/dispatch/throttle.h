// A request as its client's quotas see it. What nodes ask of each other is free.
//
// The time of a request is what its connection's reactor spends on reading it, on working until it first
// waits, and on writing its answer. Threads: the connection's reactor. Source: KIP-219.
#pragma once

#include "broker/handlers/handler.h"
#include "broker/net/session.h"
#include "broker/security/client_quotas.h"

namespace penstock::server {

// Before the handler: tells a Fetch how much it may bring.
void limit_fetch(security::ClientQuotas& quotas, handlers::RequestContext& context);

// After it: counts the request, and returns how long the connection is to be muted. The reply says the same,
// or what its handler has put there if that is longer.
base::Duration throttle(security::ClientQuotas& quotas, net::Session& session,
                        const handlers::RequestContext& context, std::size_t request_bytes,
                        handlers::Reply& reply);

}  // namespace penstock::server
