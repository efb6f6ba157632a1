// Starts, stops and locates the local cluster: penstock-local, the operator, their brokers and the console.
//
// Threads: one; the calls block, and print their progress.
#pragma once

#include <optional>
#include <string>

#include "base/error.h"

namespace penstock::cli {

struct UpOptions {
  bool is_detached = false;
  bool is_secure = false;
  std::optional<std::string> manifests;
  // Messages name scripts/quickstart, and a foreground run attaches to a cluster that is already running.
  bool is_quickstart = false;
  int port = 0;  // If this is 0, the port stays as it is.
};

// Both return the exit status, and print their errors.
int local_cluster_up(const UpOptions& options);
int local_cluster_down(bool deletes_data);

}  // namespace penstock::cli
