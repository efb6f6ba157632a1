// Chooses the controller port of a new cluster, and detects a listener that conflicts with it later.
//
// The voters' endpoints are in the metadata log, so the port is part of the ClusterIdentity and never
// changes. Threads: pure functions.
#pragma once

#include <string>

#include "operator/resources/cluster/security.h"

namespace penstock::resources {

// Returns 9093 unless a listener uses it, and otherwise the highest free port from 9090 down. The ports above
// 9093 are left for listeners that are added later.
int choose_controller_port(const Security& security);

// Returns why the listeners are refused on a cluster with this controller port, or an empty string.
std::string find_controller_port_conflict(const Security& security, int controller_port);

}  // namespace penstock::resources
