#include "base/log_limit.h"

#include <gtest/gtest.h>

namespace penstock::base::log_limit_test {
namespace {

std::string junk(int i) { return "closing connection " + std::to_string(i) + " from 10.0.0.1"; }
constexpr std::string_view kOther = "listening on PLAINTEXT";

TEST(LogLimit, AStormIsCutToOneLineASecondThatSaysHowManyThereWere) {
  LogLimit limit;
  MonoTime now{std::chrono::hours(1)};
  int written = 0;
  std::uint64_t told = 0;
  for (int i = 0; i < 100'000; ++i, now += milliseconds(1)) {
    if (!limit.admit("net", junk(i), now)) continue;
    ++written;
    for (const auto& left_out : limit.take_left_out("net", junk(i), now)) told += left_out.lines;
  }
  EXPECT_EQ(written, LogLimit::kAtOnceMax + 99);
  EXPECT_GE(static_cast<std::uint64_t>(written) + told, 100'000U - 1000) << "but for the last second's";
  EXPECT_TRUE(limit.admit("net", kOther, now)) << "other lines come as ever";
  EXPECT_TRUE(limit.admit("storage", junk(1), now));
}

TEST(LogLimit, TheEndOfAStormIsToldByTheNextLineOfAnyKind) {
  LogLimit limit;
  MonoTime now{std::chrono::hours(1)};
  for (int i = 0; i < LogLimit::kAtOnceMax + 7; ++i) limit.admit("net", junk(i), now);
  EXPECT_TRUE(limit.take_left_out("net", kOther, now).empty()) << "it may go on";
  now += seconds(3);
  const auto untold = limit.take_left_out("net", kOther, now);
  ASSERT_EQ(untold.size(), 1U);
  EXPECT_EQ(untold[0].beginning, "closing connection  from ...");
  EXPECT_EQ(untold[0].lines, 7U);
  EXPECT_TRUE(limit.take_left_out("net", kOther, now).empty()) << "once";
}

TEST(LogLimit, WhatIsSaidOfManyPartitionsIsToldApart) {
  LogLimit limit;
  const MonoTime now{std::chrono::hours(1)};
  for (int i = 0; i < 100; ++i)
    limit.admit("replication", "orders-" + std::to_string(i) + " is led here", now);
  EXPECT_TRUE(limit.admit("replication", "orders-7 is offline", now));
}

TEST(LogLimit, LinesThatNeverBeginAlikeAreLimitedTogether) {
  LogLimit limit;
  const MonoTime now{std::chrono::hours(1)};
  std::size_t written = 0;
  for (int i = 0; i < 20'000; ++i) {
    std::string text;
    for (int rest = i; rest > 0; rest /= 26) text += static_cast<char>('a' + rest % 26);
    written += limit.admit("net", text, now) ? 1 : 0;
  }
  EXPECT_LE(written, LogLimit::kKindsMax + LogLimit::kAtOnceMax);
}

}  // namespace
}  // namespace penstock::base::log_limit_test
