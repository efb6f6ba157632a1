// Which file says where Kubernetes is.
//
// Threads: any; reads the environment.
#pragma once

#include <string>

#include "cli/options.h"

namespace penstock::cli {

// That of --kubeconfig, or the one that penstock-local has written. Empty where kubectl's own order counts.
std::string kubeconfig_of(const Options& options);

}  // namespace penstock::cli
