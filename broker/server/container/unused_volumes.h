// Finds volumes that the user mounted for Kafka's data, but that the node would not use. Each image has its
// own path for them, so this does not depend on a list of images.
//
// Threads: pure functions of the Host.
#pragma once

#include <string>
#include <vector>

#include "base/error.h"
#include "broker/server/container/host.h"

namespace penstock::server::env {

struct DirectoryChoice {
  // The data directory, and the metadata directory if it is another.
  std::vector<std::string> directories;
  // The variable that sets log.dirs.
  std::string variable;
  bool is_configured = false;
  bool is_new = false;
};

// Returns warnings. It searches two levels of each volume, and at most 256 entries of each.
// ERRORS: kConflict if a new node would start empty outside the volumes, while one of them holds Kafka's
// data.
base::Result<std::vector<std::string>> check_unused_volumes(const Host& host, const DirectoryChoice& choice);

}  // namespace penstock::server::env
