#include <map>

#include <gtest/gtest.h>

#include "broker/remote/untaken_reads.h"

namespace penstock::remote::untaken_reads_test {

struct Read {
  base::MonoTime finished_at = base::MonoTime::max();
};

constexpr base::MonoTime kNow = base::MonoTime() + base::seconds(1000);

Read finished(int seconds_ago) { return {kNow - base::seconds(seconds_ago)}; }

TEST(UntakenReads, ASlowConsumersResultStaysWhileThereIsRoom) {
  std::map<char, Read> reads = {{'a', finished(60)}, {'b', finished(301)}, {'c', {}}};
  EXPECT_TRUE(make_room_for_read(reads, 4, kNow));
  EXPECT_TRUE(reads.size() == 2 && !reads.contains('b'));
}

TEST(UntakenReads, OnlyTheOldestResultGivesWay) {
  std::map<char, Read> reads = {{'a', finished(10)}, {'b', finished(60)}, {'c', {}}};
  EXPECT_TRUE(make_room_for_read(reads, 3, kNow));
  EXPECT_TRUE(reads.size() == 2 && !reads.contains('b'));
}

TEST(UntakenReads, RunningReadsAndNewResultsNeverGiveWay) {
  std::map<char, Read> reads = {{'a', finished(1)}, {'b', {}}};
  EXPECT_FALSE(make_room_for_read(reads, 2, kNow));
  EXPECT_EQ(reads.size(), 2U);
}

}  // namespace penstock::remote::untaken_reads_test
