#include <deque>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "broker/replication/partition_set.h"
#include "fixture.h"
#include "kafka/record_batch.h"

namespace penstock::replication::shared_writes_test {
namespace {

using kafka::ErrorCode;
using kafka::Offset;
using namespace testing;

// The reactor is busy in every test: partition 1 has just had an append, and simulated time stands still.
class SharedWritesTest : public ::testing::Test {
 protected:
  ~SharedWritesTest() override {
    const Running<bool> stopping(reactor_, finish(set_.stop()));
    scheduler_.run_for(base::seconds(1));
    EXPECT_TRUE(stopping.is_done());
  }

  base::Result<std::unique_ptr<storage::Log>> open_log(std::int32_t index, bool is_clean) {
    return storage::Log::open({.disk = &disk_,
                               .directory = kDataDirectory + "/orders-" + std::to_string(index),
                               .config = config_,
                               .is_clean = is_clean});
  }
  void start() {
    for (const std::int32_t i : {0, 1}) {
      auto partition = std::make_unique<Partition>(key_of(i), "orders-" + std::to_string(i), kSelf,
                                                   open_log(i, true).value(), PartitionConfig{});
      partition->set_peers(peers_of({1}), reactor_.now());
      partition->become_leader(replica_of({1}, {1}, 0, i), reactor_.now());
      set_.add(std::move(partition));
    }
    send(batch_of(1), 1);
    settle(base::Duration::zero());
  }

  struct Sent {
    base::Bytes bytes;
    std::unique_ptr<Running<std::vector<AppendOutcome>>> running;
    bool is_done() const { return running->is_done(); }
    Offset offset() const { return is_done() ? running->value()[0].base_offset : Offset(-2); }
    ErrorCode error() const { return is_done() ? running->value()[0].error : ErrorCode::kUnknownServerError; }
  };
  const Sent& send(base::Bytes bytes, std::int32_t index = 0, ProduceBatch batch = {}) {
    Sent& sent = sent_.emplace_back(Sent{.bytes = std::move(bytes)});
    batch.timeout = base::seconds(1);
    batch.items.push_back({.key = key_of(index), .records = sent.bytes});
    unsent_.emplace_back([this, &sent, batch = std::move(batch)]() mutable {
      sent.running =
          std::make_unique<Running<std::vector<AppendOutcome>>>(reactor_, set_.produce(std::move(batch)));
    });
    return sent;
  }
  // Posts all requests in one turn, so that they arrive together, and then runs the reactor.
  void settle(base::Duration time = base::milliseconds(500)) {
    reactor_.post([this] {
      for (auto& post : std::exchange(unsent_, {})) post();
    });
    scheduler_.run_for(time);
  }
  Partition& partition() { return *set_.find(key_of(0)); }

  // Returns the end of partition 0 as recovery finds it in the files. Recovery checks every batch.
  Offset recovered_end() {
    set_.remove(key_of(0));
    return open_log(0, false).value()->log_end_offset();
  }

