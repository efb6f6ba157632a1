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

// Returns the kubeconfig of the local cluster that other commands use; the file may not exist. The cluster in
// the user's state directory counts only while it runs, so that it does not hide ~/.kube/config indefinitely.
std::string local_cluster_kubeconfig();

}  // namespace penstock::cli
