// What tests of pools have in common: clusters, and a world that is looked at after every pass.
#pragma once

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "tests/unit/operator/world/world.h"

namespace penstock::reconcile::pools {

using Ids = std::vector<std::int32_t>;

inline constexpr const char* kThree = R"({"replicas":3,"storage":{"size":"1Gi"}})";
inline constexpr const char* kTopic =
    R"({"clusterRef":{"name":"demo"},"partitions":12,"replicationFactor":3})";
inline constexpr const char* kApart = R"({"replicas":3,"storage":{"size":"9Gi"},"pools":[
    {"name":"voters","roles":["Controller"],"replicas":3,"storage":{"size":"1Gi"}},
    {"name":"fast","roles":["Broker"]}]})";
inline constexpr const char* kVotersOut =
    R"({"pools":[{"name":"voters","roles":["Controller"],"replicas":3,"storage":{"size":"1Gi"}}]})";
inline constexpr const char* kReplaced = R"({"pools":[
    {"name":"voters","roles":["Controller"],"replicas":3},{"name":"fast","roles":["Broker"]}]})";

inline Json live_set(const World& world, const char* name) {
  return world.kube.find(kube::kStatefulSetKind, "kafka", name);
}
inline int replicas(const World& world, const char* name) {
  return kube::int_at(live_set(world, name), "/spec/replicas").value_or(-1);
}
inline Json pod(const World& world, const std::string& name) {
  return world.kube.find(kube::kPodKind, "kafka", name);
}
inline bool is_ready(const World& world) { return kube::is_condition_true(world.cluster(), "Ready"); }
inline std::string message(const World& world) {
  return kube::find_condition(world.cluster(), "Ready")["message"];
}
inline bool is_anything_on(const World& world, std::int32_t broker) {
  for (const auto& [name, state] : world.admin.topics) {
    for (const PartitionState& one : state.layout) {
      if (std::ranges::find(one.replicas, broker) != one.replicas.end()) return true;
    }
  }
  return false;
}
inline void change(World& world, const char* spec_patch) {
  world.edit(kube::kKafkaClusterKind, "demo", spec_patch);
}

// What must hold after every pass: whoever has a vote or replicas is there or restarts, and no partition has
// too few.
inline void check_nothing_is_lost(const World& world) {
  std::set<std::int32_t> there;
  for (const Json& set : world.kube.view(kube::kStatefulSetKind)) {
    const resources::PoolPlan plan = resources::read_plan(set);
    for (std::int32_t i = 0; i < plan.replicas; ++i) there.insert(plan.first + i);
  }
  for (const std::int32_t id : world.admin.voters) ASSERT_TRUE(there.contains(id)) << "voter " << id;
  for (const auto& [name, state] : world.admin.topics) {
    for (const PartitionState& one : state.layout) {
      ASSERT_GE(one.replicas.size(), 3u) << name;
      for (const std::int32_t id : one.replicas) ASSERT_TRUE(there.contains(id)) << name << " on " << id;
    }
  }
}

inline void run(World& world) {
  for (int quiet = 0, i = 0; quiet < 3; ++i) {
    ASSERT_LT(i, 150) << message(world);
    if (!world.admin.voters.empty()) {
      if (!world.admin.voters.contains(world.admin.quorum_leader))
        world.admin.quorum_leader = *world.admin.voters.begin();
      world.brokers.controller = world.admin.quorum_leader;
    }
    world.brokers.changed.voters = {world.admin.voters.begin(), world.admin.voters.end()};
    const int before = world.kube.writes() + world.admin.changes;
    world.pass();
    ASSERT_NO_FATAL_FAILURE(check_nothing_is_lost(world));
    quiet = world.kube.writes() + world.admin.changes == before ? quiet + 1 : 0;
  }
}

inline void begin(World& world) {
  world.add_cluster(kThree);
  world.add_topic("test", kTopic);
  world.settle();
  world.admin.voters = {0, 1, 2};
}

inline void begin_apart(World& world) {
  world.add_cluster(kApart);
  world.admin.voters = {};
  world.brokers.controller = 1000;
  world.settle();
  world.admin.voters = {1000, 1001, 1002};
  run(world);
}

}  // namespace penstock::reconcile::pools
