#include "broker/server/dispatch/turn_queue.h"

#include <string>

#include <gtest/gtest.h>

#include "base/aio/gate.h"
#include "base/aio/sim_scheduler.h"
#include "base/work.h"

namespace penstock::server::turn_queue_test {
namespace {

aio::Task<> take_turn(TurnQueue& queue, aio::Reactor& reactor, std::string& order, char name) {
  co_await queue.wait(reactor);
  order += name;
}

TEST(TurnQueue, OthersGoBetweenLongRequestsThatCameTogether) {
  aio::SimScheduler scheduler{1};
  aio::SimReactor reactor{scheduler};
  TurnQueue queue;
  std::string order;
  reactor.post([&] {
    for (const char name : {'A', 'B', 'C'}) aio::start_detached(take_turn(queue, reactor, order, name));
    EXPECT_EQ(order, "") << "what the caller does comes first";
    for (int i = 0; i < 3; ++i) reactor.post([&] { order += 'x'; });
  });
  scheduler.run_for(base::milliseconds(100));
  EXPECT_EQ(order.size(), 6U);
  EXPECT_LT(order.find('A'), order.find('B'));
  EXPECT_LT(order.find('B'), order.find('C'));
  EXPECT_LT(order.find('x'), order.find('C')) << order;
  // And again, when nobody has waited for a while.
  reactor.post([&] { aio::start_detached(take_turn(queue, reactor, order, 'D')); });
  scheduler.run_for(base::milliseconds(100));
  EXPECT_EQ(order.back(), 'D');
}

// A long request takes 10 ms and leaves as much time to others, so the capacity is one in 20 ms.
TEST(TurnQueue, AnOverloadDrainsAtCapacityAndDelaysOthersByOneRequest) {
  constexpr int kRounds = 20;
  constexpr auto kCost = base::milliseconds(10);
  aio::SimScheduler scheduler{1, {.per_topic = kCost}};
  aio::SimReactor reactor{scheduler};
  TurnQueue queue;
  int completed = 0;
  const auto long_request = [&]() -> aio::Task<> {
    co_await queue.wait(reactor);
    base::count_topics();
    ++completed;
  };
  for (const int factor : {2, 10}) {
    completed = 0;
    int served = 0;
    for (int round = 1; round <= kRounds; ++round) {
      for (int i = 0; i < factor; ++i) reactor.post([&] { aio::start_detached(long_request()); });
      scheduler.run_for(kCost / 2);
      reactor.post([&] { ++served; });
      scheduler.run_for(kCost);
      EXPECT_EQ(served, round);
      EXPECT_EQ(completed, round);
      scheduler.run_for(kCost / 2);
    }
    scheduler.run_for(((factor - 1) * kRounds + 1) * 2 * kCost);
    EXPECT_EQ(completed, factor * kRounds);
  }
}

}  // namespace
}  // namespace penstock::server::turn_queue_test
