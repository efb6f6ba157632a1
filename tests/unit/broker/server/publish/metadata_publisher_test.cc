#include "broker/server/publish/metadata_publisher.h"

#include <functional>
#include <string>

#include <gtest/gtest.h>

#include "tests/unit/broker/server/replica_cluster.h"

namespace penstock::server::metadata_publisher_test {
namespace {

using namespace testing;

TEST(MetadataPublisher, OthersRunWhileItLooksAtManyTopics) {
  constexpr std::uint64_t kTopics = 10'000;
  constexpr kafka::Offset kLast(100'000);
  Cluster cluster(1, 1, {}, {.per_record = base::microseconds(10)});
  for (std::uint64_t i = 1; i <= kTopics; ++i) {
    const base::Uuid id{1, i};
    ASSERT_TRUE(cluster.builder.replay(kafka::TopicRecord{.name = "t" + std::to_string(i), .topic_id = id}));
    kafka::PartitionRecord partition;
    partition.partition_id = 0;
    partition.topic_id = id;
    partition.replicas = partition.isr = {7};
    ASSERT_TRUE(cluster.builder.replay(partition));
  }
  cluster.publish();
  cluster.run_for(base::seconds(1));

  // What raft and the heartbeats are in a broker: it wants a turn again and again.
  Process& node = cluster.node(1);
  int turns = 0;
  std::function<void()> take_turn = [&] {
    ++turns;
    if (node.publisher->applied() < kLast) node.home.post(take_turn);
  };
  const auto id = node.images.subscribe(node.home, [&](const metadata::ImageUpdate& update) {
    if (update.after->last_offset() == kLast) node.home.post(take_turn);
  });
  ASSERT_TRUE(cluster.builder.replay(kafka::ConfigRecord{
      .resource_type = 4, .resource_name = "", .name = "log.retention.ms", .value = "1"}));
  cluster.builder.set_position(kLast, kafka::LeaderEpoch(1));
  cluster.publish();
  EXPECT_TRUE(cluster.run_until([&] { return node.publisher->applied() == kLast; }));
  EXPECT_GT(turns, 10);
  node.images.unsubscribe(id);
  // The last posted turn refers to this function's variables.
  cluster.run_for(base::seconds(1));
}

}  // namespace
}  // namespace penstock::server::metadata_publisher_test
