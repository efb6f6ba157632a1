#include "cli/console/shared_calls.h"

#include <gtest/gtest.h>

#include "base/aio/gate.h"
#include "base/aio/sim_scheduler.h"
#include "base/aio/sleep.h"

namespace penstock::console {
namespace {

class ConsoleSharedCalls : public ::testing::Test {
 protected:
  aio::Task<net::HttpReply> work(std::string question) {
    const int number = ++begun_;
    (void)co_await aio::sleep_for(reactor_, base::seconds(number));
    co_return net::HttpReply{.body = question + std::to_string(number)};
  }
  aio::Task<> ask(const void* session, std::string question) {
    const net::HttpReply reply = co_await calls_.answer({session, "groups"}, question, work(question));
    told_ += reply.body + *reply.shared.at(0) + " ";
  }
  void finish() {
    while (scheduler_.step()) continue;
  }

  aio::SimScheduler scheduler_{1};
  aio::SimReactor reactor_{scheduler_};
  SharedCalls calls_{reactor_};
  const int alice_ = 0, bob_ = 0;
  int begun_ = 0;
  std::string told_;
};

TEST_F(ConsoleSharedCalls, OneOfAKindRunsForASession) {
  for (const char* question : {"a", "b", "a", "b"}) aio::start_detached(ask(&alice_, question));
  EXPECT_EQ(begun_, 1);
  finish();
  EXPECT_EQ(told_, "a1 a1 b2 b2 ");
}

TEST_F(ConsoleSharedCalls, NobodyGetsTheAnswerOfAnotherOrAnOldOne) {
  aio::start_detached(ask(&alice_, "a"));
  aio::start_detached(ask(&bob_, "a"));
  finish();
  aio::start_detached(ask(&alice_, "a"));
  finish();
  EXPECT_EQ(told_, "a1 a2 a3 ");
}

}  // namespace
}  // namespace penstock::console
