// Tests the resources and pod templates of single pools.
#include "tests/unit/operator/world/pools.h"

namespace penstock::reconcile::pool_settings_test {
namespace {

struct PoolSettings : ::testing::Test {
  PoolSettings() {
    pools::begin_apart(world);
    pools::change(world, R"({"resources":{"limits":{"cpu":64,"memory":"256Gi"}},
        "serviceAccountAnnotations":{"role":"kafka"},
        "podTemplate":{"spec":{"nodeSelector":{"team":"data","size":"large"},
        "containers":[{"name":"broker","env":[{"name":"A","value":"all"}]}]}}})");
    pools::run(world);
  }
  void set_voters(const char* patch) {
    Json spec = Json::parse(pools::kApart);
    spec["pools"][0].merge_patch(Json::parse(patch));
    pools::change(world, spec.dump().c_str());
    pools::run(world);
  }
  std::string voter(const char* path) const {
    return kube::value_at(pools::pod(world, "demo-voters-1001"), path).dump();
  }

  World world;
};

TEST_F(PoolSettings, ApplyToOnePoolAndRestartNoOther) {
  EXPECT_EQ(kube::annotation_of(world.kube.find(kube::kServiceAccountKind, "kafka", "demo-brokers"), "role"),
            "kafka");
  const std::vector<Json> before = world.kube.all(kube::kPodKind);
  set_voters(R"({"resources":{"requests":{"cpu":"500m"}},"podTemplate":{"spec":{
      "nodeSelector":{"size":"small"},"containers":[{"name":"broker","env":[
      {"name":"A","valueFrom":{"fieldRef":{"fieldPath":"spec.nodeName"}}}]}]}}})");
  EXPECT_TRUE(pools::is_ready(world)) << pools::message(world);
  EXPECT_EQ(voter("/spec/containers/0/resources"), R"({"requests":{"cpu":"500m","memory":"128Mi"}})");
  EXPECT_EQ(voter("/spec/nodeSelector"), R"({"size":"small","team":"data"})");
  EXPECT_TRUE(voter("/spec/containers/0/env").contains(R"({"name":"A","valueFrom":)"));
  set_voters(R"({"inheritPodTemplate":false})");
  EXPECT_FALSE(voter("/spec/containers/0/env").contains(R"("name":"A")"));
  for (const Json& pod : before) {
    const std::string name = kube::name_of(pod);
    EXPECT_EQ(kube::uid_of(pools::pod(world, name)) == kube::uid_of(pod), name.contains("fast")) << name;
  }
}

TEST_F(PoolSettings, AreRejectedWithThePoolsName) {
  world.kube.unknown_field = "nodeSelectr";
  const std::string uid = voter("/metadata/uid");
  for (const char* patch : {R"({"resources":{"limits":{"memory":"512m"}}})",
                            R"({"resources":{"limits":{"cpu":1},"requests":{"cpu":2}}})",
                            R"({"podTemplate":{"metadata":{"labels":{"penstock.dev/pool":"fast"}}}})",
                            R"({"podTemplate":{"spec":{"containers":[{"name":"broker","args":[]}]}}})",
                            R"({"podTemplate":{"spec":{"nodeSelectr":{"a":"b"}}}})"}) {
    Json spec = Json::parse(pools::kApart);
    spec["pools"][0].merge_patch(Json::parse(patch));
    pools::change(world, spec.dump().c_str());
    world.pass();
    EXPECT_TRUE(pools::message(world).starts_with("spec.pools.voters.")) << pools::message(world);
    set_voters("{}");
    EXPECT_TRUE(pools::is_ready(world)) << patch;
  }
  EXPECT_EQ(voter("/metadata/uid"), uid);
}

}  // namespace
}  // namespace penstock::reconcile::pool_settings_test
