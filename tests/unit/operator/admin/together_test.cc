#include "operator/admin/together.h"

#include <string>

#include <gtest/gtest.h>

#include "base/aio/gate.h"
#include "base/aio/sim_scheduler.h"
#include "base/aio/sleep.h"

namespace penstock::reconcile::together_test {
namespace {

class TogetherTest : public ::testing::Test {
 protected:
  aio::Task<std::vector<int>> send(std::vector<std::string> questions) {
    requests_.push_back(questions.size());
    (void)co_await aio::sleep_for(reactor_, base::seconds(1));
    std::vector<int> sizes;
    for (const std::string& question : questions) sizes.push_back(static_cast<int>(question.size()));
    co_return sizes;
  }
  aio::Task<> ask(int size) {
    EXPECT_EQ(co_await together_.ask(std::string(static_cast<std::size_t>(size), 'x')), size);
    ++answers_;
  }
  void ask_some(int first, int end) {
    for (int size = first; size < end; ++size) aio::spawn(gate_, "ask", ask(size));
  }

  aio::SimScheduler scheduler_{1};
  aio::SimReactor reactor_{scheduler_};
  std::vector<std::size_t> requests_;
  int answers_ = 0;
  Together<std::string, int> together_{
      reactor_, [this](std::vector<std::string> questions) { return send(std::move(questions)); }};
  aio::Gate gate_;
};

TEST_F(TogetherTest, WhatIsAskedMeanwhileMakesTheNextRequest) {
  ask_some(0, 3);
  scheduler_.run_for(base::milliseconds(300));
  ask_some(3, 5);
  scheduler_.run_for(base::milliseconds(300));
  ask_some(5, 10);
  EXPECT_EQ(requests_, (std::vector<std::size_t>{3}));
  scheduler_.run_for(base::milliseconds(600));
  EXPECT_EQ(answers_, 3);
  EXPECT_EQ(requests_, (std::vector<std::size_t>{3, 7}));
  scheduler_.run_for(base::seconds(1));
  EXPECT_EQ(answers_, 10);
  // Who comes alone does not wait.
  ask_some(10, 11);
  scheduler_.run_for(base::milliseconds(1));
  EXPECT_EQ(requests_, (std::vector<std::size_t>{3, 7, 1}));
  scheduler_.run_for(base::seconds(1));
  EXPECT_EQ(answers_, 11);
}

}  // namespace
}  // namespace penstock::reconcile::together_test
