#include "broker/mirror/channel_planner.h"

#include <algorithm>
#include <vector>

#include <gtest/gtest.h>

namespace penstock::mirror::channel_planner_test {
namespace {

constexpr std::int64_t kMiB = 1 << 20;
constexpr kafka::NodeId kBroker{1};

class MirrorChannels : public ::testing::Test {
 protected:
  // The first `behind` partitions are behind. Returns the number of channels in use.
  int plan(std::size_t behind, std::int64_t allowed_bytes = INT64_MAX) {
    for (std::size_t i = 0; i < users.size(); ++i) users[i].is_behind = i < behind;
    planner.assign(users, std::min(planner.observe(users, now), allowed_bytes));
    request_bytes = planner.request_bytes(kBroker);
    return std::ranges::max(users, {}, &ChannelUser::channel).channel;
  }
  std::ptrdiff_t behind_on(int channel) const {
    return std::ranges::count_if(
        users, [&](const ChannelUser& user) { return user.is_behind && user.channel == channel; });
  }

  ChannelPlanner planner;
  std::vector<ChannelUser> users = std::vector<ChannelUser>(100, {.broker = kBroker});
  base::MonoTime now{};
  std::int64_t request_bytes = 0;
};

TEST_F(MirrorChannels, EachPartitionThatIsBehindGetsAConnectionUpToTheBound) {
  EXPECT_EQ(plan(0), kPermanentChannels);
  EXPECT_EQ(plan(24), 24);
  for (int channel = 1; channel <= 24; ++channel) EXPECT_EQ(behind_on(channel), 1);
  EXPECT_LE(users.back().channel, kPermanentChannels);
  EXPECT_EQ(plan(100), kChannelsPerBrokerMax);
}

TEST_F(MirrorChannels, TheWindowLimitsTheConnectionsAndTheirRequests) {
  EXPECT_EQ(plan(24, 6 * kMiB), 12);
  EXPECT_EQ(request_bytes, kMiB / 2);
  EXPECT_EQ(plan(24, 48 * kMiB), 24);
  EXPECT_EQ(request_bytes, 2 * kMiB);
  EXPECT_EQ(plan(24, 0), kPermanentChannels);
  EXPECT_GT(request_bytes, 0);
}

TEST_F(MirrorChannels, LargeBatchesLeaveSpaceForFewerConnections) {
  planner.on_large_batch(16 * kMiB, now);
  EXPECT_EQ(plan(24, 48 * kMiB), 3);
  now += base::seconds(60);
  EXPECT_EQ(plan(24, 48 * kMiB), 24);
}

TEST_F(MirrorChannels, IdleBrokersTakeLittleOfTheWindow) {
  for (std::size_t i = 1; i < users.size(); ++i)
    users[i].broker = kafka::NodeId(static_cast<std::int32_t>(2 + i % 20));
  EXPECT_EQ(planner.observe(users, now), 4 * kMiB);
  plan(1, 8 * kMiB);
  EXPECT_EQ(request_bytes, 4 * kMiB);
}

TEST_F(MirrorChannels, OnlyThePartitionsForANewConnectionMove) {
  plan(5, 3 * kMiB / 2);
  const std::vector<ChannelUser> before = users;
  EXPECT_EQ(plan(5, 2 * kMiB), 4);
  int moved = 0;
  for (std::size_t i = 0; i < users.size(); ++i) moved += users[i].channel != before[i].channel ? 1 : 0;
  EXPECT_EQ(moved, 1);
}

TEST_F(MirrorChannels, ConnectionsCloseOneByOneAfterTheBacklog) {
  plan(10);
  EXPECT_EQ(plan(0), 10);
  for (int channels = 9; channels > 0; --channels) {
    now += base::seconds(1);
    EXPECT_EQ(plan(0), std::max(channels, kPermanentChannels));
  }
}

TEST_F(MirrorChannels, ABrokerThatRefusesConnectionsGetsFewerForAWhile) {
  plan(24);
  for (const int channel : {12, 9, 20}) planner.on_refused(kBroker, channel, now);
  EXPECT_EQ(plan(24), 6);
  now += base::seconds(60);
  EXPECT_EQ(plan(24), 24);
}

TEST_F(MirrorChannels, ABrokerThatWasDownIsNotLimited) {
  plan(0);
  planner.on_refused(kBroker, 1, now);
  EXPECT_EQ(plan(24), 24);
}

}  // namespace
}  // namespace penstock::mirror::channel_planner_test
