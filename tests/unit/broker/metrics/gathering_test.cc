#include "broker/metrics/gathering.h"

#include <gtest/gtest.h>

#include "base/aio/sim_scheduler.h"
#include "base/aio/sleep.h"

namespace penstock::metrics::gathering_test {
namespace {

using base::seconds;

class GatheringTest : public ::testing::Test {
 protected:
  // Its text is how often it was asked.
  struct Slow final : Part {
    explicit Slow(GatheringTest& of) : test(of) {}
    aio::Task<Gathered> gather() override {
      const int number = ++test.gathered;
      std::ignore = co_await aio::sleep_for(test.reactor, test.takes);
      co_return Gathered{std::to_string(number), test.reuse};
    }
    GatheringTest& test;
  };

  aio::Task<> scrape() {
    gathering.ask();
    co_await gathering.wait();
    answers.push_back(gathering.text() ? *gathering.text() : "none");
  }
  void scrape_then_wait(int scrapes, base::Duration time) {
    for (int i = 0; i < scrapes; ++i) reactor.post([this] { aio::start_detached(scrape()); });
    scheduler.run_for(time);
  }

  aio::SimScheduler scheduler{1};
  aio::SimReactor reactor{scheduler};
  int gathered = 0;
  base::Duration takes = seconds(1);
  base::Duration reuse{};
  std::vector<std::string> answers;
  Gathering gathering{reactor, std::make_unique<Slow>(*this), seconds(2)};
};

TEST_F(GatheringTest, ScrapesShareOneGathering) {
  reuse = seconds(10);
  scrape_then_wait(2, seconds(5));
  scrape_then_wait(1, seconds(10));
  scrape_then_wait(1, seconds(5));
  EXPECT_EQ(answers, (std::vector<std::string>{"1", "1", "1", "2"}));
}

TEST_F(GatheringTest, WhatHangsIsNotWaitedForAndGetsTooOld) {
  scrape_then_wait(1, seconds(5));
  takes = seconds(200);
  scrape_then_wait(1, seconds(3));
  EXPECT_EQ(answers, (std::vector<std::string>{"1", "1"}));
  scheduler.run_for(Gathering::kAgeMax);
  scrape_then_wait(1, base::milliseconds(100));
  EXPECT_EQ(answers.back(), "none");
  EXPECT_EQ(gathered, 2);
  scheduler.run_for(takes);
}

}  // namespace
}  // namespace penstock::metrics::gathering_test
