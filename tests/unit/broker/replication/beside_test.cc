// With a disk that takes its time and a cold page cache, nobody waits but who asked for what is on it.
#include <algorithm>

#include <gtest/gtest.h>

#include "broker/replication/read_beside.h"
#include "broker/replication/replica_manager.h"
#include "broker/replication/visit.h"
#include "broker/storage/truncation.h"
#include "fixture.h"
#include "kafka/record_batch.h"
#include "tests/support/cold_disk.h"

namespace penstock::replication::beside_test {
namespace {

using base::milliseconds;
using base::seconds;
using kafka::ErrorCode;
using kafka::LeaderEpoch;
using kafka::Offset;
using namespace testing;

constexpr base::Duration kDiskWait = seconds(2);

class BesideTest : public ::testing::Test {
 protected:
  BesideTest() {
    const storage::MetaProperties meta{.cluster_id = "test", .node_id = kSelf, .directory_id = {3, 4}};
    EXPECT_TRUE(storage::write_meta_properties(disk_, kDataDirectory, meta, kWallMs));
    logs_ = std::move(*storage::LogDirectory::open(cold_, kDataDirectory));
    manager_ = std::make_unique<ReplicaManager>(kSelf, config_, std::vector<aio::Reactor*>{&shard_}, *logs_);
    EXPECT_TRUE(run(manager_->start(home_)));
  }
  ~BesideTest() override {
    EXPECT_TRUE(run(manager_->stop(home_, kafka::BrokerEpoch(77))));
    EXPECT_EQ(cold_.waits(), std::vector<std::string>{});
  }

  template <typename T>
  T run(aio::Task<T> task, base::Duration time = seconds(100)) {
    Running<T> running(home_, std::move(task));
    scheduler_.run_for(time);
    EXPECT_TRUE(running.is_done());
    return std::move(running.value());
  }
  Partition& host(int leader, int epoch) {
    LocalChanges changes;
    const storage::LogConfig log{.segment_bytes = 400, .index_interval_bytes = 100, .retention_ms = -1};
    changes.hosted.push_back({replica_of({1, 2}, {1}, epoch, 0, leader), {.log = log, .partition = {}}});
    run(finish(manager_->apply(home_, std::move(changes))));
    return *manager_->set(0).find(key_of(0));
  }
  // Records 0 to `count` - 1; number n is n ms old at the start of the simulation.
  void fill(int count) {
    for (int i = 0; i < count; ++i) {
      const auto appended =
          run(manager_->append_and_commit(home_, key_of(0), batch_of(1, {}, kWallMs + i), seconds(1)),
              seconds(1));
      ASSERT_TRUE(appended.is_ok());
    }
    scheduler_.run_for(seconds(10));
  }
  aio::Task<OffsetAnswer> offset_at(std::int64_t timestamp) {
    return aio::call_on(home_, shard_, [this, timestamp] {
      return manager_->set(0).find_offset(key_of(0), timestamp, Isolation::kReadUncommitted,
                                          kafka::kNoLeaderEpoch);
    });
  }
  aio::Task<std::vector<FetchOutcome>> fetch_from(std::int64_t offset, FollowerFetch follower = {}) {
    FetchPlan plan;
    plan.bytes_max = 1 << 20;
    plan.deadline = scheduler_.now();
    FetchItem& item = plan.items.emplace_back();
    item.key = key_of(0);
    item.request.offset = Offset(offset);
    item.request.bytes_max = 1 << 20;
    item.follower = follower;
    return fetch(*manager_, home_, std::move(plan), {});
  }
  // What needs nothing of the disk is there at once, whatever others wait for.
  void expect_others_go_on() {
    Running<AppendOutcome> append(home_, manager_->append_and_commit(home_, key_of(0), more_, seconds(1)));
    Running<OffsetAnswer> latest(home_, offset_at(kLatestTimestamp));
    scheduler_.run_for(milliseconds(1));
    ASSERT_TRUE(append.is_done() && latest.is_done());
    EXPECT_TRUE(append.value().is_ok());
    EXPECT_EQ(latest.value().error, ErrorCode::kNone);
  }

