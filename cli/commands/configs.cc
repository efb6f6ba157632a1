#include "cli/admin_command.h"
#include "cli/command.h"
#include "cli/config_admin.h"
#include "cli/config_request.h"
#include "cli/verbs/verbs.h"

namespace penstock::cli {

namespace {

base::Result<int> run_configs(const Options& options) {
  TRY_ASSIGN(const ConfigRequest request, read_config_request(options));
  return run_admin(options, [&](kafka::AdminClient& admin) { return execute(admin, request); });
}

}  // namespace

extern const Command configs_command;
const Command configs_command = {
    .name = "configs",
    .tool_name = "kafka-configs",
    .summary = "Show and change the configuration of topics, brokers, groups and users.",
    .synopsis =
        "--describe | --alter --add-config K=V | --alter --delete-config K  --topic TOPIC | --broker ID | "
        "--group GROUP | --user USER  [options]",
    .details =
        "examples:\n"
        "  kafka-configs.sh --describe --topic orders --all\n"
        "  kafka-configs.sh --alter --topic orders --add-config retention.ms=3600000\n"
        "  kafka-configs.sh --alter --user shop --add-config 'SCRAM-SHA-512=[password=...]'\n"
        "  kafka-configs.sh --alter --broker-defaults --delete-config log.cleaner.threads",
    .options = config_options(),
    .run = run_configs,
    .verbs = config_verbs(),
};

}  // namespace penstock::cli
