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
  aio::Task<> line_up(std::string name) {
    const net::HttpReply reply = co_await calls_.in_turn(name, 2, work(name));
    told_ += (reply.status == 200 ? reply.body : std::to_string(reply.status)) + " ";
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

TEST_F(ConsoleSharedCalls, OfAllSessionsAFewOfANameRunAndTheOthersHaveTheirTurn) {
  for (const char* name : {"a", "a", "a", "a", "b"}) aio::start_detached(line_up(name));
  EXPECT_EQ(begun_, 3);
  finish();
  EXPECT_EQ(told_, "a1 a2 b3 a4 a5 ");
  for (int i = 0; i < 3; ++i) aio::start_detached(line_up("a"));
  EXPECT_EQ(begun_, 7) << "no place is lost, and none gained";
  finish();
}

TEST_F(ConsoleSharedCalls, TheLineHasAnEndAndDoesNotHoldUpAStop) {
  for (std::size_t i = 0; i < 2 + SharedCalls::kInLineMax + 1; ++i) aio::start_detached(line_up("a"));
  EXPECT_EQ(told_, "429 ");
  calls_.close();
  finish();
  EXPECT_EQ(begun_, 2);
  EXPECT_TRUE(told_.ends_with(" 503 503 a2 ")) << told_;
}

}  // namespace
}  // namespace penstock::console
