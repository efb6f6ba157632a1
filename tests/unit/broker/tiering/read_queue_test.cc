#include "broker/tiering/read_queue.h"

#include <gtest/gtest.h>

#include <numeric>
#include <set>

#include "base/aio/sim_scheduler.h"

namespace penstock::remote::read_queue_test {
namespace {

using base::milliseconds;
using base::seconds;

constexpr int kSlots = 4;
constexpr int kReadBytes = 1000;

// Each consumer requests its next read as soon as it has the last one. The parameter is the overload.
class ReadQueueTest : public ::testing::TestWithParam<int> {
 protected:
  ~ReadQueueTest() override {
    leave();
    reactor_.post([this] { aio::start_detached(gate_.close()); });
    scheduler_.run_for(seconds(1));
  }

  void request(int id) {
    if (have_left_ || running_.contains(id)) return;
    queue_.request(id, [this, id](bool) {
      running_.insert(id);
      quota_.spend(kReadBytes, reactor_.now());
      reactor_.call_after(milliseconds(100), [this, id] {
        running_.erase(id);
        ++reads_[id];
        request(id);
        queue_.start_due();
      });
    });
  }
  void consume_for(base::Duration time) {
    for (int id = 0; id < std::ssize(reads_); ++id) reactor_.post([this, id] { request(id); });
    scheduler_.run_for(time);
  }
  void leave() {
    have_left_ = true;
    scheduler_.run_for(seconds(3));
  }
  int total() const { return std::reduce(reads_.begin(), reads_.end()); }
  int spread() const { return std::ranges::max(reads_) - std::ranges::min(reads_); }

  aio::SimScheduler scheduler_{1};
  aio::SimReactor reactor_{scheduler_};
  aio::Gate gate_;
  replication::ReplicationQuota quota_;
  std::set<int> running_;
  std::vector<int> reads_ = std::vector<int>(static_cast<std::size_t>(kSlots * GetParam()));
  bool have_left_ = false;
  ReadQueue<int> queue_{reactor_,
                        gate_,
                        quota_,
                        {.has_free_slot = [this] { return running_.size() < kSlots; },
                         .wake_fetches = [this](int id) { reactor_.post([this, id] { request(id); }); }}};
};

TEST_P(ReadQueueTest, ConsumersShareTheSlotsEvenly) {
  const auto before = base::counted_delay(base::Limit::kRemoteReads);
  consume_for(seconds(20));
  EXPECT_NEAR(total(), kSlots * 200, 20);
  EXPECT_LE(spread(), 2);
  EXPECT_GT(base::counted_delay(base::Limit::kRemoteReads) - before, seconds(20));
}

TEST_P(ReadQueueTest, ConsumersShareAllOfTheQuotaEvenly) {
  const auto before = base::counted_delay(base::Limit::kRemoteFetchQuota);
  quota_.set_rate(10 * kReadBytes);
  consume_for(seconds(20));
  EXPECT_NEAR(total(), 200, 3);
  EXPECT_LE(spread(), 1);
  EXPECT_GT(base::counted_delay(base::Limit::kRemoteFetchQuota) - before, seconds(20));
}

TEST_P(ReadQueueTest, ReadsStopSoonAfterTheirConsumersHaveLeft) {
  quota_.set_rate(kReadBytes);
  consume_for(seconds(1));
  leave();
  const int reads = total();
  scheduler_.run_for(seconds(60));
  EXPECT_EQ(total(), reads);
}

INSTANTIATE_TEST_SUITE_P(Overload, ReadQueueTest, ::testing::Values(2, 10));

}  // namespace
}  // namespace penstock::remote::read_queue_test
