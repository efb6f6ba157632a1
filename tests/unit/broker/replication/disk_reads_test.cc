#include "broker/replication/disk_reads.h"

#include <gtest/gtest.h>

#include "base/aio/gate.h"
#include "base/aio/sim_scheduler.h"
#include "base/limit_delay.h"

namespace penstock::replication::disk_reads_test {
namespace {

aio::Task<> read_until(aio::Reactor& reactor, ReadPlaces& places, base::MonoTime end, int& reads) {
  while (reactor.now() < end && co_await places.enter(reactor, end)) {
    std::ignore = co_await aio::sleep_for(reactor, base::milliseconds(100));
    places.leave();
    ++reads;
  }
}

TEST(DiskReads, TooManyConsumersShareTheirSlotsEvenlyAndDelayNoFollower) {
  for (const int overload : {2, 10}) {
    aio::SimScheduler scheduler(1);
    aio::SimReactor reactor(scheduler);
    DiskReads disk;
    std::vector<int> consumers(static_cast<std::size_t>(3 * overload));
    int follower = 0;
    const auto delay_before = base::counted_delay(base::Limit::kDiskReads);
    const base::MonoTime end = scheduler.now() + base::seconds(10);
    reactor.post([&] {
      for (int& reads : consumers) aio::start_detached(read_until(reactor, disk.consumers, end, reads));
      aio::start_detached(read_until(reactor, disk.followers, end, follower));
    });
    scheduler.run_for(base::seconds(11));
    for (const int reads : consumers) EXPECT_NEAR(reads, 100.0 / overload, 2);
    EXPECT_NEAR(follower, 100, 2);
    EXPECT_GE(base::counted_delay(base::Limit::kDiskReads) - delay_before,
              base::seconds(29) * (overload - 1));
  }
}

}  // namespace
}  // namespace penstock::replication::disk_reads_test
