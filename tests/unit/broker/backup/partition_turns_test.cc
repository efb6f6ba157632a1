#include "broker/backup/partition_turns.h"

#include <vector>

#include <gtest/gtest.h>

#include "base/aio/gate.h"
#include "base/aio/sim_scheduler.h"
#include "base/aio/sleep.h"

namespace penstock::backup::partition_turns_test {
namespace {

aio::Task<> copy_until(aio::Reactor& reactor, PartitionTurns& turns, base::MonoTime end, int& copies) {
  while (const auto permit = co_await turns.acquire()) {
    if (reactor.now() >= end) break;
    std::ignore = co_await aio::sleep_for(reactor, base::milliseconds(100));
    ++copies;
  }
}

TEST(PartitionTurns, AnOverloadSharesAllTurnsEvenlyAndReturnsThem) {
  aio::SimScheduler scheduler(1);
  aio::SimReactor reactor(scheduler);
  PartitionTurns turns(reactor);
  for (const int factor : {2, 10, 1}) {
    std::vector<int> partitions(static_cast<std::size_t>(factor) * kLocalPartitionsAtOnce);
    const base::MonoTime end = scheduler.now() + base::seconds(10);
    reactor.post([&] {
      for (int& copies : partitions) aio::start_detached(copy_until(reactor, turns, end, copies));
    });
    scheduler.run_for(base::seconds(11));
    for (const int copies : partitions) EXPECT_EQ(copies, 100 / factor);
  }
}

}  // namespace
}  // namespace penstock::backup::partition_turns_test
