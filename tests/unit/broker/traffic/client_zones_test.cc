#include "broker/traffic/client_zones.h"

#include <gtest/gtest.h>

namespace penstock::traffic::client_zones_test {
namespace {

TEST(ZoneRanges, TheLongestPrefixWinsInAnyOrder) {
  const auto ranges = ZoneRanges::parse("10.1.0.0/16=b, 10.0.0.0/8 = a,10.1.2.0/24=,fd00::/8=c");
  ASSERT_TRUE(ranges);
  EXPECT_EQ(ranges->zone_of("10.9.0.1"), "a");
  EXPECT_EQ(ranges->zone_of("10.1.0.1"), "b");
  EXPECT_EQ(ranges->zone_of("10.1.2.1"), "");
  EXPECT_EQ(ranges->zone_of("fd00::1"), "c");
  EXPECT_EQ(ranges->zone_of("11.0.0.1"), "");
  for (const char* text : {"10.0.0.0/8", "a=10.0.0.0/8", "10.0.0.0/33=a"})
    EXPECT_FALSE(ZoneRanges::parse(text)) << text;
}

TEST(ClientZones, AConnectionFollowsAChangeOfTheRanges) {
  ClientZones zones;
  ClientPlace place;
  zones.set({});
  zones.locate("10.0.0.1", place);
  EXPECT_FALSE(zones.has_had_ranges());
  zones.set(*ZoneRanges::parse("10.0.0.0/8=a"));
  zones.locate("10.0.0.1", place);
  EXPECT_EQ(place.zone, "a");
  zones.set({});
  zones.locate("10.0.0.1", place);
  EXPECT_EQ(place.zone, "");
  EXPECT_TRUE(zones.has_had_ranges());
}

TEST(Redirects, EachPartitionExpiresOnItsOwn) {
  const replication::PartitionKey first{base::Uuid{1, 1}, kafka::PartitionId(0)};
  const replication::PartitionKey second{base::Uuid{1, 1}, kafka::PartitionId(1)};
  const base::MonoTime start{};
  auto redirects = Redirects::update(nullptr, {first}, start);
  redirects = Redirects::update(redirects, {second}, start + base::seconds(9));
  EXPECT_TRUE(redirects->contains(first));
  redirects = Redirects::update(redirects, {}, start + base::seconds(10));
  EXPECT_FALSE(redirects->contains(first));
  EXPECT_TRUE(redirects->contains(second));
  EXPECT_EQ(Redirects::update(redirects, {}, start + base::seconds(19)), nullptr);
}

TEST(FollowerFailure, FollowsFromTheNameAndTheVersion) {
  const auto expect = [](FollowerFailure failure,
                         std::initializer_list<std::pair<const char*, const char*>> clients) {
    for (const auto& [name, version] : clients)
      EXPECT_EQ(follower_failure_of(name, version), failure) << name << " " << version;
  };
  expect(FollowerFailure::kRecovers, {{"apache-kafka-java", "3.3.2"},
                                      {"apache-kafka-java", "4.10.0-SNAPSHOT"},
                                      {"librdkafka", "2.1.1"},
                                      {"confluent-kafka-python", "1.0.0-rdkafka-2.3.0"},
                                      {"kgo", "v1.22.5"},
                                      {"sarama", "v1.62.0"}});
  expect(FollowerFailure::kUnknown, {{"apache-kafka-java", "3.3.1"},
                                     {"apache-kafka-java", "7.2.1-ccs"},
                                     {"rdkafka-ruby", "3.0.0"},
                                     {"kgo", "unknown"},
                                     {"sarama", "dev"},
                                     {"kafka-python", "3.0.13"}});
  expect(FollowerFailure::kStalls, {{"librdkafka", "2.0.2"},
                                    {"confluent-kafka-python", "2.3.0-rdkafka-2.0.2"},
                                    {"kgo", "v1.18.1"},
                                    {"", ""}});
}

}  // namespace
}  // namespace penstock::traffic::client_zones_test
