#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "tests/unit/operator/world/world.h"

namespace penstock::reconcile::pod_trouble_test {
namespace {

constexpr const char* kThree = R"({"replicas":3,"storage":{"size":"1Gi"}})";

Json degraded(World& world) { return kube::find_condition(world.cluster(), "Degraded"); }

TEST(PodTrouble, SaysWhatSchedulerAndKubeletSay) {
  World world;
  world.add_cluster(kThree);
  world.settle();
  EXPECT_EQ(degraded(world)["status"], "False");
  struct Case {
    const char* status;
    const char* why;
  };
  world.pods_not_ready = {"demo-1", "demo-2"};
  for (const Case& one : {
           Case{R"({"conditions":[{"type":"Ready","status":"False"},
                {"type":"PodScheduled","status":"False","message":"0/1 nodes are available"}]})",
                "Pod demo-1: 0/1 nodes are available"},
           Case{R"({"containerStatuses":[{"name":"broker","image":"r/p:typo",
                "state":{"waiting":{"reason":"ErrImagePull","message":"rpc error"}}}]})",
                "Pod demo-1: container broker: failed to pull image r/p:typo"},
           Case{R"({"containerStatuses":[{"name":"broker","state":{"waiting":{"reason":"CrashLoopBackOff"}},
                "lastState":{"terminated":{"exitCode":2}}}]})",
                "Pod demo-1: container broker is in CrashLoopBackOff with exit code 2. Check its log with "
                "kubectl logs --previous"},
           Case{R"({"containerStatuses":[{"name":"broker","lastState":{"terminated":{"exitCode":2}},"state":
                {"terminated":{"exitCode":3,"startedAt":"2027-01-04T05:00:00Z","finishedAt":"2027-01-04T05:00:01Z"}}}]})",
                "Pod demo-1: container broker is in CrashLoopBackOff with exit code 3."},
           Case{R"({"initContainerStatuses":[{"name":"a",
                "state":{"waiting":{"reason":"CreateContainerConfigError","message":"secret \"x\" not found"}}}]})",
                "Pod demo-1: container a: CreateContainerConfigError: secret \"x\" not found"},
       }) {
    Json pod = world.kube.find(kube::kPodKind, "kafka", "demo-1");
    pod["status"] = {{"podIP", "10.0.0.8"}, {"conditions", {{{"type", "Ready"}, {"status", "False"}}}}};
    pod["status"].update(Json::parse(one.status));
    world.kube.put(kube::kPodKind, std::move(pod));
    world.settle();
    EXPECT_TRUE(degraded(world)["message"].get<std::string>().contains(one.why)) << degraded(world).dump();
  }
  world.pods_not_ready = {};
  world.settle();
  EXPECT_EQ(degraded(world)["status"], "False");
}

TEST(PodTrouble, WhatTheSchedulerTriesAgainAtOnceIsNone) {
  World world;
  world.add_cluster(kThree);
  world.settle();
  world.pods_not_ready = {"demo-1"};
  for (const char* message :
       {"the object has been modified; please apply your changes",
        R"(running Reserve plugin "VolumeBinding": "data-demo-1" is out of sync (stored: 11, assume: 5))"}) {
    Json pod = world.kube.find(kube::kPodKind, "kafka", "demo-1");
    pod["status"] = Json::parse(R"({"podIP":"10.0.0.8","conditions":[{"type":"Ready","status":"False"},
        {"type":"PodScheduled","status":"False","reason":"SchedulerError"}]})");
    pod["status"]["conditions"][1]["message"] = message;
    world.kube.put(kube::kPodKind, std::move(pod));
    world.settle();
    EXPECT_FALSE(degraded(world)["message"].get<std::string>().contains(message)) << degraded(world).dump();
  }
}

TEST(PodTrouble, SaysWhoseVolumeIsOfAnotherCluster) {
  World world;
  world.add_cluster(kThree);
  world.settle();
  const std::string ours = world.cluster()["status"]["clusterId"];
  world.brokers.strangers = {{3, "theirs"}};
  world.pods_not_ready = {"demo-3"};
  world.edit(kube::kKafkaClusterKind, "demo", R"({"replicas":4})");
  // Of a former release, which does not tell; and of a volume that is not what its claim says.
  for (const char* others : {"", "theirs"}) {
    world.brokers.changed.cluster_id = others;
    world.settle();
    EXPECT_FALSE(degraded(world).dump().contains("delete the PVC")) << degraded(world).dump();
  }
  world.brokers.changed.cluster_id = ours;
  world.settle();
  EXPECT_TRUE(degraded(world)["message"].get<std::string>().contains(
      "Pod demo-3: PVC data-demo-3 contains data of cluster ID theirs, but this cluster's ID is " + ours +
      ". "))
      << degraded(world).dump();
  // Nor does one that has a quorum of its own change whose the others are.
  world.brokers.changed.cluster_id = "theirs";
  world.settle();
  EXPECT_EQ(world.cluster()["status"]["clusterId"], ours);
}

TEST(PodTrouble, SaysWhyNoPodIsMade) {
  World world;
  world.are_pods_made = false;
  world.add_cluster(kThree);
  world.settle();
  EXPECT_FALSE(degraded(world).dump().contains("forbidden"));
  Json event = Json::parse(R"({"metadata":{"name":"demo.1","namespace":"kafka"},"reason":"FailedCreate",
      "involvedObject":{"kind":"StatefulSet","name":"demo"},
      "message":"create Pod demo-0 in StatefulSet demo failed error: pods \"demo-0\" is forbidden: no PriorityClass"})");
  event["lastTimestamp"] = kube::rfc3339(world.now_ms - 60'000);
  world.kube.put(kube::kEventKind, event);
  world.settle();
  EXPECT_TRUE(degraded(world)["message"].get<std::string>().ends_with(
      "Pod demo-0: pods \"demo-0\" is forbidden: no PriorityClass"))
      << degraded(world).dump();
  // Of a pool with a name too, whose pods begin with another number.
  Json cluster = world.cluster();
  cluster["spec"]["pools"] = Json::parse(R"([{"name":"fast","roles":["Broker"],"replicas":1}])");
  world.kube.put(kube::kKafkaClusterKind, cluster);
  world.are_pods_made = true;
  world.settle();
  event["involvedObject"]["name"] = "demo-fast";
  event["metadata"]["name"] = "demo.2";
  world.kube.put(kube::kEventKind, event);
  world.settle();
  EXPECT_EQ(degraded(world)["status"], "False") << degraded(world).dump();
  world.are_pods_made = false;
  world.kube.erase(kube::kPodKind, "kafka", "demo-fast-1000");
  world.settle();
  EXPECT_TRUE(degraded(world)["message"].get<std::string>().contains("Pod demo-fast-1000: pods"))
      << degraded(world).dump();
  // What was said long ago is about something else.
  world.now_ms += 3'600'000;
  world.settle();
  EXPECT_FALSE(degraded(world).dump().contains("forbidden"));
}

}  // namespace
}  // namespace penstock::reconcile::pod_trouble_test
