// Whole brokers whose logs outlive the metadata, or are larger than what else is sent.
#include <gtest/gtest.h>

#include "kafka/client/connection.h"
#include "replica_cluster.h"

namespace penstock::server::lost_metadata_test {
namespace {

using base::seconds;
using kafka::Offset;
using namespace testing;

std::vector<std::string> logs_on(penstock::testing::SimDisk& disk) {
  std::vector<std::string> names;
  for (const auto& entry : *disk.list("/data")) {
    if (entry.is_directory) names.push_back(entry.name);
  }
  return names;
}

TEST(LostMetadata, ATopicThatWasDeletedWhileABrokerWasAwayIsGoneWhenItIsBack) {
  Cluster cluster(1);
  cluster.create_topic({1, 2, 3}, 2);
  ASSERT_TRUE(cluster.run_until([&] { return cluster.node(3).partition() != nullptr; }));
  cluster.crash(3);
  ASSERT_TRUE(cluster.builder.replay(kafka::RemoveTopicRecord{.topic_id = key_of(0).topic_id}));
  cluster.publish();
  cluster.restart(3);
  cluster.run_for(seconds(60));  // This is file.delete.delay.ms.
  for (const int id : {1, 2, 3}) {
    EXPECT_TRUE(cluster.run_until([&] { return logs_on(*cluster.disks[id]).empty(); })) << "broker " << id;
  }
}

TEST(LostMetadata, CostsNoRecordsAndBringsThemBackWhenItIsBackItself) {
  Cluster cluster(1, 1);
  cluster.create_topic({1}, 1, {{"flush.messages", "1"}});
  ASSERT_TRUE(cluster.run_until([&] { return cluster.node(1).partition() != nullptr; }));
  ASSERT_TRUE(cluster.produce(1, 3).is_ok());
  cluster.crash(1);
  cluster.builder = metadata::ImageBuilder();
  cluster.updates.clear();
  cluster.restart(1);
  const std::string stray = "orders-0.0000000000000007000000000000000b-stray";
  EXPECT_TRUE(
      cluster.run_until([&] { return logs_on(*cluster.disks[1]) == std::vector<std::string>{stray}; }));
  cluster.create_topic({1}, 1, {{"flush.messages", "1"}});
  ASSERT_TRUE(cluster.run_until([&] { return cluster.node(1).partition() != nullptr; }));
  EXPECT_EQ(cluster.node(1).partition()->log_end_offset(), kafka::Offset(3));
}

TEST(LargeBatches, ABatchPastTheLimitOfOtherAnswersIsReplicated) {
  Cluster cluster(1, 2);
  cluster.create_topic({1, 2}, 2, {{"max.message.bytes", "200000000"}});
  ASSERT_TRUE(cluster.run_until([&] { return cluster.node(1).partition() != nullptr; }));
  const base::Bytes value(kafka::ConnectionOptions{}.response_bytes_max + 1);
  kafka::RecordBatchBuilder builder(kafka::RecordBatchOptions{});
  builder.append(replication::testing::kWallMs, std::nullopt, value);
  base::Bytes batch = *builder.build();
  replication::ProduceBatch request;
  request.timeout = seconds(20);
  request.items.push_back({.key = key_of(0), .records = batch});
  auto& door = cluster.node(1).door;
  const auto outcomes = cluster.run(door, cluster.node(1).replicas->produce(door, std::move(request)));
  EXPECT_TRUE(outcomes[0].is_ok()) << kafka::error_name(outcomes[0].error);
  EXPECT_EQ(cluster.node(2).partition()->log_end_offset(), Offset(1));
}

}  // namespace
}  // namespace penstock::server::lost_metadata_test
