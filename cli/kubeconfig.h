// Which file says where Kubernetes is, and what only kubectl's ways can make of it.
//
// Threads: any; reads the environment.
#pragma once

#include <string>

#include "cli/options.h"
#include "operator/kube/kubeconfig.h"

namespace penstock::cli {

bool is_kubectl_plugin();

// That of --kubeconfig, or the one that penstock-local has written. Empty where kubectl's own order counts,
// which for a plugin of kubectl is always without the option.
std::string kubeconfig_of(const Options& options);

// As kubectl would be logged in: by all files of $KUBECONFIG, and by the program that the user's `exec`
// names, as with EKS, GKE and AKS. That may ask at the terminal and is waited for; it is run once in a
// process, and again when its token ends. `file`: as kubeconfig_of() has it. Source:
// https://kubernetes.io/docs/reference/config-api/client-authentication.v1/ ERRORS: those of output_of() and
// kube::parse_kubeconfig().
base::Result<kube::Credentials> credentials_by_kubectl(const std::string& file);

}  // namespace penstock::cli
