// Incremental fetches that leave out idle partitions, and fetches that run on another reactor.
#include <algorithm>
#include <map>

#include <gtest/gtest.h>

#include "broker/handlers/records/implicit_session.h"
#include "broker/handlers/records/refresh_prompts.h"
#include "broker/handlers/records/topic_tally.h"
#include "tests/unit/broker/handlers/data_path.h"

namespace penstock::handlers::idle_fetch_test {
namespace {

using base::milliseconds;
using kafka::Offset;

constexpr int kPartitions = 20;
constexpr int kFollower = 2;

// Denies everything to User:denied, and to all users once the cluster has an ACL.
struct DenyingAcls final : security::Authorizer {
  explicit DenyingAcls(const metadata::ImageSource& source) : images(source) {}
  bool authorize(const security::Access& access) const override {
    return access.principal != "User:denied" && images.current()->acls().size() == 0;
  }
  const metadata::ImageSource& images;
};

// The parameter says whether the partitions' reactor keeps sessions. If not, the watches are remote.
class IdleFetchTest : public DataPathTest, public ::testing::WithParamInterface<bool> {
 protected:
  IdleFetchTest() {
    services_.authorizer = &acls_;
    if (GetParam()) services_.fetch_sessions = &on_both_;
    kafka::RegisterBrokerRecord broker;
    broker.broker_id = kFollower;
    broker.broker_epoch = epoch_of(kFollower).value();
    EXPECT_TRUE(builder_.replay(broker));
    EXPECT_TRUE(builder_.replay(kafka::TopicRecord{.name = "orders", .topic_id = key_of(0).topic_id}));
    replication::LocalChanges changes;
    for (int index = 0; index < kPartitions; ++index) {
      kafka::PartitionRecord record;
      record.partition_id = index;
      record.topic_id = key_of(0).topic_id;
      record.replicas = record.isr = {1, kFollower};
      record.leader = 1;
      record.leader_epoch = 4;
      EXPECT_TRUE(builder_.replay(record));
      changes.hosted.push_back({replica_of({1, kFollower}, {1, kFollower}, 4, index), {}});
    }
    run(finish(manager_->apply(connection_, std::move(changes))));
    images_.publish(builder_.publish());
  }

  struct Pending {
    RequestContext context;
    std::unique_ptr<Running<Reply>> running{};
    bool is_done() const { return running->is_done(); }
  };

  // Starts the session's next fetch, which names the partitions in `offsets`.
  std::unique_ptr<Pending> start(const std::map<int, std::int64_t>& offsets = {},
                                 std::int32_t wait_ms = 100) {
    FetchRequest request = std::exchange(next_, {});
    if (is_follower_) request.replica_state = {kFollower, epoch_of(kFollower).value()};
    request.max_wait_ms = wait_ms;
    request.min_bytes = std::max(request.min_bytes, 1);
    request.session_id = session_id_;
    request.session_epoch = is_sessionless_ ? -1 : epoch_++;
    for (const auto& [index, offset] : offsets) {
      if (request.topics.empty())
        request.topics.push_back({.topic = "orders", .topic_id = key_of(0).topic_id});
      request.topics[0].partitions.push_back({.partition = index,
                                              .current_leader_epoch = 4,
                                              .fetch_offset = offset,
                                              .partition_max_bytes = 1 << 20});
    }
    if (is_sessionless_)
      std::ranges::rotate(request.topics[0].partitions, request.topics[0].partitions.begin() + rotation_);
    auto pending = std::make_unique<Pending>(Pending{.context = {.api_key = kafka::ApiKey::kFetch,
                                                                 .api_version = version_,
                                                                 .reactor = connection_,
                                                                 .services = services_,
                                                                 .disconnected = disconnect_.token()}});
    pending->context.principal = authenticated_as_;
    pending->context.tally = &tally_;
    pending->context.is_timed = is_timed_;
    pending->context.implicit_session = &implicit_;
    pending->context.software = software_;
    pending->context.refresh_prompted_at = &prompted_at_;
    pending->running = begin(pending->context, request);
    settle();
    return pending;
  }
  void settle() { scheduler_.run_for(milliseconds(5)); }

