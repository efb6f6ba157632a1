#include "cli/client/tool_rules.h"
#include "cli/framework/command.h"
#include "cli/local/cluster.h"

namespace penstock::cli {

namespace {

constexpr OptionSpec kUpOptions[] = {
    {"detach", "", "Return when the cluster is ready, and keep it running in the background.", 'd'},
    {"secure", "", "Enable TLS, SCRAM authentication and ACLs, on localhost:9094."},
    {"port", "PORT",
     "Port of the default cluster (default 9092, or 9094 with --secure). Later starts keep it."},
    {"manifests", "PATH",
     "File or directory of manifests to keep applied, instead of the default manifests."},
    {"quickstart", "", ""},
};

base::Result<int> run_up(const Options& options) {
  if (!options.positional().empty()) {
    return base::fail(base::Errc::kInvalidArgument, "unexpected argument '" + options.positional().front() +
                                                        "'; specify manifests with --manifests");
  }
  TRY(allow_one(options, "port,manifests"));
  TRY_ASSIGN(const auto port, options.number("port", 1024, 65535));
  return local_cluster_up({.is_detached = options.has("detach"),
                           .is_secure = options.has("secure"),
                           .manifests = options.value("manifests"),
                           .is_quickstart = options.has("quickstart"),
                           .port = static_cast<int>(port.value_or(0))});
}

}  // namespace

extern const Command up_command;
const Command up_command = {
    .name = "up",
    .tool_name = "",
    .summary = "Run a replicated cluster on this machine.",
    .synopsis = "[--detach] [--secure] [--port PORT | --manifests PATH]",
    .details =
        "The default cluster has three brokers at localhost:9092, a topic named test, and the console at\n"
        "http://localhost:9640. It needs neither Kubernetes nor containers. Ctrl-C or `penstock down` stops\n"
        "it and keeps the data.\n"
        "\n"
        "Data and logs are in $PENSTOCK_HOME, by default $XDG_STATE_HOME/penstock or\n"
        "~/.local/state/penstock. Without --manifests, a cluster that was last started with your own\n"
        "manifests uses them again.",
    .options = kUpOptions,
    .run = run_up,
};

}  // namespace penstock::cli
