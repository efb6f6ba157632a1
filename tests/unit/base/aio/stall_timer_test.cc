#include "base/aio/stall_timer.h"

#include <gtest/gtest.h>

namespace penstock::aio::stall_timer_test {
namespace {

using std::chrono::milliseconds;
constexpr std::chrono::steady_clock::time_point kStart{};

TEST(StallTimer, SubtractsWaitsForACpu) {
  StallTimer timer(kStart);
  EXPECT_EQ(timer.sample(kStart + milliseconds(10), milliseconds(500)), milliseconds(10));
  EXPECT_EQ(timer.sample(kStart + milliseconds(100), milliseconds(530)), milliseconds(70));
}

TEST(StallTimer, DoesNotCountAWaitBeforeALateFirstSample) {
  StallTimer timer(kStart);
  EXPECT_EQ(timer.sample(kStart + milliseconds(1200), milliseconds(1190)), milliseconds(10));
  EXPECT_EQ(timer.sample(kStart + milliseconds(1205), milliseconds(1190)), milliseconds(15));
}

}  // namespace
}  // namespace penstock::aio::stall_timer_test
