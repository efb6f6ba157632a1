// Chooses the manifests that a local cluster starts with, and derives its ports from them.
//
// Threads: one; the calls block.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "cli/home/home.h"

namespace penstock::cli {

struct StartPlan {
  std::string manifests;  // The absolute path of a file or directory.
  bool is_secure = false;
  bool is_reused = false;  // No option named the manifests, and they are those of the last start.
  int port = 0;            // Unless this is 0, the default manifest is written again with this port.
};

// The runtime deletes the objects that its manifests no longer contain. So without `manifests`, a cluster
// keeps the manifests of its last start unless those were an unmodified default.
// ERRORS: kNotFound if the manifests do not exist; kConflict if a default would replace the user's
// manifests, or if `manifests` would delete the last start's KafkaCluster and define no other; kCorrupt if
// the record of the last start cannot be read.
base::Result<StartPlan> choose_start_plan(const LocalHome& home, const std::optional<std::string>& manifests,
                                          bool is_secure, int port = 0);
// Writes the default manifest if the plan uses it and it does not exist yet.
base::Result<> write_default_manifest(const LocalHome& home, const StartPlan& plan);
base::Result<> record_start(const LocalHome& home, const StartPlan& plan);

std::string_view default_manifest_text(bool is_secure);

struct ListenerPorts {
  std::set<int> all;
  int bootstrap = 0;  // The port that the console and the printed commands use.
};
// Invalid documents are skipped, because the runtime reports them.
ListenerPorts read_listener_ports(const StartPlan& plan);

// Returns whether another socket is listening on this port of localhost.
bool is_port_in_use(int port);

}  // namespace penstock::cli
