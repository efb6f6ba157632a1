// Runs the credential plugin that a kubeconfig's `exec` names, as on EKS, GKE and AKS.
//
// Source: https://kubernetes.io/docs/reference/config-api/client-authentication.v1/
// Threads: any. A call blocks while the plugin runs, because the plugin may prompt on the terminal.
#pragma once

#include <cstdint>

#include "base/error.h"
#include "operator/kube/kubeconfig.h"

namespace penstock::cli {

// Returns the cached credential. The plugin runs again when that credential has expired, or when it is the
// one with `rejected_serial`. A failure is cached for a few seconds. The cache is shared by the whole
// process, which uses only one kubeconfig user. ERRORS: those of running the plugin; kInvalidArgument for its
// output.
base::Result<kube::ExecCredential> exec_credential(const kube::ExecPlugin& plugin,
                                                   std::uint64_t rejected_serial);

}  // namespace penstock::cli
