// The names that a cluster has, for completion and for "did you mean".
//
// Threads: live_names() blocks the calling thread; names_in() runs on the client's reactor.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/framework/options.h"
#include "kafka/client/admin_client.h"

namespace penstock::cli {

using Names = std::vector<std::string>;

// `kind`: TOPIC, GROUP, BROKER, USER or OWNER. None of another kind, or when the cluster does not tell.
aio::Task<std::vector<std::string>> names_in(kafka::AdminClient& admin, std::string_view kind);
// The same, and CLUSTER, where the options say.
std::vector<std::string> live_names(std::string_view kind, const Options& where);

// kNotFound: "there is no topic 'ordres'. Did you mean 'orders'? ..." `kind`: TOPIC, GROUP, BROKER or USER.
aio::Task<base::Error> no_such(kafka::AdminClient& admin, std::string_view kind, std::string name);

}  // namespace penstock::cli
