#include "broker/server/dispatch/turn_queue.h"

#include <string>

#include <gtest/gtest.h>

#include "base/aio/gate.h"
#include "base/aio/sim_scheduler.h"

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

}  // namespace
}  // namespace penstock::server::turn_queue_test
