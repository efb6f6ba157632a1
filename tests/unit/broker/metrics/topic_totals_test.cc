#include "broker/metrics/topic_totals.h"

#include <gtest/gtest.h>

#include "tests/unit/broker/metrics/images.h"

namespace penstock::metrics::topic_totals_test {
namespace {

class TopicTotalsTest : public ::testing::Test {
 protected:
  // Bytes in, by topic, after so many more.
  Samples scrape(const std::map<std::string, std::size_t>& produced) {
    handlers::TopicTally tally;
    for (const auto& [topic, bytes] : produced)
      tally.of(id_of(topic)).count_produce(kafka::ErrorCode::kNone, bytes, 1);
    totals.add({tally.take()}, *image, now);
    base::Exposition out;
    totals.write(out, *image, kafka::NodeId(1));
    return named(samples_of(out.take()), "kafka_server_brokertopicmetrics_bytesin_total ");
  }

  TopicTotals totals{2};
  metadata::ImagePtr image = image_with({{"a", 1}, {"b", 1}, {"c", 1}});
  base::MonoTime now{};
};

TEST(TopicTraffic, WhatWasAppendedCountsThoughItsReplicasWereLate) {
  handlers::TopicTraffic traffic;
  traffic.count_produce(kafka::ErrorCode::kRequestTimedOut, 100, 3);
  traffic.count_produce(kafka::ErrorCode::kNotEnoughReplicas, 50, 0);
  EXPECT_EQ(traffic.bytes_in, 100);
  EXPECT_EQ(traffic.records_in, 3);
  EXPECT_EQ(traffic.failed_produces, 2);
}

TEST_F(TopicTotalsTest, NoCounterGoesBackWhenALargerTopicComes) {
  EXPECT_EQ(scrape({}).size(), 2U);
  EXPECT_EQ(scrape({{"a", 5}, {"b", 1}, {"c", 7}}), (Samples{{"a", 5}, {"c", 7}, {"(others)", 1}}));
  EXPECT_EQ(scrape({{"a", 1}, {"b", 100}}), (Samples{{"a", 6}, {"c", 7}, {"(others)", 101}}));
}

TEST_F(TopicTotalsTest, NamesOfIdleAndDeletedTopicsAreFree) {
  scrape({{"a", 5}, {"c", 7}});
  now += TopicTotals::kIdleMin;
  EXPECT_EQ(scrape({{"a", 1}, {"b", 2}}), (Samples{{"a", 6}, {"b", 2}}));
  image = image_with({{"b", 1}, {"c", 1}});
  EXPECT_EQ(scrape({{"a", 1}, {"c", 3}}), (Samples{{"b", 2}, {"c", 3}}));
}

TEST_F(TopicTotalsTest, ATallyThatNobodyTakesIsBounded) {
  handlers::TopicTally tally;
  for (std::uint64_t i = 1; i <= 2 * handlers::TopicTally::kTopicsMax; ++i) ++tally.of({1, i}).produces;
  const auto taken = tally.take();
  EXPECT_EQ(taken.size(), handlers::TopicTally::kTopicsMax + 1);
  EXPECT_EQ(taken.at({}).produces, static_cast<std::int64_t>(handlers::TopicTally::kTopicsMax));
}

}  // namespace
}  // namespace penstock::metrics::topic_totals_test
