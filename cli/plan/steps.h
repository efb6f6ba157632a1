// The parts of make_plan().
//
// Threads: pure functions.
#pragma once

#include <set>
#include "cli/plan/moves.h"
#include "cli/plan/plan.h"
#include "operator/resources/cluster/kafka_cluster.h"
#include "operator/resources/desired/desired.h"
#include "operator/resources/topic/kafka_topic.h"

namespace penstock::plan {

// A cluster as it is, and as it is to be.
struct Target {
  const LiveCluster& live;
  Json after;  // Its resource; null when there is to be none.
  std::optional<resources::KafkaCluster> parsed{};
  std::map<std::string, std::int32_t> factors{};  // That KafkaTopics ask for, by topic.
  PredictedMoves moves{};
  std::set<std::string> declared_topics{};  // These have a KafkaTopic afterwards.
};

// REQUIRES: live.sets is not empty.
resources::ClusterIdentity live_identity(const LiveCluster& live, const resources::KafkaCluster& cluster);
// Returns what the pool's StatefulSet runs now, which is nothing if there is none.
resources::PoolPlan live_pool_plan(const LiveCluster& live, const resources::KafkaCluster& cluster,
                                   const std::string& pool);

// REQUIRES of each: the resource is valid.
void add_cluster_steps(const Target& target, Steps& steps);
void add_topic_steps(const Resource& resource, const Target& target, Steps& steps);
void add_connect_steps(const Resource& resource, const std::vector<Resource>& all, Steps& steps);

}  // namespace penstock::plan
