// Topics that are marked as deleted give way when a volume is nearly full.
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "operator/resources/desired/deleted_topic.h"
#include "tests/unit/operator/world/world.h"

namespace penstock::reconcile::full_volumes_test {
namespace {

constexpr std::int64_t kGiB = 1 << 30;
constexpr std::int64_t kHour = 3'600'000;

std::string names(const World& world) {
  std::string text;
  for (const auto& [name, state] : world.admin.topics) text += name + " ";
  return text;
}

// Three topics that were deleted one hour after the other, and one that was not, on a volume of 100 GiB.
void begin(World& world, std::int64_t used_gib) {
  world.add_cluster(R"({"storage":{"size":"100Gi"}})");
  for (const char* name : {"a", "b", "c", "kept"})
    world.add_topic(name, R"({"clusterRef":{"name":"demo"},"deletionPolicy":"Delete"})");
  world.settle();
  for (const char* name : {"b", "a", "c"}) {
    world.delete_topic(name);
    world.settle();
    world.now_ms += kHour;
  }
  world.admin.volumes = {{0,
                          100 * kGiB,
                          (100 - used_gib) * kGiB,
                          {{"a", 4 * kGiB}, {"b", 3 * kGiB}, {"c", 5 * kGiB}, {"kept", 60 * kGiB}}}};
}

TEST(FullVolumes, TheOldestMarkedTopicsGiveWayAndNoMoreThanItTakes) {
  World world;
  begin(world, 89);
  world.settle();
  EXPECT_EQ(names(world), "a b c kept ");
  world.admin.volumes[0].usable_bytes = 5 * kGiB;
  world.settle();
  EXPECT_EQ(names(world), "c kept ");
  std::string said;
  for (const Json& event : world.kube.all(kube::kEventKind)) {
    if (event["reason"] == "TopicsGiveWay") said = event["message"];
  }
  EXPECT_EQ(said,
            "The volume of broker 0 is 95% full. To keep it from refusing writes, these topics that are "
            "pending deletion "
            "are being deleted before spec.undeleteWindow ends: b, a");
  // Their files are deleted a minute later: until then nobody else goes.
  world.now_ms += 60'000;
  world.restart();
  world.settle();
  EXPECT_EQ(names(world), "c kept ");
  // It was not enough. What is not marked stays, however full the volume is.
  world.now_ms += 70'000;
  world.settle();
  EXPECT_EQ(names(world), "kept ");
  world.admin.volumes[0].usable_bytes = 0;
  for (int i = 0; i < 5; ++i) {
    world.now_ms += kHour;
    world.settle();
  }
  EXPECT_EQ(names(world), "kept ");
  EXPECT_EQ(world.kube.all(kube::kConfigMapKind).size(), 3u);
}

// A laptop's disk is full of other things.
TEST(FullVolumes, NobodyGoesWhoseRoomWouldChangeNothing) {
  World world;
  begin(world, 95);
  for (auto& [name, bytes] : world.admin.volumes[0].topics) bytes /= 20;
  world.settle();
  EXPECT_EQ(names(world), "a b c kept ");
}

TEST(FullVolumes, ATopicThatGaveWayIsMadeAnewForItsResource) {
  World world;
  begin(world, 92);
  const std::string before = world.admin.topics.at("b").id;
  world.settle();
  ASSERT_EQ(names(world), "a c kept ");
  world.add_topic("b", R"({"clusterRef":{"name":"demo"}})");
  world.settle();
  EXPECT_TRUE(kube::is_condition_true(world.topic("b"), "Ready"));
  EXPECT_NE(world.admin.topics.at("b").id, before);
  world.now_ms += 200'000;
  world.admin.volumes.clear();
  world.settle();
  EXPECT_TRUE(
      world.kube.find(kube::kConfigMapKind, "kafka", resources::deleted_topic_name("demo", "b")).is_null());
}

TEST(FullVolumes, MayBeKilledBetweenAnyTwoWrites) {
  for (const bool is_done : {false, true}) {
    for (int k = 1; k <= 10; ++k) {
      for (const bool is_kafka : {false, true}) {
        World world;
        begin(world, 95);
        if (is_kafka) {
          world.admin.fail_after_changes(k, is_done);
        } else {
          world.kube.fail_after_writes(k, is_done);
        }
        world.settle();
        world.kube.heal();
        world.admin.fail_after_changes(-1, false);
        world.restart();
        world.settle();
        // What is gone has left its room by then; if that was not enough, the next one goes.
        VolumeState& volume = world.admin.volumes[0];
        for (const auto& [name, bytes] : volume.topics)
          volume.usable_bytes += world.admin.topics.contains(name) ? 0 : bytes;
        world.now_ms += 130'000;
        world.settle();
        EXPECT_EQ(names(world), "c kept ") << k << is_done << is_kafka;
      }
    }
  }
}

}  // namespace
}  // namespace penstock::reconcile::full_volumes_test
