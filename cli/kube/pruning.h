// Finds the resources that `--prune` deletes, for both `apply` and `plan`.
//
// Threads: It runs on the client's reactor.
#pragma once

#include <set>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "cli/kube/manifests.h"
#include "operator/kube/client.h"

namespace penstock::cli {

struct PrunedResource {
  kube::Kind kind;
  nlohmann::json object;
};

// Returns the resources that were applied from `directories` and are not among `objects`, in the order in
// which to delete them. It prints a warning for an optional kind that the user may not list.
aio::Task<base::Result<std::vector<PrunedResource>>> find_pruned(kube::KubeClient& client,
                                                                 const std::vector<LoadedObject>& objects,
                                                                 const std::set<std::string>& directories,
                                                                 std::string default_namespace);

}  // namespace penstock::cli
