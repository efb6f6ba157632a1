// What makes an empty directory begin the metadata quorum instead of joining it: a ConfigMap that the pods
// mount, with the initial controllers and which of them have begun. Where a cluster was made again over
// volumes that did not say whose they are, it also has the cluster id that these turned out to have.
//
// A controller that was seen ready has formatted its directory. From then on an empty directory under its
// node id is a volume that was lost, and must not vote for its predecessor. Threads: pure functions.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "base/error.h"
#include "operator/resources/desired/desired.h"

namespace penstock::resources {

// On a claim: its directory was formatted. It outlives the cluster with the claim.
inline constexpr const char* kFormattedAnnotation = "penstock.dev/formatted";
// On a claim: its node had a vote in the metadata quorum, and has none any more.
inline constexpr const char* kFormerVoterAnnotation = "penstock.dev/former-voter";
inline constexpr const char* kFirstStartDirectory = "/etc/penstock-first-start";
inline constexpr const char* kFirstStartFile = "first-start.properties";

using NodeIds = std::set<std::int32_t>;

std::string first_start_name(const KafkaCluster& cluster);
// Those that the cluster began with, or will: one for each directory id.
std::vector<Node> initial_controllers(const KafkaCluster& cluster, const ClusterIdentity& identity);
// `cluster_id`: that of the volumes; empty for the identity's. `former_hosts`: "FORMER>CURRENT,..." in a
// restored copy. The file also names the namespace, and a broker in another namespace refuses to start.
Json build_first_start(const KafkaCluster& cluster, const ClusterIdentity& identity, const NodeIds& formatted,
                       const std::string& cluster_id = {}, const std::string& former_hosts = {});
// ERRORS: kCorrupt.
base::Result<NodeIds> read_formatted(const Json& config_map);
// Empty when it is the identity's.
std::string read_cluster_id(const Json& first_start);

}  // namespace penstock::resources
