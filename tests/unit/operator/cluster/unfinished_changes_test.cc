// A change that was requested, or whose write was accepted, does not count as finished until it is in effect.
#include "tests/unit/operator/world/world.h"

namespace penstock::reconcile::unfinished_changes_test {
namespace {

class UnfinishedChanges : public ::testing::Test {
 protected:
  void SetUp() override {
    world_.add_cluster(R"({"replicas":3,"storage":{"size":"1Gi"}})");
    world_.settle();
  }
  void edit(const char* spec) { world_.edit(kube::kKafkaClusterKind, "demo", spec); }
  std::string reason(const char* type = "Ready") const {
    return kube::text_at(kube::find_condition(world_.cluster(), type), "/reason");
  }

  World world_;
};

constexpr const char* kRetention = R"({"config":{"log.retention.ms":"7200000"}})";

TEST_F(UnfinishedChanges, ADynamicConfigThatTheBrokersReject) {
  world_.admin.rejects_defaults = true;
  edit(kRetention);
  world_.settle();
  EXPECT_EQ(reason(), "ConfigRefused");
  world_.admin.rejects_defaults = false;
  world_.settle();
  EXPECT_EQ(reason(), "AllBrokersReady");
}

TEST_F(UnfinishedChanges, ADynamicConfigThatWasSkippedAfterOneTimeout) {
  int calls = 0;
  world_.admin.before_describe_defaults = [&calls]() -> base::Result<> {
    // The first two calls are for the client zones and the default min ISR.
    if (++calls == 3) return base::fail(base::Errc::kTimedOut, "timed out");
    return {};
  };
  edit(kRetention);
  world_.pass();
  ASSERT_FALSE(world_.admin.defaults.contains("log.retention.ms"));
  EXPECT_EQ(reason(), "Progressing");
  world_.settle();
  EXPECT_EQ(world_.admin.defaults["log.retention.ms"], "7200000");
  EXPECT_EQ(reason(), "AllBrokersReady");
}

TEST_F(UnfinishedChanges, AMinIsrThatWaitsForReplicas) {
  world_.admin.topics["orders"] = {"id-1", 1, 3, {}, {PartitionState{0, {0, 1, 2}, {0, 1}}}};
  edit(R"({"topicDefaults":{"minInSyncReplicas":3}})");
  world_.settle();
  ASSERT_EQ(world_.admin.defaults["min.insync.replicas"], "2");
  EXPECT_EQ(reason(), "Progressing");
  world_.admin.topics["orders"].layout.front().isr = {0, 1, 2};
  world_.settle();
  EXPECT_EQ(world_.admin.defaults["min.insync.replicas"], "3");
  EXPECT_EQ(reason(), "AllBrokersReady");
}

TEST_F(UnfinishedChanges, ARackThatIsNotRegisteredYet) {
  for (Json pod : world_.kube.all(kube::kPodKind)) {
    pod["metadata"]["labels"]["topology.kubernetes.io/zone"] = "a";
    world_.kube.put(kube::kPodKind, pod);
  }
  edit(R"({"rack":{"topologyKey":"topology.kubernetes.io/zone"}})");
  world_.pass();
  EXPECT_EQ(reason(), "Progressing");
  world_.settle();
  EXPECT_EQ(reason(), "AllBrokersReady");
}

TEST_F(UnfinishedChanges, ADisruptionBudgetThatIsRejected) {
  world_.kube.unappliable_plural = kube::kPodDisruptionBudgetKind.plural;
  world_.kube.erase(kube::kPodDisruptionBudgetKind, "kafka", "demo");
  world_.settle();
  EXPECT_EQ(reason("Degraded"), "NoDisruptionBudget");
  world_.kube.unappliable_plural.clear();
  world_.settle();
  EXPECT_EQ(reason("Degraded"), "AllInSync");
}

TEST_F(UnfinishedChanges, DeletionProtectionThatDidNotReachThePvcs) {
  world_.kube.refusal = "denied by a policy";
  edit(R"({"deletionProtection":true})");
  world_.settle();
  EXPECT_EQ(reason("Degraded"), "VolumesNotMarked");
}

TEST_F(UnfinishedChanges, AScaleUpWhosePodsAreNotCreated) {
  world_.are_pods_made = false;
  edit(R"({"replicas":4})");
  world_.settle();
  EXPECT_EQ(reason(), "BrokersNotReady");
}

}  // namespace
}  // namespace penstock::reconcile::unfinished_changes_test
