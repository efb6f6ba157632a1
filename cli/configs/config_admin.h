// The two actions of `kafka-configs`, over the admin client; their output is that of Kafka's tool.
//
// Threads: the client's reactor.
#pragma once

#include "base/aio/task.h"
#include "base/error.h"
#include "cli/configs/config_request.h"
#include "kafka/client/admin_client.h"

namespace penstock::cli {

// Writes to stdout. ERRORS: what the broker said, in its words.
aio::Task<base::Result<>> execute(kafka::AdminClient& admin, ConfigRequest request);

// Of the request only name, to_set, to_delete and is_at_controller count. Writes nothing. ERRORS: those of
// view::refusal().
aio::Task<base::Result<>> alter_configs(kafka::AdminClient& admin, std::int8_t resource_type,
                                        ConfigRequest request);

}  // namespace penstock::cli
