// spec.podTemplate on its way to the pods: what Kubernetes refuses, and other containers beside the broker's.
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "operator/controller/live_objects.h"
#include "tests/unit/operator/world/world.h"

namespace penstock::reconcile::pod_template_test {
namespace {

TEST(PodTemplate, AMistypedFieldIsSaidAndChangesNothing) {
  World world;
  world.add_cluster(R"({"replicas":3,"storage":{"size":"1Gi"}})");
  world.settle();
  const Json set = world.kube.find(kube::kStatefulSetKind, "kafka", "demo");
  world.kube.unknown_field = "tolerationz";
  world.edit(kube::kKafkaClusterKind, "demo", R"({"podTemplate":{"spec":{"tolerationz":[]}}})");
  EXPECT_EQ(world.pass(), 1);
  const Json ready = kube::find_condition(world.cluster(), "Ready");
  EXPECT_EQ(ready["reason"], "InvalidSpec");
  EXPECT_EQ(ready["message"], "spec.podTemplate.spec.tolerationz: unknown field. Check the spelling.");
  EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Stalled"));
  EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Available"));
  EXPECT_EQ(world.kube.find(kube::kStatefulSetKind, "kafka", "demo"), set);
  world.edit(kube::kKafkaClusterKind, "demo",
             R"({"podTemplate":{"spec":{"tolerationz":null,"tolerations":[]}}})");
  world.settle();
  EXPECT_TRUE(kube::is_condition_true(world.cluster(), "Ready"));
}

// The kubelet lists them by name, and "agent" comes before "broker".
TEST(PodTemplate, AnotherContainerIsNotTakenForTheBroker) {
  const Json pod = Json::parse(R"({"metadata":{"uid":"u"},"status":{"containerStatuses":[
      {"name":"agent","containerID":"a","restartCount":7,"state":{"waiting":{}}},
      {"name":"broker","containerID":"b","restartCount":1,"state":{"running":{}}}]}})");
  EXPECT_EQ(broker_status(pod)["containerID"], "b");
  EXPECT_EQ(BrokerProcesses::run_of(pod), "u/b/1");
  EXPECT_TRUE(broker_status(Json::object()).empty());
}

}  // namespace
}  // namespace penstock::reconcile::pod_template_test
