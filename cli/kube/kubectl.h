// The start of a kubectl command that reaches the same cluster as this process, as the same user.
//
// Threads: one at a time. A call blocks while a credential plugin runs.
#pragma once

#include <string>
#include <vector>

#include "base/error.h"
#include "operator/kube/kubeconfig.h"

namespace penstock::cli {

// If `kubeconfig` is empty, kubectl finds its own. It receives the credential of this process's exec plugin
// through a file in memory, because a plugin that prompts would otherwise prompt once for each kubectl.
// ERRORS: those of the plugin, and of creating that file.
base::Result<std::vector<std::string>> kubectl_command(const kube::Credentials& credentials,
                                                       const std::string& kubeconfig);

}  // namespace penstock::cli
