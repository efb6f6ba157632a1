// Changes behind the operator's back are found without a pass over each topic.
#include "operator/controller/settled_topics.h"

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "tests/unit/operator/world/world.h"

namespace penstock::reconcile::settled_topics_test {
namespace {

using Keys = std::vector<std::string>;

TEST(SettledTopics, OnlyThoseThatDifferAreWorthAPass) {
  World world;
  world.add_cluster(R"({"storage":{"size":"1Gi"}})");
  for (const char* name : {"a", "b", "c"}) world.add_topic(name, R"({"clusterRef":{"name":"demo"}})");
  world.add_topic("wrong", R"({"clusterRef":{"name":"demo"},"replicationFactor":9})");
  world.settle();
  EXPECT_EQ(world.find_unsettled(), (Keys{"kafka/wrong"}));
  world.admin.topics.at("a").configs["retention.ms"] = "1";
  world.admin.topics.erase("b");
  EXPECT_EQ(world.find_unsettled(), (Keys{"kafka/a", "kafka/b", "kafka/wrong"}));
  world.settle();
  EXPECT_EQ(world.find_unsettled(), (Keys{"kafka/wrong"}));
  // A new operator knows of none.
  world.restart();
  world.refresh();
  EXPECT_EQ(world.find_unsettled().size(), 4u);
}

// What a pass has found may be from before the news.
TEST(SettledTopics, NewsThatComesDuringAPassBringsAnother) {
  World world;
  world.add_cluster(R"({"storage":{"size":"1Gi"}})");
  world.add_topic("a", R"({"clusterRef":{"name":"demo"}})");
  world.settle();
  ASSERT_TRUE(world.find_unsettled().empty());
  bool is_news = true;
  world.admin.before_describe = [&](const std::string&) -> aio::Task<base::Result<>> {
    if (is_news) world.settled.forget("kafka/a");
    co_return base::Result<>();
  };
  world.pass();
  EXPECT_EQ(world.settled.topic_name_of("kafka/a"), "");
  is_news = false;
  world.pass();
  world.admin.before_describe = nullptr;
  EXPECT_EQ(world.settled.topic_name_of("kafka/a"), "a");
  EXPECT_TRUE(world.find_unsettled().empty());
}

TEST(SettledTopics, NobodyLooksWhileNoMetadataIsCommitted) {
  World world;
  world.add_cluster(R"({"storage":{"size":"1Gi"}})");
  for (const char* name : {"a", "b"}) world.add_topic(name, R"({"clusterRef":{"name":"demo"}})");
  world.settle();
  int looks = 0;
  world.admin.before_describe = [&looks](const std::string&) -> aio::Task<base::Result<>> {
    ++looks;
    co_return base::Result<>();
  };
  // The broker that was asked first may have been behind.
  for (const int expected : {2, 4, 4, 4}) {
    EXPECT_EQ(world.find_unsettled(), (Keys{}));
    EXPECT_EQ(looks, expected);
  }
  world.admin.topics.at("a").configs["retention.ms"] = "1";
  ++world.admin.committed;
  EXPECT_EQ(world.find_unsettled(), (Keys{"kafka/a"}));
}

// Else each of thousands that were just made would have a second pass.
TEST(SettledTopics, ATopicThatWasJustMadeIsAsNoted) {
  World world;
  world.add_cluster(R"({"storage":{"size":"1Gi"}})");
  world.settle();
  world.add_topic("a", R"({"clusterRef":{"name":"demo"},"partitions":3,"config":{"retention.ms":1000}})");
  world.pass();
  world.refresh();
  EXPECT_EQ(world.find_unsettled(), (Keys{}));
}

// Thousands come at once: what is about to be set, how it went, and an event.
TEST(SettledTopics, ATopicIsMadeWithThreeWrites) {
  World world;
  world.add_cluster(R"({"storage":{"size":"1Gi"}})");
  world.settle();
  const int writes = world.kube.writes();
  world.add_topic("a", R"({"clusterRef":{"name":"demo"},"config":{"retention.ms":1000}})");
  world.settle();
  EXPECT_EQ(world.kube.writes() - writes, 3);
  EXPECT_EQ(world.topic("a")["status"]["config"], (Json{{"retention.ms", "1000"}}));
  EXPECT_FALSE(world.topic("a")["status"].contains("pendingConfig"));
}

}  // namespace
}  // namespace penstock::reconcile::settled_topics_test
