// The two actions of `kafka-configs`, over the admin client; their output is that of Kafka's tool.
//
// Threads: the client's reactor.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/aio/task.h"
#include "base/error.h"
#include "cli/configs/config_request.h"
#include "kafka/client/admin_client.h"

namespace penstock::cli {

// Writes to stdout. ERRORS: what the broker said, in its words.
aio::Task<base::Result<>> execute(kafka::AdminClient& admin, ConfigRequest request);

// Returns the sorted IDs of the groups that have configs. It returns nothing if the broker does not support
// ListConfigResources, or if the principal lacks DescribeConfigs on the cluster.
aio::Task<base::Result<std::optional<std::vector<std::string>>>> list_configured_groups(
    kafka::AdminClient& admin);

// Of the request only name, to_set, to_delete and is_at_controller count. Writes nothing. ERRORS: those of
// kafka::response_error().
aio::Task<base::Result<>> alter_configs(kafka::AdminClient& admin, std::int8_t resource_type,
                                        ConfigRequest request);

}  // namespace penstock::cli