  penstock::testing::SimDisk disk_;
  aio::SimScheduler scheduler_{1};
  penstock::testing::ColdDisk cold_{disk_, [this] { return scheduler_.may_block(); }};
  ReplicationConfig config_;
  aio::SimReactor home_{scheduler_};
  aio::SimReactor shard_{scheduler_};
  std::unique_ptr<storage::LogDirectory> logs_;
  std::unique_ptr<ReplicaManager> manager_;
  base::Bytes more_ = batch_of(1, {}, kWallMs + 1'000'000);
};

TEST_F(BesideTest, ALookUpByTimeHoldsUpNobody) {
  host(1, 1);
  fill(30);
  shard_.set_blocking_max(kDiskWait);
  Running<OffsetAnswer> found(home_, offset_at(kWallMs + 17));
  Running<OffsetAnswer> newest(home_, offset_at(kMaxTimestamp));
  scheduler_.run_for(milliseconds(0));
  expect_others_go_on();
  EXPECT_FALSE(found.is_done() && newest.is_done());
  scheduler_.run_for(seconds(10));
  ASSERT_TRUE(found.is_done() && newest.is_done());
  EXPECT_EQ(found.value().offset, Offset(17));
  EXPECT_EQ(found.value().timestamp, kWallMs + 17);
  EXPECT_EQ(newest.value().offset, Offset(29));
}

TEST_F(BesideTest, AColdFetchHoldsUpNobody) {
  Partition& partition = host(1, 1);
  fill(30);
  partition.log().drop_tail_cache();
  shard_.set_blocking_max(kDiskWait);
  Running<std::vector<FetchOutcome>> cold(home_, fetch_from(3));
  scheduler_.run_for(milliseconds(0));
  expect_others_go_on();
  EXPECT_FALSE(cold.is_done());
  scheduler_.run_for(seconds(10));
  ASSERT_TRUE(cold.is_done());
  const ReadOutcome& read = cold.value()[0].read;
  ASSERT_TRUE(read.is_ok());
  const auto first = kafka::RecordBatchView::parse(read.records.bytes);
  ASSERT_TRUE(first);
  EXPECT_EQ(first->base_offset(), Offset(3));
}

TEST_F(BesideTest, ConsumersWhoReadFromTheDiskTakeNoMoreThanTheirPlaces) {
  Partition& partition = host(1, 1);
  fill(30);
  partition.log().drop_tail_cache();
  ReadPlaces& places = manager_->disk_reads().consumers;
  places.set_max(1);
  EXPECT_TRUE(run(places.enter(home_), seconds(1)));
  Running<std::vector<FetchOutcome>> first(home_, fetch_from(3));
  Running<OffsetAnswer> second(home_, offset_at(kWallMs + 17));
  scheduler_.run_for(seconds(5));
  EXPECT_FALSE(first.is_done() || second.is_done());
  const auto look = [](const storage::LogView& view) { return view.read({.from = Offset(5)}); };
  const auto load = [this, look] {
    return read_beside(manager_->set(0), key_of(0), &DiskReads::loads, look);
  };
  Running<std::vector<FetchOutcome>> follower(home_, fetch_from(5, fetch_of(2, 5)));
  Running<base::Result<storage::ReadResult>> coordinator(home_, aio::call_on(home_, shard_, load));
  scheduler_.run_for(seconds(1));
  EXPECT_TRUE(follower.is_done() && coordinator.is_done()) << "others have theirs";
  expect_others_go_on();
  places.leave();
  scheduler_.run_for(seconds(1));
  ASSERT_TRUE(first.is_done() && second.is_done());
  EXPECT_GT(first.value()[0].read.records.size(), 0U);
  EXPECT_EQ(second.value().offset, Offset(17));
  EXPECT_TRUE(run(places.enter(home_))) << "all were given back";
  Running<std::vector<FetchOutcome>> late(home_, fetch_from(3));
  scheduler_.run_for(seconds(1));
  places.close();
  scheduler_.run_for(seconds(1));
  ASSERT_TRUE(late.is_done()) << "a stop waits for nobody's turn";
  EXPECT_EQ(late.value()[0].read.error, ErrorCode::kNotLeaderOrFollower);
}

TEST_F(BesideTest, WhatAFollowerIsToHaveAtOnceWaitsForNoPlaceOfOthers) {
  LocalChanges changes;
  FetchPlan plan;
  plan.bytes_max = 1 << 20;
  plan.deadline = scheduler_.now();
  for (const std::int32_t i : {0, 1}) {
    changes.hosted.push_back({replica_of({1, 2}, {1}, 1, i), {}});
    plan.items.push_back(
        {.key = key_of(i),
         .request = {.offset = Offset(0), .bytes_max = 1 << 20, .isolation = Isolation::kLogEnd},
         .follower = fetch_of(2, 0)});
  }
  run(finish(manager_->apply(home_, std::move(changes))));
  for (const std::int32_t i : {0, 1})
    run(manager_->append_and_commit(home_, key_of(i), batch_of(1), seconds(1)), seconds(1));
  manager_->set(0).find(key_of(1))->log().drop_tail_cache();
  ReadPlaces& places = manager_->disk_reads().followers;
  places.set_max(1);
  EXPECT_TRUE(run(places.enter(home_), seconds(1)));
  const auto fetched = run(fetch(*manager_, home_, std::move(plan), {}), milliseconds(1));
  EXPECT_GT(fetched[0].read.records.size(), 0U);
  EXPECT_TRUE(fetched[1].has_more && fetched[1].read.is_ok());
  places.leave();
}

TEST_F(BesideTest, AFetchOfMuchOldDataIsAnsweredWithWhatASlowDiskGaveInTime) {
  constexpr std::int32_t kPartitions = 20;
  FetchPlan plan;
  plan.bytes_max = 1 << 20;
  plan.bytes_min = 1 << 20;
  plan.deadline = scheduler_.now() + seconds(1000);
  LocalChanges changes;
  for (std::int32_t i = 0; i < kPartitions; ++i)
    changes.hosted.push_back({replica_of({1}, {1}, 1, i), {.log = {.segment_bytes = 120}, .partition = {}}});
  run(finish(manager_->apply(home_, std::move(changes))));
  for (std::int32_t i = 0; i < kPartitions; ++i) {
    for (int n = 0; n < 2; ++n)
      EXPECT_TRUE(
          run(manager_->append_and_commit(home_, key_of(i), batch_of(1), seconds(1)), seconds(1)).is_ok());
    manager_->set(0).find(key_of(i))->log().drop_tail_cache();
    plan.items.push_back({.key = key_of(i), .request = {.offset = Offset(0), .bytes_max = 1 << 20}});
  }
  shard_.set_blocking_max(milliseconds(400));
  Running<std::vector<FetchOutcome>> fetched(home_, fetch(*manager_, home_, std::move(plan), {}));
  scheduler_.run_for(seconds(2));
  ASSERT_TRUE(fetched.is_done());
  const auto count =
      std::ranges::count_if(fetched.value(), [](const auto& o) { return o.read.records.size() > 0; });
  EXPECT_TRUE(count > 0 && count < kPartitions) << count;
  EXPECT_TRUE(std::ranges::all_of(fetched.value(), [](const auto& o) { return o.read.is_ok(); }));
}

TEST_F(BesideTest, WhatWasReadOfALogThatIsTruncatedMeanwhileDoesNotCount) {
  Partition& partition = host(1, 1);
  fill(30);
  shard_.set_blocking_max(kDiskWait);
  int reads = 0;
  const auto read = [&reads](const storage::LogView& view) -> base::Result<Offset> {
    ++reads;
    return view.log_end;
  };
  const auto start = [&] { return read_beside(manager_->set(0), key_of(0), &DiskReads::loads, read); };
  Running<base::Result<Offset>> end(home_, aio::call_on(home_, shard_, start));
  scheduler_.run_for(milliseconds(0));
  ASSERT_TRUE(partition.log().truncate_to(Offset(12), storage::DeletionReason::kDivergence));
  scheduler_.run_for(seconds(10));
  ASSERT_TRUE(end.is_done());
  EXPECT_EQ(end.value().value(), Offset(12));
  EXPECT_EQ(reads, 2);
}

TEST_F(BesideTest, ATruncationHoldsUpNobodyAndTheReplicaGoesOnAfterIt) {
  Partition& partition = host(1, 1);
  fill(30);
  host(2, 2);  // Follows now.
  shard_.set_blocking_max(kDiskWait);
  shard_.post([&] {
    EXPECT_TRUE(partition.run_as_follower(&Follower::truncate_to_agreement,
                                          {.epoch = LeaderEpoch(1), .end_offset = Offset(12)}));
    manager_->set(0).start_background_work(partition);
  });
  scheduler_.run_for(milliseconds(1));
  EXPECT_EQ(partition.log_end_offset(), Offset(12)) << "known at once";
  EXPECT_TRUE(partition.is_flush_awaited()) << "nothing is fetched yet";
  Running<OffsetAnswer> other(home_, offset_at(kLatestTimestamp));
  scheduler_.run_for(milliseconds(1));
  ASSERT_TRUE(other.is_done());
  scheduler_.run_for(seconds(20));
  EXPECT_FALSE(partition.is_flush_awaited());
  host(1, 3);  // Leads again.
  EXPECT_EQ(run(manager_->append_and_commit(home_, key_of(0), more_, seconds(1))).base_offset, Offset(12));
}

TEST_F(BesideTest, RetentionAndDeletionsHoldUpNobody) {
  Partition& partition = host(1, 1);
  fill(30);
  shard_.post([&] {
    EXPECT_EQ(partition.delete_records(Offset(20)).error, ErrorCode::kNone);
    EXPECT_GT(partition.apply_retention(kWallMs).value_or(0), 0U);
    manager_->set(0).start_background_work(partition);
  });
  scheduler_.run_for(seconds(10));
  EXPECT_EQ(partition.log_start_offset(), Offset(20));
}

TEST_F(BesideTest, ASearchByTimeLeavesTheQueueWhenItsClientHasTimedOut) {
  host(1, 1);
  fill(30);
  ReadPlaces& places = manager_->disk_reads().consumers;
  places.set_max(1);
  EXPECT_TRUE(run(places.enter(home_), seconds(1)));
  Running<OffsetAnswer> search(home_, offset_at(kWallMs + 17));
  scheduler_.run_for(seconds(31));
  places.leave();
  scheduler_.run_for(seconds(1));
  EXPECT_EQ(search.value().error, ErrorCode::kRequestTimedOut);
}

}  // namespace
}  // namespace penstock::replication::beside_test
