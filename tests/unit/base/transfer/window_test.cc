#include "base/transfer/window.h"

#include <algorithm>

#include <gtest/gtest.h>

namespace penstock::transfer::window_test {
namespace {

constexpr std::int64_t kMiB = 1 << 20;

class TransferWindow : public ::testing::Test {
 protected:
  // Each round trip of 100 ms carries what is in flight, up to `capacity`. Returns the last size in flight.
  std::int64_t run(int round_trips, std::int64_t capacity, std::int64_t wanted = INT64_MAX) {
    std::int64_t in_flight = 0;
    for (int i = 0; i < round_trips; ++i) {
      in_flight = window.limit(wanted, 0);
      now += base::milliseconds(100);
      window.on_transferred(std::min(in_flight, capacity), now);
      peak = std::max(peak, in_flight);
    }
    return in_flight;
  }

  Budget budget{128 * kMiB};
  Window window{budget, 4 * kMiB};
  base::MonoTime now{};
  std::int64_t peak = 0;
};

TEST_F(TransferWindow, GrowsWhileTheThroughputGrows) {
  run(5, 32 * kMiB);
  EXPECT_GE(window.bytes(), 32 * kMiB);
  run(1000, 32 * kMiB);
  EXPECT_EQ(peak, 64 * kMiB);
}

TEST_F(TransferWindow, DoesNotMistakeAnUnevenThroughputForGrowth) {
  for (int i = 0; i < 1000; ++i) run(1, i % 5 < 2 ? 4 * kMiB : 3 * kMiB);
  EXPECT_LE(peak, 8 * kMiB);
}

TEST_F(TransferWindow, FollowsALinkThatBecomesFaster) {
  run(100, 4 * kMiB);
  EXPECT_EQ(run(100, INT64_MAX), budget.bytes());
}

TEST_F(TransferWindow, GrowsSoonAfterTheDelayHasRisen) {
  for (int i = 0; i < 100; ++i)
    window.on_transferred(window.limit(3 * kMiB, 0), now += base::milliseconds(2));
  ASSERT_EQ(window.bytes(), 4 * kMiB);
  EXPECT_EQ(run(25, INT64_MAX), budget.bytes());
}

TEST_F(TransferWindow, DoesNotGrowUnlessItIsTheLimit) {
  run(100, INT64_MAX, 3 * kMiB);
  EXPECT_EQ(window.bytes(), 4 * kMiB);
}

TEST_F(TransferWindow, HalvesOnceForRequestsThatFailTogetherAndRecovers) {
  run(20, INT64_MAX);
  for (int i = 0; i < 30; ++i) window.on_overload(now);
  EXPECT_EQ(run(9, INT64_MAX), 64 * kMiB);
  for (int i = 0; i < 30; ++i) window.on_overload(now += base::seconds(1));
  EXPECT_EQ(window.bytes(), Window::kBytesMin);
  EXPECT_EQ(run(30, INT64_MAX), budget.bytes());
}

TEST_F(TransferWindow, StartsSmallAgainAfterAPause) {
  run(20, INT64_MAX);
  window.on_transferred(1, now + base::seconds(60));
  EXPECT_EQ(window.bytes(), 4 * kMiB);
}

TEST_F(TransferWindow, SharesTheBudgetAndNeverExceedsIt) {
  const std::int64_t all = run(20, INT64_MAX);
  {
    Budget::Claim large(budget);
    Budget::Claim small(budget);
    EXPECT_EQ(large.update(all, 0), 0);
    EXPECT_EQ(small.update(8 * kMiB, 0), 0);
    EXPECT_EQ(window.limit(all, 100 * kMiB), 60 * kMiB);
    EXPECT_EQ(small.update(8 * kMiB, 0), 8 * kMiB);
    EXPECT_EQ(large.update(all, 0), 20 * kMiB);
    window.limit(all, 0);
    EXPECT_EQ(large.update(all, 0), 60 * kMiB);
    EXPECT_EQ(budget.claimed_bytes(), all);
  }
  EXPECT_EQ(window.limit(all, 0), all);
  window.limit(0, 0);
  EXPECT_EQ(budget.claimed_bytes(), 0);
}

}  // namespace
}  // namespace penstock::transfer::window_test
