#include "broker/net/request_tally.h"

#include <gtest/gtest.h>

namespace penstock::net::request_tally_test {
namespace {

TEST(RequestTally, TimesAllOfFewAndSomeOfMany) {
  RequestTally tally;
  base::MonoTime now{};
  for (std::uint32_t i = 0; i < RequestTally::kAllTimedMax; ++i)
    EXPECT_EQ(tally.count_request(0, 1, now), 1U);
  std::uint32_t timed = 0;
  std::uint32_t weights = 0;
  for (int i = 0; i < 100'000; ++i) {
    const std::uint32_t weight = tally.count_request(0, 1, now);
    timed += weight > 0 ? 1 : 0;
    weights += weight;
  }
  EXPECT_LT(timed, 1'500U);
  EXPECT_NEAR(weights, 100'000, 127);
  EXPECT_EQ(tally.requests(0), 100'000 + RequestTally::kAllTimedMax);
  EXPECT_EQ(tally.count_request(3, 1, now), 1U);  // Another API.
  EXPECT_EQ(tally.count_request(0, 1, now + base::seconds(1)), 1U);
}

TEST(RequestTally, AnAnswerCountsWhenItsLastByteHasLeft) {
  RequestTally tally;
  UnsentAnswers unsent;
  unsent.add({}, 10);
  unsent.add({.weight = 3}, 20);
  unsent.add({}, 30);
  unsent.count_sent(tally, 31, base::MonoTime(base::milliseconds(1)));
  EXPECT_EQ(tally.spreads(0), nullptr);
  unsent.count_sent(tally, 30, base::MonoTime(base::milliseconds(2)));
  const RequestTally::Spread& send = (*tally.spreads(0))[RequestTally::kSend];
  EXPECT_EQ(send.counts[5], 3U);  // 62.5 us, doubled five times.
  EXPECT_EQ(send.sum, base::milliseconds(6));
  EXPECT_TRUE(unsent.is_empty());
}

}  // namespace
}  // namespace penstock::net::request_tally_test
