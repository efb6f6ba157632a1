// Selects the kubeconfig files of a command. credentials_of() (session.h) merges them as kubectl does, and
// runs the user's exec plugin (exec_plugin.h).
//
// Threads: any; reads the environment.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/framework/options.h"
#include "operator/kube/kubeconfig.h"

namespace penstock::cli {

bool is_kubectl_plugin();

// Whether it is a plugin of kubectl, or an option says where in Kubernetes. No address that happens to be a
// default may then stand in for a KafkaCluster.
bool is_kubernetes_meant(const Options& options);
// Those options as they were given, for a command line that is to go to the same place: " --context prod".
std::string where_words(const Options& options);
// Returns those of the named options that were given, as shell words with a leading space.
std::string option_words(const Options& options, const std::vector<std::string_view>& names);

// That of --kubeconfig, or the one that penstock-local has written, unless --context names another's. Empty
// where kubectl's own order counts, which for a plugin of kubectl is always without the option.
std::string kubeconfig_of(const Options& options);
// Returns `named`, or else the files of $KUBECONFIG, or else ~/.kube/config. They need not exist.
std::vector<std::string> kubeconfig_files(const std::string& named);

// Names the Kubernetes cluster on standard error. A command calls it before it changes anything there.
void announce_target(const kube::Credentials& credentials);

// The options that lead to a KafkaCluster.
inline constexpr const char* kWhereNames[] = {"kubeconfig", "context", "namespace", "kafka", "kafka-user"};

}  // namespace penstock::cli