  // Returns the response's partitions.
  using Rows = std::map<int, FetchResponse::PartitionData>;
  Rows rows_of(Pending& pending) {
    for (int i = 0; i < 10'000 && !pending.is_done(); ++i) settle();
    const Reply& reply = pending.running->value();
    answer_ = reply.bytes;
    for (auto piece = reply.pieces.rbegin(); piece != reply.pieces.rend(); ++piece) {
      answer_.insert(answer_.begin() + static_cast<std::ptrdiff_t>(piece->position),
                     piece->records.bytes.begin(), piece->records.bytes.end());
    }
    base::ByteReader reader(answer_);
    const auto response = kafka::decode<FetchResponse>(reader, version_);
    EXPECT_TRUE(response);
    error_ = static_cast<ErrorCode>(response->error_code);
    if (error_ == ErrorCode::kNone) session_id_ = response->session_id;
    Rows rows;
    for (const auto& topic : response->responses) {
      for (const auto& row : topic.partitions) rows[row.partition_index] = row;
    }
    return rows;
  }
  Rows fetch(const std::map<int, std::int64_t>& offsets = {}) { return rows_of(*start(offsets, 0)); }
  std::int64_t take_reads() { return std::exchange(tally_.of(key_of(0).topic_id).fetches, 0); }

  // Opens a session in which every partition is idle.
  void open(int partitions = kPartitions) {
    std::map<int, std::int64_t> offsets;
    for (int index = 0; index < partitions; ++index) offsets[index] = 0;
    EXPECT_EQ(std::ssize(fetch(offsets)), partitions);
    EXPECT_TRUE(fetch().empty());
    take_reads();
  }
  // Runs `work` on each of the partitions, in one turn of their reactor.
  void on_partitions(std::vector<int> indexes, std::function<void(replication::Partition&)> work) {
    owner_.post([this, indexes = std::move(indexes), work = std::move(work)] {
      for (const int index : indexes) work(*manager_->set_of(key_of(index)).find(key_of(index)));
    });
    settle();
  }
  void append(std::vector<int> indexes) {
    on_partitions(std::move(indexes), [this](replication::Partition& partition) {
      base::Bytes batch = batch_of(2);
      EXPECT_TRUE(
          partition.append({.records = batch, .acks = 1}, decompressor_, owner_.now(), kWallMs).is_ok());
    });
  }
  void commit(int index, std::int64_t offset) {
    on_partitions({index}, [this, offset](replication::Partition& partition) {
      partition.as_leader()->on_follower_fetch(replication::testing::fetch_of(kFollower, offset),
                                               owner_.now());
    });
  }

  template <typename Record>
  void publish(const Record& record) {
    EXPECT_TRUE(builder_.replay(record));
    images_.publish(builder_.publish());
  }
  void deny() {
    publish(kafka::AccessControlEntryRecord{.id = {1, 2},
                                            .resource_type = 2,
                                            .resource_name = "orders",
                                            .pattern_type = 3,
                                            .principal = "User:*",
                                            .host = "*",
                                            .operation = 2,
                                            .permission_type = 2});
  }
  replication::Partition& replica(int index) { return *manager_->set(0).find(key_of(index)); }
  bool shrinks(int index) {
    replica(index).as_leader()->check_isr(owner_.now());
    return replica(index).as_leader()->isr().is_change_under_way();
  }
  // Watches partition 0 for a consumer in the rack "b", and returns whether `change` is reported.
  bool wakes_rack_watch(const std::function<void()>& change) {
    replication::IdlePartitions idle(*manager_, owner_);
    idle.watch({{.key = key_of(0),
                 .request = {.offset = Offset(0), .is_follower_enough = true},
                 .rack = "b",
                 .log_start_offset = Offset(0)}});
    EXPECT_TRUE(idle.changes().take().empty());
    change();
    idle.close();
    return !idle.changes().take().empty();
  }

  metadata::ImageBuilder builder_;
  DenyingAcls acls_{images_};
  std::int16_t version_ = 17;
  FetchSessions on_both_{{&connection_, &owner_}, 100, 1};
  kafka::Decompressor decompressor_;
  TopicTally tally_;
  aio::CancelSource disconnect_;
  FetchRequest next_;  // The next request starts as a copy of this one.
  bool is_follower_ = true;
  bool is_sessionless_ = false;
  int rotation_ = 0;
  std::string authenticated_as_ = "User:ANONYMOUS";
  std::shared_ptr<void> implicit_;
  bool is_timed_ = false;
  std::int32_t session_id_ = 0;
  std::int32_t epoch_ = 0;
  ErrorCode error_ = ErrorCode::kNone;
};

TEST_P(IdleFetchTest, ARoundReadsOnlyThePartitionsThatChanged) {
  open();
  EXPECT_EQ(services_.fetch_sessions->lane_of_session(session_id_), GetParam() ? 1U : 0U);
  const auto waiting = start();
  EXPECT_FALSE(waiting->is_done());
  append({3, 7});
  ASSERT_TRUE(waiting->is_done());
  Rows rows = rows_of(*waiting);
  ASSERT_EQ(rows.size(), 2U) << "the appends of one turn share a response";
  EXPECT_GT(rows[7].records->size(), 0U);
  EXPECT_EQ(take_reads(), 2);
  rows = fetch({{3, 2}, {7, 2}});
  EXPECT_EQ(rows[3].high_watermark, 2);
  EXPECT_EQ(take_reads(), 2);
  EXPECT_TRUE(fetch().empty());
  EXPECT_EQ(take_reads(), 0);
}

TEST_P(IdleFetchTest, AnAppendBetweenTwoFetchesIsReturnedAtOnce) {
  open();
  append({5});
  const auto waiting = start();
  ASSERT_TRUE(waiting->is_done());
  EXPECT_TRUE(rows_of(*waiting).contains(5));
  EXPECT_TRUE(fetch().contains(5)) << "the follower has not moved on, so it gets the records again";
}

TEST_P(IdleFetchTest, WokenPartitionsShareTheLimitAndTakeTurns) {
  open();
  append({1, 2});
  next_.max_bytes = 1;
  Rows rows = fetch();
  ASSERT_EQ(rows.size(), 1U);
  EXPECT_TRUE(rows.contains(1));
  append({1});
  next_.max_bytes = 1;
  rows = fetch({{1, 2}});
  EXPECT_GT(rows[2].records->size(), 0U);
  EXPECT_EQ(rows[1].records->size(), 0U);
}

TEST_P(IdleFetchTest, ALostLeadershipOrANewLogStartWakesAnIdlePartition) {
  open();
  const auto waiting = start();
  on_partitions({4}, [](replication::Partition& partition) {
    partition.follow(replica_of({1, kFollower}, {1, kFollower}, 5, 4, kFollower));
  });
  ASSERT_TRUE(waiting->is_done());
  EXPECT_EQ(rows_of(*waiting)[4].error_code, kafka::to_wire(ErrorCode::kFencedLeaderEpoch));
  append({6});
  fetch();
  fetch({{6, 2}});
  on_partitions({6}, [](replication::Partition& partition) { partition.delete_records(Offset(2)); });
  EXPECT_EQ(fetch()[6].log_start_offset, 2);
}

TEST_P(IdleFetchTest, AFollowerStaysCaughtUpWithoutReadsUntilThePartitionGrows) {
  open();
  scheduler_.run_for(base::seconds(40));
  const base::MonoTime before = owner_.now();
  EXPECT_TRUE(fetch().empty());
  EXPECT_EQ(take_reads(), 0);
  EXPECT_TRUE(replica(9).as_leader()->isr().last_fetch_time() >= before);
  EXPECT_EQ(replica(9).as_leader()->slowest_follower_offset(owner_.now()), Offset(0));
  append({9});
  EXPECT_FALSE(shrinks(9));
  scheduler_.run_for(base::seconds(40));
  EXPECT_TRUE(fetch().contains(9));
  EXPECT_TRUE(shrinks(9)) << "the session is alive, but the follower has not advanced";
}

TEST_P(IdleFetchTest, ASilentFollowerOrAForgottenPartitionExpires) {
  open();
  next_.forgotten_topics_data.push_back({.topic_id = key_of(0).topic_id, .partitions = {2}});
  fetch();
  scheduler_.run_for(base::seconds(40));
  append({1});
  EXPECT_TRUE(shrinks(1));
  fetch();
  append({2});
  EXPECT_TRUE(shrinks(2));
}

TEST_P(IdleFetchTest, AFollowerReturnsToTheIsrOfAnIdlePartitionOnceItIsUnfenced) {
  open();
  on_partitions({8}, [this](replication::Partition& partition) {
    partition.set_peers(peers_of({1}, {kFollower}), owner_.now());
    replication::LocalReplica shrunk = replica_of({1, kFollower}, {1}, 4, 8);
    shrunk.partition_epoch = kafka::PartitionEpoch(5);
    partition.become_leader(shrunk, owner_.now());
  });
  fetch();
  EXPECT_FALSE(replica(8).as_leader()->isr().is_change_under_way());
  take_reads();
  fetch();
  EXPECT_EQ(take_reads(), 0) << "a fetch cannot add a fenced broker";
  replica(8).set_peers(peers_of({1, kFollower}), owner_.now());
  fetch();
  EXPECT_TRUE(replica(8).as_leader()->isr().is_change_under_way());
  take_reads();
  fetch();
  EXPECT_EQ(take_reads(), 0) << "the follower has been proposed";
  replica(8).as_leader()->on_isr_answer({.proposed_in = kafka::LeaderEpoch(4),
                                         .proposed_on = kafka::PartitionEpoch(5),
                                         .error = ErrorCode::kIneligibleReplica},
                                        owner_.now());
  fetch();
  EXPECT_FALSE(replica(8).as_leader()->isr().is_change_under_way());
  scheduler_.run_for(base::seconds(1));
  fetch();
  EXPECT_TRUE(replica(8).as_leader()->isr().is_change_under_way());
}

TEST_P(IdleFetchTest, AnAppendOvertakesThePartitionsThatOnlyHaveToBeReadAgain) {
  const auto changes = std::make_shared<replication::IdleChanges>(owner_);
  for (int index = 1; index <= 300; ++index) changes->add_deferred(owner_, key_of(index));
  std::optional<std::uint64_t> round;
  changes->add(owner_, key_of(0), 1, round);
  const std::vector<replication::PartitionKey> first = changes->take();
  ASSERT_EQ(first.size(), replication::IdleChanges::kDeferredPerTake + 1);
  EXPECT_EQ(first.front(), key_of(0));
  EXPECT_TRUE(changes->has_deferred());
  EXPECT_EQ(first.size() + changes->take().size(), 301U);
  EXPECT_FALSE(changes->has_deferred());
}

TEST_P(IdleFetchTest, NamingManyIdlePartitionsAgainLeavesNoReportsBehind) {
  constexpr int kMany = 1500;
  replication::LocalChanges changes;
  std::map<int, std::int64_t> offsets;
  for (int index = 0; index < kMany; ++index) {
    offsets[index] = 0;
    if (index < kPartitions) continue;
    EXPECT_TRUE(builder_.replay(kafka::PartitionRecord{.partition_id = index,
                                                       .topic_id = key_of(0).topic_id,
                                                       .replicas = {1, kFollower},
                                                       .isr = {1, kFollower},
                                                       .leader = 1,
                                                       .leader_epoch = 4}));
    changes.hosted.push_back({replica_of({1, kFollower}, {1, kFollower}, 4, index), {}});
  }
  run(finish(manager_->apply(connection_, std::move(changes))), base::seconds(60));
  images_.publish(builder_.publish());
  open(kMany);
  fetch(offsets);
  fetch();
  take_reads();
  const auto waiting = start();
  EXPECT_FALSE(waiting->is_done());
  rows_of(*waiting);
  EXPECT_EQ(take_reads(), 0);
}

TEST_P(IdleFetchTest, ALateFetchOfAnotherSessionCostsOneRead) {
  open();
  commit(3, 0);
  fetch();
  EXPECT_EQ(take_reads(), 1);
  fetch({{3, 0}});
  fetch();
  EXPECT_EQ(take_reads(), 1) << "a session that interrupts its own watch does not read again";
}

TEST_P(IdleFetchTest, AStaleBrokerEpochRenewsNothing) {
  open();
  kafka::RegisterBrokerRecord broker;
  broker.broker_id = kFollower;
  broker.broker_epoch = epoch_of(kFollower).value() + 1;
  publish(broker);
  scheduler_.run_for(base::seconds(40));
  fetch();
  append({1});
  EXPECT_TRUE(shrinks(1));
}

TEST_P(IdleFetchTest, AnAclAppliesToTheNextFetchButAnUnchangedImageCostsNothing) {
  is_follower_ = false;
  open();
  images_.publish(builder_.publish());
  fetch();
  EXPECT_EQ(take_reads(), 0);
  deny();
  EXPECT_EQ(fetch()[5].error_code, kafka::to_wire(ErrorCode::kTopicAuthorizationFailed));
}

TEST_P(IdleFetchTest, ASessionWithoutTopicIdsSkipsIdlePartitionsAndNoticesADeletion) {
  is_follower_ = false;
  version_ = 11;
  open();
  append({4});
  commit(4, 2);
  EXPECT_EQ(fetch()[4].high_watermark, 2);
  EXPECT_EQ(take_reads(), 1);
  publish(kafka::RemoveTopicRecord{.topic_id = key_of(0).topic_id});
  EXPECT_EQ(fetch()[5].error_code, kafka::to_wire(ErrorCode::kUnknownTopicOrPartition));
}

TEST_P(IdleFetchTest, ARefreshPromptReachesAnIdleSession) {
  is_follower_ = false;
  software_ = kafka::ClientSoftware::kLibrdkafka;
  RefreshPrompts prompts;
  services_.refresh_prompts = &prompts;
  open();
  prompts.announce(connection_.now());
  EXPECT_EQ(fetch()[0].error_code, kafka::to_wire(ErrorCode::kNotLeaderOrFollower));
}

TEST_P(IdleFetchTest, ARackAwareConsumerIsWokenWhenAnotherReplicaMayHaveToServeIt) {
  EXPECT_TRUE(wakes_rack_watch([this] { commit(0, 0); })) << "the follower's position is known now";
  EXPECT_FALSE(wakes_rack_watch([this] { commit(0, 0); }));
  EXPECT_TRUE(wakes_rack_watch([this] { replica(0).set_peers(peers_of({1, kFollower}), owner_.now()); }));
  replica(0).follow(replica_of({1, kFollower}, {1, kFollower}, 5, 0, kFollower));
  EXPECT_TRUE(wakes_rack_watch([this] { manager_->set(0).set_lost_leaders({kafka::NodeId(kFollower)}); }));
}

TEST_P(IdleFetchTest, MinBytesAddsUpWithinAnIdlePartitionAndTheDeadlineReturnsLess) {
  open();
  next_.min_bytes = static_cast<std::int32_t>(batch_of(2).size()) + 1;
  const auto waiting = start();
  append({0});
  EXPECT_FALSE(waiting->is_done());
  append({0});
  EXPECT_TRUE(waiting->is_done());
  rows_of(*waiting);
  EXPECT_EQ(take_reads(), 1);
  next_.min_bytes = 100'000;
  const auto expiring = start({{0, 4}});
  append({1});
  EXPECT_TRUE(rows_of(*expiring).contains(1));
}

TEST_P(IdleFetchTest, MinBytesCountsTheRecordsBeyondAChunkOfTheTailCache) {
  open();
  const auto batch_bytes = batch_of(2).size();
  next_.min_bytes = 300'000;
  const auto waiting = start({}, 10'000);
  append(std::vector<int>(300'000 / batch_bytes, 0));
  EXPECT_FALSE(waiting->is_done());
  append({0});
  ASSERT_TRUE(waiting->is_done());
  EXPECT_GE(rows_of(*waiting)[0].records->size(), 300'000U);
}

TEST_P(IdleFetchTest, MinBytesDoesNotWaitAtTheEndOfASegment) {
  open();
  on_partitions({0}, [](replication::Partition& partition) {
    storage::LogConfig config = partition.log().config();
    config.segment_bytes = static_cast<std::int32_t>(batch_of(2).size());
    partition.log().set_config(config);
  });
  append({0, 0});
  next_.min_bytes = 2 << 20;
  const auto waiting = start({}, 10'000);
  scheduler_.run_for(milliseconds(100));
  ASSERT_TRUE(waiting->is_done());
  EXPECT_EQ(rows_of(*waiting)[0].records->size(), batch_of(2).size());
}

TEST_P(IdleFetchTest, ARepeatedSessionEpochEndsTheWaitAndKeepsTheSession) {
  open();
  const auto waiting = start({}, 10'000);
  EXPECT_FALSE(waiting->is_done());
  --epoch_;
  fetch();
  EXPECT_EQ(error_, ErrorCode::kInvalidFetchSessionEpoch);
  ASSERT_TRUE(waiting->is_done());
  EXPECT_TRUE(rows_of(*waiting).empty());
  EXPECT_EQ(error_, ErrorCode::kNone);
  const auto next = start({}, 10'000);
  EXPECT_FALSE(next->is_done());
  append({4});
  EXPECT_TRUE(rows_of(*next).contains(4));
  EXPECT_EQ(take_reads(), 1);
}

TEST_P(IdleFetchTest, AClientThatDoesNotKnowStorageErrorsIsSentToAnotherLeader) {
  is_follower_ = false;
  is_sessionless_ = true;
  on_partitions({0}, [](replication::Partition& partition) {
    partition.fail({base::Errc::kCorrupt, "the log is damaged"});
  });
  version_ = 5;
  EXPECT_EQ(fetch({{0, 0}})[0].error_code, kafka::to_wire(ErrorCode::kNotLeaderOrFollower));
  version_ = 6;
  EXPECT_EQ(fetch({{0, 0}})[0].error_code, kafka::to_wire(ErrorCode::kKafkaStorageError));
}

TEST_P(IdleFetchTest, MinBytesAddsUpOverIdlePartitions) {
  open();
  next_.min_bytes = static_cast<std::int32_t>(batch_of(2).size()) + 1;
  const auto waiting = start();
  append({0});
  EXPECT_FALSE(waiting->is_done());
  append({1});
  ASSERT_TRUE(waiting->is_done());
  EXPECT_EQ(rows_of(*waiting).size(), 2U);
}

TEST_P(IdleFetchTest, AForgottenPartitionWakesNoFetch) {
  open();
  next_.forgotten_topics_data.push_back({.topic_id = key_of(0).topic_id, .partitions = {2}});
  const auto waiting = start();
  append({2});
  EXPECT_FALSE(waiting->is_done());
  EXPECT_TRUE(rows_of(*waiting).empty());
  EXPECT_TRUE(fetch({{2, 0}}).contains(2));
}

TEST_P(IdleFetchTest, AFetchThatWasOvertakenLeavesTheChangesToItsSuccessor) {
  open();
  const auto first = start({}, 20);
  const auto second = start();
  rows_of(*first);
  EXPECT_EQ(error_, ErrorCode::kInvalidFetchSessionEpoch);
  append({1});
  ASSERT_TRUE(second->is_done());
  EXPECT_TRUE(rows_of(*second).contains(1));
}

TEST_P(IdleFetchTest, AWaitingFetchEndsWithItsSession) {
  open();
  const auto waiting = start();
  epoch_ = -1;
  fetch({{0, 0}});
  EXPECT_TRUE(waiting->is_done());
  rows_of(*waiting);
  append({1});
}

TEST_P(IdleFetchTest, AWaitingFetchEndsWithItsConnection) {
  open();
  const auto waiting = start();
  connection_.post([this] { disconnect_.cancel(); });
  settle();
  EXPECT_TRUE(waiting->is_done());
  rows_of(*waiting);
}

TEST_P(IdleFetchTest, AConsumerIsWokenByTheCommitAndNotByTheAppend) {
  is_follower_ = false;
  open();
  const auto waiting = start();
  append({11});
  EXPECT_FALSE(waiting->is_done());
  commit(11, 2);
  ASSERT_TRUE(waiting->is_done());
  EXPECT_GT(rows_of(*waiting)[11].records->size(), 0U);
  EXPECT_EQ(take_reads(), 1);
}

TEST_P(IdleFetchTest, AConsumerThatSeeksInAnIdlePartitionGetsItsRecords) {
  is_follower_ = false;
  open();
  append({11});
  commit(11, 2);
  fetch();
  EXPECT_TRUE(fetch({{11, 2}}).empty());
  EXPECT_GT(fetch({{11, 0}})[11].records->size(), 0U);
}

TEST_P(IdleFetchTest, ASmallSessionOfAConsumerIsWatchedToo) {
  is_follower_ = false;
  open(3);
  fetch();
  EXPECT_EQ(take_reads(), 0);
}

TEST_P(IdleFetchTest, ASessionUnderARequestQuotaStaysOnTheReactorThatMeasuresIt) {
  is_follower_ = false;
  is_timed_ = true;
  open();
  EXPECT_EQ(services_.fetch_sessions->lane_of_session(session_id_),
            services_.fetch_sessions->lane_of(connection_));
}

class ImplicitSessionTest : public IdleFetchTest {
 protected:
  ImplicitSessionTest() {
    is_follower_ = false;
    is_sessionless_ = true;
    for (int index = 0; index < kPartitions; ++index) all_[index] = 0;
    fetch(all_);
    take_reads();
  }
  std::int64_t reads_of_fetch() {
    EXPECT_EQ(fetch(all_).size(), all_.size());
    return take_reads();
  }

  std::map<int, std::int64_t> all_;
};

TEST_P(ImplicitSessionTest, ARotatedRequestGetsTheSameBytesWithoutAnyRead) {
  append({3});
  commit(3, 2);
  all_[3] = 2;
  for (version_ = FetchRequest::kLowestVersion; version_ <= FetchRequest::kHighestVersion; ++version_) {
    for (const bool is_committed : {false, true}) {
      std::vector<base::Bytes> responses;
      for (const int rotation : {7, 0, 7}) {
        rotation_ = rotation;
        next_.isolation_level = is_committed ? 1 : 0;
        EXPECT_EQ(reads_of_fetch(), responses.empty() ? kPartitions : 0);
        responses.push_back(answer_);
      }
      EXPECT_NE(responses[0], responses[1]);
      EXPECT_EQ(responses[0], responses[2]);
    }
  }
}

TEST_P(ImplicitSessionTest, ACommitWakesPipelinedFetchesAndASeekIsRead) {
  const auto first = start(all_);
  const auto second = start(all_);
  append({3});
  EXPECT_FALSE(first->is_done());
  commit(3, 2);
  EXPECT_TRUE(first->is_done() && second->is_done());
  EXPECT_GT(rows_of(*first).at(3).records->size(), 0U);
  EXPECT_GT(rows_of(*second).at(3).records->size(), 0U);
  EXPECT_EQ(take_reads(), 1 + kPartitions);
  all_[3] = 2;
  EXPECT_EQ(reads_of_fetch(), 1);
  EXPECT_EQ(reads_of_fetch(), 0);
  all_[3] = 0;
  EXPECT_GT(fetch(all_).at(3).records->size(), 0U);
}

TEST_P(ImplicitSessionTest, AChangeOfAnOmittedPartitionIsReturnedWhenItIsNamedAgain) {
  const auto waiting = start({{0, 0}, {1, 0}});
  append({3});
  commit(3, 2);
  EXPECT_FALSE(waiting->is_done());
  EXPECT_EQ(rows_of(*waiting).size(), 2U);
  EXPECT_EQ(fetch(all_)[3].high_watermark, 2);
}

TEST_P(ImplicitSessionTest, AclsApplyAtOnce) {
  deny();
  EXPECT_EQ(fetch(all_)[5].error_code, kafka::to_wire(ErrorCode::kTopicAuthorizationFailed));
}

TEST_P(ImplicitSessionTest, AnotherPrincipalOnTheConnectionInheritsNoRows) {
  EXPECT_EQ(reads_of_fetch(), 0);
  authenticated_as_ = "User:denied";
  EXPECT_EQ(fetch(all_)[5].error_code, kafka::to_wire(ErrorCode::kTopicAuthorizationFailed));
}

TEST_P(ImplicitSessionTest, ItFollowsItsFetchesToAnotherReactor) {
  is_timed_ = true;
  EXPECT_EQ(reads_of_fetch(), GetParam() ? kPartitions : 0);
  append({3});
  commit(3, 2);
  EXPECT_EQ(reads_of_fetch(), 1);
}

TEST_P(ImplicitSessionTest, ARepeatedOrUnknownPartitionIsServedWithoutIt) {
  next_.topics.push_back({.topic_id = key_of(0).topic_id, .partitions = {{.partition = 3}}});
  EXPECT_EQ(reads_of_fetch(), kPartitions);
  all_[kPartitions] = 0;
  EXPECT_EQ(reads_of_fetch(), kPartitions);
}

TEST_P(ImplicitSessionTest, UnknownPartitionsKeepNoSlots) {
  all_[kPartitions] = 0;
  fetch(all_);
  SessionSlots& slots = *services_.fetch_sessions->implicit_slots();
  EXPECT_TRUE(slots.resize(0, FetchSessions::kPartitionsMax - kPartitions));
  EXPECT_FALSE(slots.resize(0, 1));
}

TEST_P(ImplicitSessionTest, AConsumerThatLostPartitionsFreesTheirSlots) {
  all_ = {{0, 0}, {1, 0}};
  for (int period = 0; period < 2; ++period) {
    scheduler_.run_for(ImplicitSession::kShrinkPeriod);
    EXPECT_EQ(reads_of_fetch(), 0);
  }
  SessionSlots& slots = *services_.fetch_sessions->implicit_slots();
  EXPECT_TRUE(slots.resize(0, FetchSessions::kPartitionsMax - 2));
  EXPECT_FALSE(slots.resize(0, 1));
}

TEST_P(ImplicitSessionTest, ASessionThatCannotGrowFreesItsSlots) {
  SessionSlots& slots = *services_.fetch_sessions->implicit_slots();
  EXPECT_TRUE(slots.resize(0, FetchSessions::kPartitionsMax - kPartitions));
  all_[kPartitions] = 0;
  fetch(all_);
  EXPECT_TRUE(slots.resize(0, kPartitions));
}

TEST_P(ImplicitSessionTest, ADisconnectFreesItsSlotsAndWithoutSlotsEverythingIsRead) {
  implicit_.reset();
  EXPECT_TRUE(services_.fetch_sessions->implicit_slots()->resize(0, FetchSessions::kPartitionsMax));
  EXPECT_EQ(reads_of_fetch(), kPartitions);
  EXPECT_EQ(reads_of_fetch(), kPartitions);
}

aio::Task<std::size_t> watch_and_count_changes(replication::IdlePartitions& idle,
                                               std::vector<replication::IdlePartition> partitions) {
  idle.watch(partitions);
  co_await idle.await_watches();
  co_return idle.changes().take().size();
}

TEST_P(IdleFetchTest, NoCommitIsHiddenByAMessageInFlight) {
  append({0, 1});
  commit(0, 2);
  replication::IdlePartitions idle(*manager_, connection_);
  std::vector<replication::IdlePartition> partitions;
  for (const int index : {0, 1})
    partitions.push_back(
        {.key = key_of(index), .request = {.offset = Offset(0)}, .log_start_offset = Offset(0)});
  EXPECT_EQ(run(watch_and_count_changes(idle, partitions)), 1U) << "it changed before its watch arrived";
  replica(1).as_leader()->on_follower_fetch(replication::testing::fetch_of(kFollower, 2), owner_.now());
  EXPECT_EQ(idle.changes().take().size(), 1U) << "no reactor has run since the commit";
  idle.close();
}

INSTANTIATE_TEST_SUITE_P(SessionOnOwner, ImplicitSessionTest, ::testing::Bool());
INSTANTIATE_TEST_SUITE_P(SessionOnOwner, IdleFetchTest, ::testing::Bool());

}  // namespace
}  // namespace penstock::handlers::idle_fetch_test
