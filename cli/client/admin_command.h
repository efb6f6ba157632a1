// What the commands share that ask a cluster and print what it says.
//
// Threads: blocks the calling thread, which becomes the reactor's.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/aio/task.h"
#include "base/error.h"
#include "cli/framework/options.h"
#include "kafka/client/admin_client.h"

namespace penstock::cli {

inline constexpr OptionSpec kBootstrapServerOption = {
    "bootstrap-server", "HOST:PORT",
    "Comma-separated list of brokers to connect to (default localhost:9092)."};
inline constexpr OptionSpec kCommandConfigOption = {
    "command-config", "FILE", "Properties file for the client, such as TLS and SASL settings."};

using AdminWork = std::function<aio::Task<base::Result<>>(kafka::AdminClient& admin)>;
// Connects as the options say. Returns the exit status: 1 when the work failed, after stderr was told why.
// ERRORS: those of admin_options_of().
base::Result<int> run_admin(const Options& options, const AdminWork& work);

// Reads an option that is a comma-separated list of numbers. The list is empty if the option is absent.
// ERRORS: kInvalidArgument naming the option.
base::Result<std::vector<std::int32_t>> read_numbers(const Options& options, std::string_view name);

}  // namespace penstock::cli
