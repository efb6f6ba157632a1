#include "tests/unit/broker/coordinator/group/consumer/consumer_fixture.h"

namespace penstock::coordinator {
namespace {

class ConsumerHeartbeats : public ConsumerFixture {
 public:
  Consumer a{.id = "a"};
  Consumer b{.id = "b"};
};

TEST_F(ConsumerHeartbeats, APartitionMovesOnlyAfterItsOwnerRevokedIt) {
  ASSERT_EQ(beat(a), ErrorCode::kNone);
  EXPECT_EQ(a.epoch, 2);
  EXPECT_EQ(a.owned, all_of("t"));
  ASSERT_EQ(beat(b), ErrorCode::kNone);
  EXPECT_EQ(b.epoch, 3);
  EXPECT_TRUE(b.owned.empty());
  ASSERT_EQ(beat(a), ErrorCode::kNone);
  EXPECT_EQ(a.epoch, 2);
  EXPECT_EQ(a.owned.size(), 2U);
  ASSERT_EQ(beat(b), ErrorCode::kNone);
  EXPECT_TRUE(b.owned.empty());
  EXPECT_EQ(group()->state_name(), "Reconciling");
  ASSERT_EQ(beat(a), ErrorCode::kNone);
  EXPECT_EQ(a.epoch, 3);
  ASSERT_EQ(beat(b), ErrorCode::kNone);
  EXPECT_EQ(b.owned.size(), 2U);
  EXPECT_EQ(group()->state_name(), "Stable");
}

TEST_F(ConsumerHeartbeats, AStableGroupAppendsNothingEvenAfterAFailover) {
  converge({&a, &b});
  const std::size_t records = writer.records.size();
  add_partitions("other", 1);
  fail_over();
  Heartbeat request;
  request.group_id = kGroup;
  request.member_id = a.id;
  request.member_epoch = a.epoch;
  const auto response = send(request);
  EXPECT_EQ(response.error_code, 0);
  EXPECT_FALSE(response.assignment);
  EXPECT_EQ(response.heartbeat_interval_ms, 5'000);
  EXPECT_EQ(writer.records.size(), records);
}

TEST_F(ConsumerHeartbeats, AResponseWaitsForItsRecordsToBeCommitted) {
  commits_at_once = false;
  const RequestId id = ask(ConsumerHeartbeat{request_of(a)}, 1);
  EXPECT_FALSE(is_answered(id));
  shard->resign(now);
  collect();
  const auto& response = get<ConsumerHeartbeatResult>(id).response;
  EXPECT_EQ(response.error_code, wire(ErrorCode::kNotCoordinator));
  EXPECT_FALSE(response.assignment);
}

TEST_F(ConsumerHeartbeats, ThePreviousEpochIsAcceptedOnlyWithoutForeignPartitions) {
  converge({&a});
  const Consumer before = a;
  converge({&a, &b});
  Consumer lost_response = a;
  lost_response.epoch = before.epoch;
  EXPECT_EQ(beat(lost_response), ErrorCode::kNone);
  EXPECT_EQ(lost_response.epoch, a.epoch);
  Consumer zombie = before;
  EXPECT_EQ(beat(zombie), ErrorCode::kFencedMemberEpoch);
  ++a.epoch;
  EXPECT_EQ(beat(a), ErrorCode::kFencedMemberEpoch);
}

TEST_F(ConsumerHeartbeats, AMemberThatDoesNotRevokeIsFenced) {
  converge({&a});
  ASSERT_EQ(beat(b), ErrorCode::kNone);
  EXPECT_EQ(send(request_of(a)).error_code, 0);
  fail_over();
  advance(19'000);
  EXPECT_EQ(send(request_of(a)).error_code, 0);
  advance(1'001);
  EXPECT_EQ(beat(a), ErrorCode::kUnknownMemberId);
  converge({&b});
  EXPECT_EQ(b.owned, all_of("t"));
}

TEST_F(ConsumerHeartbeats, AnExpiredSessionIsRemovedOnceTheLogAcceptsWrites) {
  converge({&a});
  writer.failure = base::Errc::kUnavailable;
  advance(46'000);
  EXPECT_EQ(group()->member_count(), 1U);
  writer.failure.reset();
  advance(500);
  EXPECT_EQ(group()->state_name(), "Empty");
  EXPECT_EQ(member_bytes, 0);
}

TEST_F(ConsumerHeartbeats, GroupConfigsApplyToTheNextHeartbeat) {
  converge({&a});
  apply(kafka::ConfigRecord{32, kGroup, "consumer.session.timeout.ms", "60000"});
  apply(kafka::ConfigRecord{32, kGroup, "consumer.heartbeat.interval.ms", "7000"});
  EXPECT_EQ(send(request_of(a)).heartbeat_interval_ms, 7'000);
  advance(59'000);
  EXPECT_EQ(group()->member_count(), 1U);
}

TEST_F(ConsumerHeartbeats, AssignmentsAreBatched) {
  configure({{"group.consumer.assignment.interval.ms", "1000"}});
  ASSERT_EQ(beat(a), ErrorCode::kNone);
  ASSERT_EQ(beat(b), ErrorCode::kNone);
  EXPECT_EQ(group()->state_name(), "Assigning");
  advance(1'000);
  converge({&a, &b});
}

TEST_F(ConsumerHeartbeats, TheAssignmentFollowsTheTopics) {
  a.topics = {"t", "later"};
  converge({&a});
  add_partitions("t", 6);
  add_partitions("later", 1);
  converge({&a});
  EXPECT_EQ(a.owned.size(), 7U);
  apply(kafka::RemoveTopicRecord{id_of("t")});
  converge({&a});
  EXPECT_EQ(a.owned, all_of("later"));
}

TEST_F(ConsumerHeartbeats, AStaticMemberGetsItsPartitionsBackWithoutARebalance) {
  a.instance_id = "one";
  converge({&a, &b});
  Consumer restarted{.id = "a2", .instance_id = "one"};
  EXPECT_EQ(beat(restarted), ErrorCode::kUnreleasedInstanceId);
  ASSERT_EQ(depart(a, kConsumerStaticLeaveEpoch), ErrorCode::kNone);
  fail_over(true);
  ASSERT_EQ(beat(restarted), ErrorCode::kNone);
  EXPECT_EQ(restarted.owned, a.owned);
  EXPECT_EQ(restarted.epoch, a.epoch);
  EXPECT_EQ(beat(a), ErrorCode::kFencedInstanceId);
}

TEST_F(ConsumerHeartbeats, AStaticMemberMayRepeatItsJoin) {
  a.instance_id = "one";
  EXPECT_EQ(send(request_of(a)).error_code, 0);
  ASSERT_EQ(beat(a), ErrorCode::kNone);
  EXPECT_EQ(a.owned, all_of("t"));
}

TEST_F(ConsumerHeartbeats, ARegexMatchesWholeNamesThatTheMemberMayDescribe) {
  for (const char* name : {"log-a", "xlog-a", "log-secret"}) add_partitions(name, 1);
  a.topics.clear();
  a.regex = "log-.*";
  converge({&a});
  EXPECT_EQ(a.owned, all_of("log-a"));
  add_partitions("log-b", 1);
  advance(10'001);
  converge({&a});
  EXPECT_EQ(a.owned.size(), 2U);
  const std::size_t records = writer.records.size();
  advance(10'001);
  converge({&a});
  EXPECT_EQ(writer.records.size(), records);
  a.regex = "";
  converge({&a});
  EXPECT_TRUE(a.owned.empty());
  EXPECT_TRUE(group()->subscriptions().resolved().empty());
}

TEST_F(ConsumerHeartbeats, InvalidRequestsStoreNothing) {
  const auto error_of = [this](auto change) {
    Heartbeat request = request_of(a);
    change(request);
    return static_cast<ErrorCode>(send(request).error_code);
  };
  EXPECT_EQ(error_of([](Heartbeat& r) { r.member_id = " "; }), ErrorCode::kInvalidRequest);
  EXPECT_EQ(error_of([](Heartbeat& r) { r.member_epoch = -3; }), ErrorCode::kInvalidRequest);
  EXPECT_EQ(error_of([](Heartbeat& r) { r.member_epoch = -2; }), ErrorCode::kInvalidRequest);
  EXPECT_EQ(error_of([](Heartbeat& r) { r.topic_partitions.reset(); }), ErrorCode::kInvalidRequest);
  EXPECT_EQ(error_of([](Heartbeat& r) { r.member_epoch = 4; }), ErrorCode::kGroupIdNotFound);
  EXPECT_EQ(error_of([](Heartbeat& r) { r.server_assignor = "sticky"; }), ErrorCode::kUnsupportedAssignor);
  EXPECT_EQ(error_of([](Heartbeat& r) { r.subscribed_topic_regex = "(?=a)"; }),
            ErrorCode::kInvalidRegularExpression);
  EXPECT_EQ(error_of([](Heartbeat& r) { r.subscribed_topic_names->resize(200'001); }),
            ErrorCode::kUnknownServerError);
  member_bytes = GroupTable::kMemberBytesMax;
  EXPECT_EQ(beat(a), ErrorCode::kCoordinatorNotAvailable);
  EXPECT_TRUE(writer.records.empty());
  EXPECT_EQ(shard->entry_count(), 0U);
}

TEST_F(ConsumerHeartbeats, AFullGroupStillServesItsMembers) {
  configure({{"group.consumer.max.size", "1"}});
  converge({&a});
  EXPECT_EQ(beat(b), ErrorCode::kGroupMaxSizeReached);
  EXPECT_EQ(beat(a), ErrorCode::kNone);
}

TEST_F(ConsumerHeartbeats, AnOldEpochCommitsOnlyPartitionsThatTheMemberStillOwns) {
  converge({&a});
  const std::int32_t old_epoch = a.epoch;
  converge({&a, &b});
  const TopicIdPartition kept = *a.owned.begin();
  const TopicIdPartition moved = *b.owned.begin();
  EXPECT_EQ(commit_as("a", old_epoch, kept), ErrorCode::kNone);
  EXPECT_EQ(commit_as("a", old_epoch, moved), ErrorCode::kStaleMemberEpoch);
  EXPECT_EQ(commit_as("a", a.epoch + 1, kept), ErrorCode::kStaleMemberEpoch);
  EXPECT_EQ(commit_as("a", a.epoch, kept, 8), ErrorCode::kUnsupportedVersion);
  EXPECT_EQ(commit_as("", -1, kept), ErrorCode::kUnknownMemberId);
  ASSERT_EQ(depart(b), ErrorCode::kNone);
  converge({&a});
  EXPECT_EQ(commit_as("a", old_epoch, moved), ErrorCode::kStaleMemberEpoch);
}

TEST_F(ConsumerHeartbeats, AStaleTransactionalCommitGetsTheErrorOfItsVersion) {
  converge({&a});
  CommitInTransaction commit{.request = {}, .producer = {.id = kafka::ProducerId(1)}};
  commit.request.group_id = kGroup;
  commit.request.member_id = "a";
  commit.request.generation_id_or_member_epoch = a.epoch + 1;
  commit.request.topics.emplace_back().partitions.emplace_back();
  const auto error_in = [&](std::int16_t version) {
    return get<kafka::TxnOffsetCommitResponse>(ask(commit, version)).topics.at(0).partitions.at(0).error_code;
  };
  EXPECT_EQ(error_in(5), wire(ErrorCode::kIllegalGeneration));
  EXPECT_EQ(error_in(6), wire(ErrorCode::kStaleMemberEpoch));
  commit.request.generation_id_or_member_epoch = a.epoch;
  EXPECT_EQ(error_in(5), 0);
}

TEST_F(ConsumerHeartbeats, AnAbandonedGroupLeavesOnlyTombstones) {
  ASSERT_TRUE(config.load({{"offsets.retention.minutes", "1"}}));
  a.regex = "t";
  converge({&a});
  ASSERT_EQ(commit_as("a", a.epoch, *a.owned.begin()), ErrorCode::kNone);
  for (int i = 0; i < 20; ++i) {
    advance(40'000);
    ASSERT_EQ(beat(a), ErrorCode::kNone);
  }
  EXPECT_EQ(fetched(fetch(true)), 7);
  advance(700'000);
  EXPECT_EQ(shard->kept_count(), 0U);
  std::map<base::Bytes, bool> has_value;
  for (const CoordinatorRecord& record : writer.records) has_value[record.key] = record.value.has_value();
  for (const auto& [key, is_set] : has_value)
    EXPECT_FALSE(is_set) << "record type " << static_cast<int>(key[1]);
}

TEST_F(ConsumerHeartbeats, OffsetRetentionCountsFromWhenTheGroupBecameEmpty) {
  constexpr std::int64_t kDayMs = 24 * 3'600'000;
  for (const bool leaves : {true, false}) {
    Consumer consumer{"quiet"};
    converge({&consumer});
    ASSERT_EQ(commit_as(consumer.id, consumer.epoch, {id_of("t"), 0}), ErrorCode::kNone);
    now.wall_ms += 30 * kDayMs;
    if (leaves) ASSERT_EQ(depart(consumer), ErrorCode::kNone);
    advance(600'000);
    ASSERT_EQ(fetched(fetch(true)), 7);
    ASSERT_TRUE(group()->is_empty());
    now.wall_ms += 6 * kDayMs;
    advance(600'000);
    EXPECT_EQ(fetched(fetch(true)), 7);
    now.wall_ms += kDayMs;
    advance(600'000);
    EXPECT_EQ(group(), nullptr);
  }
}

TEST_F(ConsumerHeartbeats, OffsetsOfAMirroredTopicOutlastItsPromotion) {
  constexpr std::int64_t kHourMs = 3'600'000;
  ASSERT_TRUE(config.load({{"offsets.retention.minutes", "600"}}));
  const auto topic = std::to_underlying(metadata::ResourceType::kTopic);
  apply(kafka::ConfigRecord{topic, "t", "penstock.read.only", "mirror/old"});
  ASSERT_EQ(commit_as("", -1, {id_of("t"), 0}), ErrorCode::kNone);
  advance(39 * kHourMs);
  apply(kafka::ConfigRecord{topic, "t", "penstock.read.only", std::nullopt});
  fail_over();
  advance(4 * kHourMs);
  EXPECT_EQ(fetched(fetch(true)), 7);
  advance(7 * kHourMs);
  EXPECT_EQ(fetched(fetch(true)), -1);
}

TEST_F(ConsumerHeartbeats, OffsetsDoNotExpireWhileARegexIsUnresolved) {
  ASSERT_TRUE(config.load({{"offsets.retention.minutes", "1"}}));
  ASSERT_EQ(commit_as("", -1, {id_of("t"), 0}), ErrorCode::kNone);
  advance(590'000);
  a.topics.clear();
  a.regex = "t";
  ask(ConsumerHeartbeat{request_of(a)}, 1);
  advance(20'000);
  EXPECT_EQ(fetched(fetch(true)), 7);
}

}  // namespace
}  // namespace penstock::coordinator