  penstock::testing::SimDisk disk_;
  storage::LogConfig config_;
  aio::SimScheduler scheduler_{
      5, {.blocking_min = base::milliseconds(2), .blocking_max = base::milliseconds(9)}};
  aio::SimReactor reactor_{scheduler_};
  PartitionSet set_{reactor_};
  std::deque<Sent> sent_;
  std::vector<aio::Reactor::Work> unsent_;
};

TEST_F(SharedWritesTest, EachRequestHasItsOwnOutcome) {
  start();
  base::Bytes corrupt = batch_of(1);
  corrupt.back() ^= 1;
  const Sent& first = send(idempotent_batch(2, 7, 0));
  const Sent& invalid = send(corrupt);
  const Sent& elsewhere = send(batch_of(1), 1);
  const Sent& duplicate = send(idempotent_batch(2, 7, 0));
  const Sent& gap = send(idempotent_batch(1, 7, 5));
  const Sent& next = send(idempotent_batch(1, 7, 2));
  settle();
  EXPECT_EQ(first.offset(), Offset(0));
  EXPECT_EQ(invalid.error(), ErrorCode::kCorruptMessage);
  EXPECT_EQ(elsewhere.offset(), Offset(1));
  EXPECT_EQ(duplicate.offset(), Offset(0));
  EXPECT_EQ(gap.error(), ErrorCode::kOutOfOrderSequenceNumber);
  EXPECT_EQ(next.offset(), Offset(2));
  EXPECT_EQ(partition().high_watermark(), Offset(3));
  EXPECT_EQ(recovered_end(), Offset(3));
}

TEST_F(SharedWritesTest, BatchesInFlightDuringALeaderChangeStayDuplicates) {
  start();
  for (int sequence = 0; sequence < 5; ++sequence) send(idempotent_batch(1, 7, sequence));
  settle();
  partition().become_leader(replica_of({1}, {1}, 1), reactor_.now());
  for (int sequence = 5; sequence < 20; ++sequence) send(idempotent_batch(1, 7, sequence));
  const Sent& retried = send(idempotent_batch(1, 7, 0));
  const Sent& forgotten = send(idempotent_batch(1, 7, 5));
  settle();
  EXPECT_EQ(retried.offset(), Offset(0));
  EXPECT_EQ(forgotten.error(), ErrorCode::kOutOfOrderSequenceNumber);
  EXPECT_EQ(partition().high_watermark(), Offset(20));
}

TEST_F(SharedWritesTest, RequestsThatDoNotWaitStayInOrder) {
  start();
  const Sent& small = send(batch_of(1));
  const Sent& large = send(batch_of(1000));
  const Sent& second_small = send(batch_of(1));
  const Sent& with_quota = send(batch_of(1), 0, {.may_gather = false});
  settle();
  EXPECT_EQ(small.offset(), Offset(0));
  EXPECT_EQ(large.offset(), Offset(1));
  EXPECT_EQ(second_small.offset(), Offset(1001));
  EXPECT_EQ(with_quota.offset(), Offset(1002));
}

TEST_F(SharedWritesTest, ALongBurstKeepsItsOrderAcrossGroupsAndSegments) {
  config_.segment_bytes = 1000;
  start();
  std::vector<const Sent*> burst;
  for (std::int32_t i = 0; i < 200; ++i) burst.push_back(&send(idempotent_batch(1, 7, i)));
  settle();
  for (std::size_t i = 0; i < burst.size(); ++i)
    ASSERT_EQ(burst[i]->offset(), Offset(static_cast<std::int64_t>(i)));
  EXPECT_GT(disk_.files(kDataDirectory + "/orders-0").size(), 10U);
  EXPECT_EQ(recovered_end(), Offset(200));
}

// The disk has room for one batch. With a write each, the first request would succeed.
TEST_F(SharedWritesTest, AFailedWriteFailsEveryRequestThatSharedIt) {
  start();
  disk_.set_capacity(disk_.used_bytes() + std::ssize(batch_of(1)) + 10);
  const Sent& first = send(idempotent_batch(1, 7, 0), 0, {.acks = 1});
  const Sent& duplicate = send(idempotent_batch(1, 7, 0), 0, {.acks = 1});
  const Sent& second = send(batch_of(1));
  settle();
  for (const Sent* sent : {&first, &duplicate, &second}) {
    EXPECT_EQ(sent->error(), ErrorCode::kKafkaStorageError);
    EXPECT_EQ(sent->offset(), kafka::kNoOffset);
  }
  EXPECT_EQ(partition().role(), Role::kOffline);
  EXPECT_EQ(partition().high_watermark(), Offset(0));
  EXPECT_TRUE(partition().log().is_poisoned());
}

TEST_F(SharedWritesTest, AFailedWriteBeforeARollFailsThemToo) {
  config_.segment_bytes = 200;
  start();
  disk_.fail_writes(true);
  std::vector<const Sent*> burst;
  while (burst.size() < 5) burst.push_back(&send(batch_of(1), 0, {.acks = 1}));
  settle();
  for (const Sent* sent : burst) EXPECT_EQ(sent->error(), ErrorCode::kKafkaStorageError);
  EXPECT_EQ(partition().high_watermark(), Offset(0));
}

TEST_F(SharedWritesTest, WithFlushMessagesNothingIsAcknowledgedBeforeItIsFlushed) {
  config_.flush_messages = 1;
  start();
  const Sent& first = send(batch_of(1), 0, {.acks = 1});
  const Sent& second = send(batch_of(1));
  settle(base::milliseconds(1));
  EXPECT_EQ(partition().log_end_offset(), Offset(2));
  EXPECT_EQ(partition().high_watermark(), Offset(0));
  EXPECT_FALSE(first.is_done() || second.is_done());
  settle();
  EXPECT_EQ(first.error(), ErrorCode::kNone);
  EXPECT_EQ(second.error(), ErrorCode::kNone);
  EXPECT_EQ(partition().log().recovery_point(), Offset(2));
}

TEST_F(SharedWritesTest, APartitionMayGoWhileRequestsWait) {
  start();
  const Sent& first = send(batch_of(1));
  const Sent& second = send(batch_of(1));
  unsent_.emplace_back(
      [this] { reactor_.post([this] { EXPECT_EQ(set_.remove(key_of(0))->log_end_offset(), Offset(0)); }); });
  settle();
  EXPECT_EQ(first.error(), ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(second.error(), ErrorCode::kNotLeaderOrFollower);
}

TEST_F(SharedWritesTest, StoppingWaitsForGatheredRequests) {
  start();
  const Sent& first = send(batch_of(1));
  const Sent& second = send(batch_of(1));
  const auto stop = [this]() -> aio::Task<Offset> {
    co_await set_.stop();
    co_return partition().log_end_offset();
  };
  std::optional<Running<Offset>> stopping;
  unsent_.emplace_back([&] { stopping.emplace(reactor_, stop()); });
  settle();
  ASSERT_TRUE(stopping->is_done());
  EXPECT_EQ(stopping->value(), Offset(2));
  EXPECT_EQ(first.error(), ErrorCode::kNone);
  EXPECT_EQ(second.error(), ErrorCode::kNone);
}

}  // namespace
}  // namespace penstock::replication::shared_writes_test
