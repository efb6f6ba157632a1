// The shell: loading, waiting for the commit, timers, resignation, and routing between reactors.
#include "broker/coordinator/group/group_coordinators.h"

#include <algorithm>
#include <map>
#include <memory>
#include <vector>

#include <gtest/gtest.h>

#include "host_fixture.h"
#include "tests/support/empty_cluster.h"

namespace penstock::coordinator::group_coordinators_test {
namespace {

using kafka::ErrorCode;

TEST_F(Coordinator, JoinEndsWithTheTimerOfTheInitialDelay) {
  start();
  std::optional<kafka::JoinGroupResponse> joined;
  run(coordinator->ask(caller, join_request("g")), joined);
  scheduler.run_for(base::milliseconds(2'900));
  EXPECT_FALSE(joined);
  scheduler.run_for(base::milliseconds(200));
  ASSERT_TRUE(joined);
  EXPECT_EQ(joined->generation_id, 1);
  EXPECT_EQ(joined->member_id.size(), std::string("client-00000000-0000-4000-8000-000000000000").size());
  stop();
}

TEST_F(Coordinator, CommitIsAnsweredWhenItIsReplicated) {
  partition.commits_at_once = false;
  start();
  std::optional<kafka::OffsetCommitResponse> committed;
  run(coordinator->ask(caller, commit_request("g", 5)), committed);
  EXPECT_FALSE(committed);
  log->commit_all();
  scheduler.run_for(base::milliseconds(1));
  ASSERT_TRUE(committed);
  EXPECT_EQ(committed->topics[0].partitions[0].error_code, 0);
  stop();
}

TEST_F(Coordinator, NextTermLoadsWhatTheLastOneWrote) {
  start();
  std::optional<kafka::OffsetCommitResponse> committed;
  run(coordinator->ask(caller, commit_request("g", 5)), committed);
  committed.reset();
  run(coordinator->ask(caller, commit_request("g", 6)), committed);
  stop();
  start();
  std::optional<kafka::OffsetFetchResponse> fetched;
  run(coordinator->ask(caller, fetch_request({"g"})), fetched);
  ASSERT_TRUE(fetched);
  EXPECT_EQ(fetched->groups.at(0).topics.at(0).partitions.at(0).committed_offset, 6);
  stop();
}

TEST_F(Coordinator, DamagedLogIsServedOnceItIsMended) {
  leave_a_commit();
  const base::Bytes sound = partition.bytes;
  partition.bytes[kafka::kBatchHeaderBytes + 6] ^= 0xff;  // Inside the key of the first record.
  start();
  std::optional<kafka::OffsetFetchResponse> fetched;
  run(coordinator->ask(caller, fetch_request({"g"})), fetched);
  ASSERT_TRUE(fetched);
  EXPECT_EQ(fetched->groups.at(0).error_code, kafka::to_wire(ErrorCode::kCoordinatorLoadInProgress));
  partition.bytes = sound;
  scheduler.run_for(std::chrono::minutes(1));
  fetched.reset();
  run(coordinator->ask(caller, fetch_request({"g"})), fetched);
  EXPECT_EQ(fetched->groups.at(0).error_code, 0);
  stop();
}

TEST_F(Coordinator, ALogThatIsNotThereIsWaitedForAndNotTakenForAnEmptyOne) {
  start();
  std::optional<kafka::OffsetCommitResponse> committed;
  run(coordinator->ask(caller, commit_request("g", 5)), committed);
  stop();
  partition.is_absent = true;
  start();
  scheduler.run_for(std::chrono::hours(1));
  std::optional<kafka::OffsetFetchResponse> fetched;
  run(coordinator->ask(caller, fetch_request({"g"})), fetched);
  ASSERT_TRUE(fetched);
  EXPECT_EQ(fetched->groups.at(0).error_code, kafka::to_wire(ErrorCode::kCoordinatorLoadInProgress));
  std::optional<kafka::ListGroupsResponse> listed;
  run(coordinator->ask(caller, kafka::ListGroupsRequest{}, true), listed);
  EXPECT_EQ(listed->error_code, kafka::to_wire(ErrorCode::kNotCoordinator)) << "others are listed";
  partition.is_absent = false;
  scheduler.run_for(std::chrono::minutes(2));
  fetched.reset();
  run(coordinator->ask(caller, fetch_request({"g"})), fetched);
  EXPECT_EQ(fetched->groups.at(0).topics.at(0).partitions.at(0).committed_offset, 5);
  stop();
}

TEST_F(Coordinator, ALogThatGoesWhileItIsLoadedIsLoadedAnew) {
  start();
  std::optional<kafka::OffsetCommitResponse> committed;
  run(coordinator->ask(caller, commit_request("g", 5)), committed);
  run(coordinator->ask(caller, commit_request("h", 6)), committed);
  stop();
  make();
  const aio::Completion<bool>& gate_of_log = log->read_gate.emplace();
  coordinator->start(nullptr);
  partition.is_absent = true;
  gate_of_log.set(true);
  scheduler.run_for(base::milliseconds(1));
  EXPECT_TRUE(coordinator->is_loading());
  partition.is_absent = false;
  scheduler.run_for(base::seconds(2));
  std::optional<kafka::OffsetFetchResponse> fetched;
  run(coordinator->ask(caller, fetch_request({"h"})), fetched);
  EXPECT_EQ(fetched->groups.at(0).topics.at(0).partitions.at(0).committed_offset, 6);
  stop();
}

TEST_F(Coordinator, AShardServesNoTermButItsOwn) {
  leave_a_commit();
  make();
  const aio::Completion<bool>& gate_of_log = log->read_gate.emplace();
  coordinator->start(nullptr);
  partition.epoch = kafka::LeaderEpoch(1);
  gate_of_log.set(true);
  scheduler.run_for(base::milliseconds(1));
  EXPECT_TRUE(coordinator->is_loading()) << "the next term's shard is about to take over";
  stop();
}

TEST_F(Coordinator, StoppingAnswersThoseWhoWait) {
  partition.commits_at_once = false;
  start();
  std::optional<kafka::JoinGroupResponse> joined;
  std::optional<kafka::OffsetCommitResponse> committed;
  run(coordinator->ask(caller, join_request("g")), joined);
  run(coordinator->ask(caller, commit_request("other", 5)), committed);
  stop();
  ASSERT_TRUE(joined);
  ASSERT_TRUE(committed);
  EXPECT_EQ(joined->error_code, kafka::to_wire(ErrorCode::kNotCoordinator));
  EXPECT_EQ(committed->topics[0].partitions[0].error_code, kafka::to_wire(ErrorCode::kNotCoordinator));
  committed.reset();
  run(coordinator->ask(caller, commit_request("other", 5)), committed);
  EXPECT_EQ(committed->topics[0].partitions[0].error_code, kafka::to_wire(ErrorCode::kNotCoordinator));
}

TEST_F(Coordinator, LostLeadershipEndsTheTerm) {
  partition.commits_at_once = false;
  start();
  std::optional<kafka::OffsetCommitResponse> committed;
  run(coordinator->ask(caller, commit_request("g", 5)), committed);
  log->finish(base::fail(base::Errc::kConflict, "another broker leads"));
  scheduler.run_for(base::milliseconds(1));
  ASSERT_TRUE(committed);
  EXPECT_EQ(committed->topics[0].partitions[0].error_code, kafka::to_wire(ErrorCode::kNotCoordinator));
  stop();
}

TEST_F(Coordinator, WhileLoadingOnlyHeartbeatsSucceed) {
  leave_a_commit();
  make();
  EXPECT_TRUE(coordinator->is_loading());
  std::optional<kafka::JoinGroupResponse> joined;
  std::optional<kafka::HeartbeatResponse> beaten;
  run(coordinator->ask(caller, join_request("g")), joined);
  kafka::HeartbeatRequest heartbeat;
  heartbeat.group_id = "g";
  run(coordinator->ask(caller, heartbeat), beaten);
  EXPECT_EQ(joined->error_code, kafka::to_wire(ErrorCode::kCoordinatorLoadInProgress));
  EXPECT_EQ(beaten->error_code, 0);
  coordinator->start(nullptr);
  scheduler.run_for(base::milliseconds(1));
  EXPECT_FALSE(coordinator->is_loading());
  stop();
}

TEST_F(Coordinator, TopicThatIsDeletedWhileLoadingTakesItsOffsetsAlong) {
  leave_a_commit();
  make();
  const aio::Completion<bool>& gate_of_log = log->read_gate.emplace();
  coordinator->start(nullptr);
  coordinator->tell([](GroupShard& shard, Now then) { shard.on_topics_deleted({{"t", {}}}, then); });
  EXPECT_TRUE(coordinator->is_loading());
  gate_of_log.set(true);
  std::optional<kafka::OffsetFetchResponse> fetched;
  run(coordinator->ask(caller, fetch_request({"g"})), fetched);
  ASSERT_TRUE(fetched);
  EXPECT_TRUE(fetched->groups.at(0).topics.empty());
  stop();
}

TEST_F(Coordinator, StopWaitsForThePieceThatIsBeingLoaded) {
  leave_a_commit();
  make();
  const aio::Completion<bool>& gate_of_log = log->read_gate.emplace();
  coordinator->start(nullptr);
  bool is_done = false;
  aio::spawn(gate, "stop", testing::keep(coordinator->stop(), is_done));
  scheduler.run_for(base::milliseconds(1));
  EXPECT_FALSE(is_done);
  gate_of_log.set(true);
  scheduler.run_for(base::milliseconds(1));
  EXPECT_TRUE(is_done);
}

TEST_F(Coordinator, AStoppedShardIsFreedBesideTheReactors) {
  GroupCoordinators groups(in_empty_cluster(config), random);
  groups.set_partition_count(1);
  auto kept = std::make_unique<MemoryLog>(partition);
  std::optional<bool> is_beside;
  kept->on_end = [&] { is_beside = scheduler.may_block(); };
  std::vector<GroupCoordinators::Replica> led;
  led.push_back({kafka::PartitionId(0), reactor, std::move(kept)});
  bool is_started = false;
  aio::spawn(gate, "start", testing::keep(groups.start_shards(reactor, std::move(led)), is_started));
  scheduler.run_for(base::milliseconds(1));
  bool is_done = false;
  reactor.post([&] { aio::spawn(gate, "stop", testing::keep(groups.stop(reactor), is_done)); });
  scheduler.run_for(base::seconds(1));
  EXPECT_TRUE(is_started && is_done);
  EXPECT_EQ(is_beside, true);
}

TEST_F(Coordinator, NothingIsFollowedOrLedAfterTheStop) {
  GroupCoordinators groups(in_empty_cluster(config), random);
  groups.set_partition_count(1);
  const auto replica = [&] {
    std::vector<GroupCoordinators::Replica> replicas;
    replicas.push_back({kafka::PartitionId(0), reactor, std::make_unique<MemoryLog>(partition)});
    return replicas;
  };
  int done = 0;
  const auto run_one = [&](aio::Task<> task) {
    bool is_done = false;
    aio::spawn(gate, "one", testing::keep(std::move(task), is_done));
    scheduler.run_for(base::seconds(1));
    done += is_done ? 1 : 0;
  };
  run_one(groups.stop(reactor));
  // As when the last image says that others lead now. What is begun here would outlive `groups`.
  run_one(groups.follow_shards(reactor, replica()));
  run_one(groups.start_shards(reactor, replica()));
  EXPECT_EQ(done, 3);
  EXPECT_EQ(partition.bytes.size(), 0U);
}

TEST_F(Coordinator, GroupsAreRoutedToTheirShards) {
  aio::SimReactor far(scheduler);
  GroupCoordinators groups(in_empty_cluster(config), random);
  constexpr std::int32_t kPartitions = 6;  // Whatever the configuration says.
  groups.set_partition_count(kPartitions);
  const std::vector<std::string> ids{"alpha", "beta", "gamma"};
  std::vector<MemoryPartition> partitions(2);
  std::vector<GroupCoordinators::Replica> led;
  for (std::size_t i = 0; i < partitions.size(); ++i)
    led.push_back({GroupCoordinators::partition_for(ids[i], kPartitions), far,
                   std::make_unique<MemoryLog>(partitions[i])});
  bool is_started = false;
  aio::spawn(gate, "start", testing::keep(groups.start_shards(reactor, std::move(led)), is_started));
  scheduler.run_for(base::milliseconds(1));
  EXPECT_TRUE(is_started);
  for (std::size_t i = 0; i < 3; ++i) {
    std::optional<kafka::OffsetCommitResponse> committed;
    run(groups.ask(reactor, caller, commit_request(ids[i], static_cast<std::int64_t>(i))), committed);
    ASSERT_TRUE(committed);
    EXPECT_EQ(committed->topics[0].partitions[0].error_code,
              i < 2 ? 0 : kafka::to_wire(ErrorCode::kNotCoordinator));
  }
  std::optional<kafka::OffsetFetchResponse> fetched;
  run(groups.offset_fetch(reactor, caller, fetch_request(ids)), fetched);
  ASSERT_EQ(fetched->groups.size(), 3U);
  EXPECT_EQ(fetched->groups[1].topics.at(0).partitions.at(0).committed_offset, 1);
  EXPECT_EQ(fetched->groups[2].error_code, kafka::to_wire(ErrorCode::kNotCoordinator));
  std::optional<kafka::ListGroupsResponse> listed;
  run(groups.list_groups(reactor, caller, {}), listed);
  EXPECT_EQ(listed->groups.size(), 2U);
  bool is_done = false;
  aio::spawn(gate, "stop", testing::keep(groups.stop(reactor), is_done));
  scheduler.run_for(base::milliseconds(100));
  EXPECT_TRUE(is_done);
}

aio::Task<> count_commit(Coordinator& test, std::map<ErrorCode, std::size_t>& outcomes) {
  const auto response = co_await test.coordinator->ask(test.caller, commit_request("g", 5));
  ++outcomes[static_cast<ErrorCode>(response.topics[0].partitions[0].error_code)];
}

struct CoordinatorOverload : Coordinator, ::testing::WithParamInterface<std::size_t> {};

TEST_P(CoordinatorOverload, FinishesWhatItAdmittedAndRejectsTheRestAsRetriable) {
  partition.commits_at_once = false;
  start();
  std::map<ErrorCode, std::size_t> outcomes;
  for (std::size_t i = 0; i < GetParam() * ShardHost::kWaitingMax; ++i)
    aio::start_detached(count_commit(*this, outcomes));
  log->commit_all();
  scheduler.run_for(base::milliseconds(1));
  aio::start_detached(count_commit(*this, outcomes));
  log->commit_all();
  scheduler.run_for(base::milliseconds(1));
  EXPECT_EQ(outcomes[ErrorCode::kNone], ShardHost::kWaitingMax + 1);
  EXPECT_EQ(outcomes[ErrorCode::kCoordinatorNotAvailable], (GetParam() - 1) * ShardHost::kWaitingMax);
  stop();
}

TEST_P(CoordinatorOverload, AbandonedJoinsBlockOnlyTheirGroupAndExpire) {
  constexpr std::size_t kPendingMax = 10'000;
  start();
  const auto is_admitted = [this](const std::string& group) {
    std::optional<kafka::JoinGroupResponse> joined;
    aio::start_detached(
        testing::keep(coordinator->ask({"client", "127.0.0.1", 5}, join_request(group)), joined));
    scheduler.run_for({});
    return joined.value().error_code == kafka::to_wire(ErrorCode::kMemberIdRequired);
  };
  for (std::size_t i = 0; i < GetParam() * kPendingMax; ++i) ASSERT_EQ(is_admitted("g"), i < kPendingMax);
  EXPECT_TRUE(is_admitted("other"));
  scheduler.run_for(base::seconds(11));
  EXPECT_TRUE(is_admitted("g"));
  stop();
}

TEST_P(CoordinatorOverload, MembersStayWithinTheirMemoryAndFreeItWhenTheyExpire) {
  member_bytes_max = 105'000;
  start();
  for (int round = 0; round < 2; ++round) {
    std::vector<std::optional<kafka::JoinGroupResponse>> joined(10 * GetParam());
    for (auto& response : joined) {
      kafka::JoinGroupRequest request = join_request("g");
      request.protocols[0].metadata.resize(10'000);
      run(coordinator->ask(caller, std::move(request)), response);
    }
    EXPECT_LE(member_bytes, member_bytes_max);
    scheduler.run_for(base::seconds(120));
    EXPECT_EQ(std::ranges::count(joined, 0, [](const auto& each) { return each.value().error_code; }), 10);
  }
  stop();
}

INSTANTIATE_TEST_SUITE_P(TimesCapacity, CoordinatorOverload, ::testing::Values(2U, 10U));

}  // namespace
}  // namespace penstock::coordinator::group_coordinators_test
