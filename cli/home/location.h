// Finds the directory of the local cluster.
//
// Threads: one; reads the environment.
#pragma once

#include <optional>
#include <string>

#include "base/error.h"
#include "cli/home/home.h"

namespace penstock::cli {

// Returns $PENSTOCK_HOME, or an empty string.
std::string configured_home();
// Returns the cluster that scripts/quickstart runs in the current directory, if there is one.
std::optional<LocalHome> running_checkout_home();
// Returns the first of those two that is set, or else the user's state directory.
base::Result<LocalHome> select_home();

// Returns the kubeconfig of the local cluster that other commands use, or an empty string if the user has
// none. A cluster counts even if it is stopped or deleted, and the file is missing, so that a command that
// was meant for it does not reach the cluster in ~/.kube/config.
std::string local_cluster_kubeconfig();

}  // namespace penstock::cli
