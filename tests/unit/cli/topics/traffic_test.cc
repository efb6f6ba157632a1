#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "cli/topics/topic_usage.h"
#include "cli/view/top.h"

namespace penstock::cli::traffic_test {
namespace {

view::ClusterTraffic two_reports() {
  view::ClusterTraffic traffic;
  traffic.brokers[1].totals =
      view::BrokerTotals{.clients = {1000, 10, 5, 0}, .followers = {{2, {20, 900, 4, 920}}}};
  traffic.brokers[1].clients = {{"User:a", "writer", {1000, 10, 5}}, {"", "", {3, 4, 1}}};
  traffic.brokers[2].totals = view::BrokerTotals{.clients = {7, 600, 50, 100}};
  traffic.brokers[2].clients = {{"User:a", "reader", {7, 600, 50}}};
  return traffic;
}

view::Json ranked(const view::ClusterTraffic& traffic, const view::TopQuery& query = {}) {
  const std::vector<view::Broker> brokers = {{.id = 0}, {.id = 1, .rack = "a"}, {.id = 2, .rack = "b"}};
  return view::json_of(view::rank_traffic(brokers, traffic, true, query));
}

TEST(Top, CountsReplicationForBothBrokersButCrossesZonesOnce) {
  const view::Json top = ranked(two_reports());
  EXPECT_EQ(top["brokers"][0]["bytesOut"], 910);
  EXPECT_EQ(top["brokers"][1]["bytesIn"], 907);
  EXPECT_EQ(top["brokers"][1]["crossZoneBytes"], 1020);
  EXPECT_EQ(top["crossZoneBytes"], 1020);
  EXPECT_EQ(top["brokers"][2]["id"], 0);
  EXPECT_TRUE(top["brokers"][2]["bytesIn"].is_null());
}

TEST(Top, RanksBeforeItLimits) {
  const view::Json top = ranked(two_reports(), {.order = view::TopOrder::kRequests, .rows_max = 1});
  EXPECT_EQ(top["clients"][0]["clientId"], "reader");
  EXPECT_EQ(top["omitted"]["clients"], 1);
  EXPECT_EQ(top["users"][0]["bytesIn"], 1007);
  EXPECT_EQ(top["otherClients"]["bytesOut"], 4);
  EXPECT_EQ(ranked(two_reports(), {.broker = 2})["users"][0]["bytesIn"], 7);
}

TEST(LastUse, AnAgeIsPositiveAndHasAUnit) {
  EXPECT_EQ(parse_age_ms("30d"), 2'592'000'000);
  EXPECT_EQ(parse_age_ms("1h30m"), 5'400'000);
  for (const char* text : {"", "d", "30", "0d", "-1d", "0s", "1h2d", "99999999999d"})
    EXPECT_FALSE(parse_age_ms(text)) << text;
}

TEST(LastUse, SaysHowMuchIsKnown) {
  EXPECT_EQ(last_use_text({}, {}), "unknown");
  EXPECT_EQ(last_use_text({}, {.known_since_ms = 1000}), "none since 1970-01-01T00:00:01Z");
  EXPECT_EQ(last_use_text(2000, {.known_since_ms = 1000}), "1970-01-01T00:00:02Z");
  EXPECT_EQ(last_use_text(2000, {.known_since_ms = 3000}), "1970-01-01T00:00:02Z or later");
  EXPECT_EQ(last_use_text(2000, {}), "1970-01-01T00:00:02Z or later");
}

}  // namespace
}  // namespace penstock::cli::traffic_test
