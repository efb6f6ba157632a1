// `kafka-configs` for users, clients and addresses: their quotas and SCRAM passwords.
//
// Threads: the client's reactor. REQUIRES of both: the request has an `owner`.
// ERRORS: kInvalidArgument in the words of Kafka's tool, but never with a password; what the broker said.
#pragma once

#include "cli/configs/config_request.h"
#include "kafka/client/access_admin.h"

namespace penstock::cli {

// Writes to stdout.
aio::Task<base::Result<>> describe_user_configs(kafka::AccessAdmin& admin, ConfigRequest request);
aio::Task<base::Result<>> alter_user_configs(kafka::AccessAdmin& admin, ConfigRequest request);

}  // namespace penstock::cli
