#include "cli/client/admin_command.h"
#include "cli/client/tool_rules.h"
#include "cli/cluster/node_versions.h"
#include "cli/framework/command.h"

namespace penstock::cli {

namespace {

constexpr OptionSpec kBrokerApiVersionsOptions[] = {
    kBootstrapServerOption,
    kCommandConfigOption,
};

base::Result<int> run_broker_api_versions(const Options& options) {
  TRY_ASSIGN(BlockingAdmin admin, BlockingAdmin::open(options));
  return exit_status(print_node_versions(admin));
}

}  // namespace

extern const Command broker_api_versions_command;
const Command broker_api_versions_command = {
    .name = "kafka-broker-api-versions",
    .tool_name = "kafka-broker-api-versions",
    .summary = "Show the API versions that each broker supports.",
    .synopsis = "[options]",
    .details = "",
    .options = kBrokerApiVersionsOptions,
    .run = run_broker_api_versions,
};

}  // namespace penstock::cli
