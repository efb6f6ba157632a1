#include <gtest/gtest.h>

#include "broker/replication/partition_set.h"
#include "replica_manager_fixture.h"

namespace penstock::replication::bulk_work_test {
namespace {

using namespace testing;

class BulkWorkTest : public ReplicaManagerTest {
 protected:
  // Returns a fetch of broker 2, which is out of sync. The throttle admits about one batch per second.
  FetchPlan throttled_fetch(std::int32_t partition) {
    FetchPlan plan = fetch_from({partition}, seconds(20));
    plan.items[0].request.isolation = Isolation::kLogEnd;
    plan.items[0].follower = fetch_of(2, 0);
    return plan;
  }

  void host_throttled() {
    LocalChanges changes;
    changes.peers = peers_of({1, 2});
    PartitionConfig config;
    config.leader_throttled = parse_throttled_replicas({"*"}).value();
    for (const std::int32_t i : {0, 1})
      changes.hosted.push_back({replica_of({1, 2}, {1}, 0, i), {.partition = config}});
    run(finish(manager_->apply(home_, std::move(changes))));
    produce({0, 1});
    manager_->set_throttled_rates(std::ssize(batch_of(2)), INT64_MAX);
  }
};

TEST_P(BulkWorkTest, AThrottledFetchIsAnsweredAsSoonAsTheThrottleAllows) {
  host_throttled();
  EXPECT_GT(run(start_fetch(throttled_fetch(0)), milliseconds(100))[0].read.records.size(), 0U);
  Running<std::vector<FetchOutcome>> second(home_, start_fetch(throttled_fetch(1)));
  scheduler_.run_for(milliseconds(500));
  EXPECT_FALSE(second.is_done());
  scheduler_.run_for(seconds(1));
  ASSERT_TRUE(second.is_done());
  EXPECT_GT(second.value()[0].read.records.size(), 0U);
}

TEST_P(BulkWorkTest, RecordsThatTheThrottleHasAdmittedDoNotWaitForMinBytes) {
  host_throttled();
  FetchPlan plan = throttled_fetch(0);
  plan.items.push_back(throttled_fetch(1).items[0]);
  plan.bytes_min = 1 << 20;
  const auto outcomes = run(start_fetch(std::move(plan)), milliseconds(100));
  EXPECT_EQ(outcomes[0].read.records.size() + outcomes[1].read.records.size(), batch_of(2).size());
}

TEST_P(BulkWorkTest, ASliceWaitsForTheWritebackOfItsOwnLogOnly) {
  host(1);
  PartitionSet& set = manager_->set_of(key_of(0));
  auto& reactor = dynamic_cast<aio::SimReactor&>(set.reactor());
  const std::string value(900'000, 'x');
  kafka::RecordBatchBuilder builder({});
  builder.append(kWallMs, std::nullopt, base::as_bytes(value));
  const base::Bytes large = builder.build().value();
  // Simulated time stands still, so the writeback that these batches start cannot end.
  const auto start_writeback = [&] {
    for (int i = 0; i < 3; ++i) {
      ProduceBatch batch = produce_to({0});
      batch.items[0].records = *buffers_.emplace_back(std::make_unique<base::Bytes>(large));
      ASSERT_TRUE(run(manager_->produce(home_, std::move(batch)), {})[0].is_ok());
    }
  };
  start_writeback();
  const Running<bool> own(reactor, finish(set.next_bulk_slice(key_of(0))));
  const Running<bool> other(reactor, finish(set.next_bulk_slice(key_of(1))));
  scheduler_.run_for({});
  EXPECT_FALSE(own.is_done());
  EXPECT_TRUE(other.is_done());
  scheduler_.run_for(milliseconds(10));
  EXPECT_TRUE(own.is_done());

  // A slice outwaits a saturated disk, but does not wait indefinitely.
  constexpr base::Duration kHangMax = base::seconds(300);
  reactor.set_blocking_max(kHangMax);
  start_writeback();
  reactor.set_blocking_max(std::nullopt);
  const Running<bool> late(reactor, finish(set.next_bulk_slice(key_of(0))));
  scheduler_.run_for(base::seconds(2));
  EXPECT_FALSE(late.is_done());
  scheduler_.run_for(base::seconds(2));
  EXPECT_TRUE(late.is_done());
  scheduler_.run_for(kHangMax);
}

INSTANTIATE_TEST_SUITE_P(Seeds, BulkWorkTest, ::testing::Range(1, 3));

}  // namespace
}  // namespace penstock::replication::bulk_work_test
