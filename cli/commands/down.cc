#include "cli/framework/command.h"
#include "cli/local/cluster.h"

namespace penstock::cli {

namespace {

constexpr OptionSpec kDownOptions[] = {
    {"clean", "", "Also delete the cluster's data, logs and default manifests."},
};

base::Result<int> run_down(const Options& options) {
  if (!options.positional().empty()) {
    return base::fail(base::Errc::kInvalidArgument, "unexpected argument '" + options.positional().front() +
                                                        "'; select a cluster with $PENSTOCK_HOME");
  }
  return local_cluster_down(options.has("clean"));
}

}  // namespace

extern const Command down_command;
const Command down_command = {
    .name = "down",
    .tool_name = "",
    .summary = "Stop the cluster that `penstock up` runs.",
    .synopsis = "[--clean]",
    .details =
        "It also stops a cluster that runs in another terminal, and returns when every process has exited.\n"
        "It never touches a cluster on Kubernetes. $PENSTOCK_HOME selects the cluster, as for `penstock up`.",
    .options = kDownOptions,
    .run = run_down,
};

}  // namespace penstock::cli
