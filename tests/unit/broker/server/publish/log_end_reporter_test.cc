#include "broker/server/publish/log_end_reporter.h"

#include <gtest/gtest.h>

#include "tests/unit/broker/server/replica_cluster.h"

namespace penstock::server::log_end_reporter_test {
namespace {

struct RecordingController : metadata::ControllerApi {
  aio::Task<> answer(aio::Reactor& /*home*/, metadata::AnyCall call) override {
    for (const auto& end : std::get<metadata::Call<kafka::AlterPartitionRequest>*>(call)->request.log_ends)
      reports[end.partition_index].push_back(end);
    co_return;
  }
  std::map<std::int32_t, std::vector<kafka::AlterPartitionRequest::LogEnd>> reports;
};

TEST(LogEndReports, HaveTheEpochsWithRecordsAndRepeatThatALogIsUnopened) {
  testing::Cluster cluster(7, 2);
  cluster.create_topic({1, 2}, 2);
  testing::Process& node = cluster.node(1);
  for (int epoch = 0; epoch < 10; ++epoch) {
    cluster.run_for(base::seconds(1));
    ASSERT_TRUE(cluster.produce(1, 2).is_ok());
    cluster.move_leader(1);
  }
  cluster.run_for(base::seconds(1));
  cluster.move_leader(metadata::kNoLeader);
  cluster.run_for(base::seconds(1));

  RecordingController controller;
  LogEndReporter reporter({node.home, controller, *node.replicas, {kafka::NodeId(1), node.incarnation}});
  replication::LocalChanges changes;
  for (const std::int32_t index : {0, 1}) {  // The broker has no log for partition 1.
    replication::LocalReplica& replica = changes.hosted.emplace_back().replica;
    replica.key = testing::key_of(index);
    replica.leader = kafka::kNoNode;
    replica.replicas = {kafka::NodeId(1), kafka::NodeId(2)};
  }
  reporter.before_apply(changes);
  node.home.post([&] { reporter.after_apply(cluster.builder.image()); });
  cluster.run_for(base::seconds(1));
  (void)cluster.run(node.home, replication::testing::finish(reporter.stop()));

  ASSERT_GT(controller.reports[1].size(), 1U);
  EXPECT_TRUE(controller.reports[1].back().is_unopened);
  ASSERT_EQ(controller.reports[0].size(), 1U);
  const auto& end = controller.reports[0].front();
  EXPECT_FALSE(end.is_unopened);
  EXPECT_EQ(end.high_watermark, 20);
  ASSERT_EQ(end.last_epochs.size(), 8U);
  EXPECT_EQ(end.last_epochs.back().epoch, 9);
  EXPECT_EQ(end.last_epochs.back().start_offset, 18);
}

}  // namespace
}  // namespace penstock::server::log_end_reporter_test
