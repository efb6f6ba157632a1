// Returns the part of this broker's traffic report that a client's ACLs let it see.
//
// Threads: the connection's reactor.
// Source:  docs/adr/0055-traffic.md.
#pragma once

#include "broker/handlers/handler.h"
#include "kafka/messages/describe_log_dirs_response.h"

namespace penstock::handlers {

aio::Task<kafka::DescribeLogDirsResponse::BrokerTraffic> visible_traffic(RequestContext& context,
                                                                         bool with_history);

}  // namespace penstock::handlers
