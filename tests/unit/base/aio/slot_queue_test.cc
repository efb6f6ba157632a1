// Tests the order in which a SlotQueue admits tasks, and that it loses no slot.
#include "base/aio/slot_queue.h"

#include <gtest/gtest.h>

#include "base/aio/gate.h"
#include "base/aio/sim_scheduler.h"
#include "base/aio/sleep.h"
#include "base/limit_delay.h"

namespace penstock::aio::slot_queue_test {
namespace {

struct SlotQueueTest : ::testing::Test {
  // The first letter of the name is the client. The work takes one second.
  Task<> work(std::string name, base::Duration timeout, CancelToken cancel) {
    const auto slot =
        co_await queue.acquire(reactor, name.substr(0, 1), reactor.now() + timeout, std::move(cancel));
    events += (slot ? "+" : "-") + name;
    if (slot) (void)co_await sleep_for(reactor, base::seconds(1));
  }
  void start(const char* name, base::Duration timeout = base::seconds(60), CancelToken cancel = {}) {
    start_detached(work(name, timeout, std::move(cancel)));
  }
  std::string finish() {
    scheduler.run_for(base::seconds(60));
    return events;
  }

  SimScheduler scheduler{1};
  SimReactor reactor{scheduler};
  SlotQueue queue{1, 3, base::Limit::kTlsHandshakes};
  std::string events;
};

TEST_F(SlotQueueTest, ClientsTakeTurnsAndTheirWaitsAreCounted) {
  const auto before = base::counted_delay(base::Limit::kTlsHandshakes);
  for (const char* name : {"a1", "a2", "a3", "a4", "b1"}) start(name);
  EXPECT_EQ(finish(), "+a1+a2+b1+a3+a4");
  EXPECT_EQ(base::counted_delay(base::Limit::kTlsHandshakes) - before, base::seconds(1 + 2 + 3 + 4));
}

TEST_F(SlotQueueTest, TheNewestTaskOvertakesAnOldBacklog) {
  for (const char* name : {"a1", "a2", "a3"}) start(name);
  scheduler.run_for(base::milliseconds(900));
  start("a4");
  EXPECT_EQ(finish(), "+a1+a4+a2+a3");
}

TEST_F(SlotQueueTest, TasksThatGiveUpTakeNoSlot) {
  CancelSource source;
  start("a1");
  start("a2", base::milliseconds(1));
  start("a3", base::seconds(60), source.token());
  source.cancel();
  start("a4", base::seconds(60), source.token());
  start("a5");
  EXPECT_EQ(finish(), "+a1-a3-a4-a2+a5");
}

TEST_F(SlotQueueTest, ASlotOnItsWayToACancelledTaskIsPassedOn) {
  CancelSource source;
  start("a1");
  start("a2", base::seconds(60), source.token());
  start("a3");
  ASSERT_TRUE(scheduler.step());
  source.cancel();
  EXPECT_EQ(finish(), "+a1-a2+a3");
}

TEST_F(SlotQueueTest, AFullQueueDropsOnlyTheExcessOfTheSameClient) {
  for (const char* name : {"a1", "b1", "a2", "a3", "a4", "c1"}) start(name);
  EXPECT_EQ(finish(), "+a1-a2+a3+b1+c1+a4");
}

}  // namespace
}  // namespace penstock::aio::slot_queue_test
