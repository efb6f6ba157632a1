#include "tests/unit/operator/world/world.h"

namespace penstock::reconcile::secret_test {
namespace {

TEST(KafkaMirror, IsStalledOnlyOnceItsSecretIsOverdue) {
  World world;
  world.kube.creation_time = kube::rfc3339(world.now_ms);
  world.add_cluster(R"({"storage":{"size":"1Gi"}})");
  world.kube.put(kube::kKafkaMirrorKind, Json::parse(R"({"metadata":{"name":"old","namespace":"kafka"},"spec":
      {"clusterRef":{"name":"demo"},"source":{"bootstrapServers":"old:9092","secretRef":{"name":"late"}}}})"));
  for (const bool is_overdue : {false, true}) {
    world.settle();
    const Json resource = world.kube.find(kube::kKafkaMirrorKind, "kafka", "old");
    EXPECT_EQ(kube::find_condition(resource, "Ready")["reason"], "InvalidSource");
    EXPECT_EQ(kube::is_condition_true(resource, "Stalled"), is_overdue);
    world.now_ms += 600'000;
  }
}

}  // namespace
}  // namespace penstock::reconcile::secret_test
