// A KafkaTopic cannot be renamed, but another one can take its topic over, with all records.
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "tests/unit/operator/world/world.h"

namespace penstock::reconcile::rename_test {
namespace {

constexpr const char* kNew = R"({"clusterRef":{"name":"demo"},"topicName":"before"})";

std::string spec_of(const char* policy) {
  return Json{{"clusterRef", {{"name", "demo"}}}, {"deletionPolicy", policy}}.dump();
}

// As GitOps tools do it: the new one is applied, then the old one is pruned. Or the other way round.
TEST(Rename, KeepsTheTopicInWhateverOrderItIsDone) {
  for (const char* policy : {"Retain", "Delete"}) {
    for (const char* window : {"24h", "0s"}) {
      for (const bool is_new_first : {true, false}) {
        // Without a window it is gone before anybody comes for it, as is asked.
        if (std::string(policy) == "Delete" && std::string(window) == "0s" && !is_new_first) continue;
        World world;
        world.add_cluster(Json{{"storage", {{"size", "1Gi"}}}, {"undeleteWindow", window}}.dump().c_str());
        world.add_topic("before", spec_of(policy).c_str());
        world.settle();
        const std::string id = world.admin.topics.at("before").id;
        if (is_new_first) world.add_topic("after", kNew);
        world.settle();
        world.delete_topic("before");
        world.settle();
        if (!is_new_first) world.add_topic("after", kNew);
        world.settle();
        EXPECT_TRUE(world.topic("before").is_null());
        EXPECT_TRUE(kube::is_condition_true(world.topic("after"), "Ready"))
            << policy << window << is_new_first;
        EXPECT_EQ(world.topic("after")["status"]["topicId"], id);
        world.now_ms += 48 * 3'600'000LL;
        world.settle();
        ASSERT_TRUE(world.admin.topics.contains("before")) << policy << window << is_new_first;
        EXPECT_EQ(world.admin.topics.at("before").id, id);
      }
    }
  }
}

}  // namespace
}  // namespace penstock::reconcile::rename_test
