// Transfers that want two and ten times the memory budget.
#include <gtest/gtest.h>

#include <deque>

#include "base/aio/gate.h"
#include "base/aio/sim_scheduler.h"
#include "base/aio/sleep.h"
#include "base/transfer/queue.h"

namespace penstock::transfer::overload_test {
namespace {

constexpr std::int64_t kPieceBytes = 1 << 20;
constexpr int kPiecesInBudget = 8;

struct Transfer {
  Transfer(aio::Reactor& reactor, Budget& budget) : window(budget, budget.bytes()), queue(reactor, window) {}
  Window window;
  Queue queue;
  int pieces = 0;
};

aio::Task<> copy_until(aio::Reactor& reactor, Transfer& transfer, base::MonoTime end) {
  while (reactor.now() < end) {
    Queue::Permit permit = co_await transfer.queue.acquire(kPieceBytes);
    std::ignore = co_await aio::sleep_for(reactor, base::milliseconds(100));
    permit.complete();
    ++transfer.pieces;
  }
}

TEST(TransferOverload, EachTransferGetsItsShareAndAllMemoryIsReturned) {
  for (const int overload : {2, 10}) {
    aio::SimScheduler scheduler(1);
    aio::SimReactor reactor(scheduler);
    Budget budget(kPiecesInBudget * kPieceBytes);
    std::deque<Transfer> transfers;
    const base::MonoTime end = scheduler.now() + base::seconds(10);
    reactor.post([&] {
      for (int i = 0; i < overload; ++i) {
        Transfer& transfer = transfers.emplace_back(reactor, budget);
        for (int j = 0; j < kPiecesInBudget; ++j) aio::start_detached(copy_until(reactor, transfer, end));
      }
    });
    scheduler.run_for(base::seconds(5));
    EXPECT_LE(budget.claimed_bytes(), std::max(kPiecesInBudget, overload) * kPieceBytes);
    scheduler.run_for(base::seconds(7));
    for (const Transfer& transfer : transfers) EXPECT_GE(transfer.pieces, 90 * kPiecesInBudget / overload);
    EXPECT_EQ(budget.claimed_bytes(), 0);
  }
}

}  // namespace
}  // namespace penstock::transfer::overload_test
