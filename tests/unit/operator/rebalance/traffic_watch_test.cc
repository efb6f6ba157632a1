// Traffic balancing over simulated time, from the brokers' reports to the plans.
#include "operator/rebalance/traffic_watch.h"

#include <gtest/gtest.h>

#include "kafka/client/traffic.h"
#include "tests/unit/operator/rebalance/planner/simulated_traffic.h"

namespace penstock::reconcile::traffic_watch_test {
namespace {

using namespace planner::simulated;
using planner::TrafficState;

constexpr std::int64_t kMinuteMs = 60'000;

// Each minute, every topic and every partition deviate from their rates by up to 10% each. Every ten minutes,
// one topic has five times its traffic for two minutes. The operator plans every two minutes.
class LoadedCluster {
 public:
  LoadedCluster(planner::Snapshot initial, std::uint64_t seed) : cluster(std::move(initial)), random_(seed) {
    for (const planner::Broker& broker : cluster.brokers) reports_.brokers[broker.id].interval_ms = kMinuteMs;
  }

  // Returns the moves of this time.
  planner::Totals run(int minutes) {
    planner::Totals totals;
    for (int i = 0; i < minutes; ++i) {
      count_minute();
      if (minute_ % 2 != 0) continue;
      watch.record(to_traffic_reading(reports_), minute_ * kMinuteMs);
      for (int step = 0; step < 20; ++step) {
        latest = watch.plan(without_traffic(), planner::Options::continuous(), true, minute_ * kMinuteMs);
        if (latest.moves.empty()) break;
        totals.copies += latest.totals.copies;
        totals.leader_changes += latest.totals.leader_changes;
        cluster = after(cluster, latest);
      }
    }
    return totals;
  }
  std::int64_t changes_in(int minutes) {
    const planner::Totals totals = run(minutes);
    return totals.copies + totals.leader_changes;
  }
  void restart_broker() { reports_.brokers[1].counting_since_ms = minute_ * kMinuteMs; }

  planner::Snapshot cluster;
  TrafficWatch watch;
  planner::Plan latest;
  int load_percent = 100;

 private:
  planner::Snapshot without_traffic() const {
    planner::Snapshot snapshot = cluster;
    for (planner::Topic& topic : snapshot.topics) {
      for (planner::Partition& one : topic.partitions) one.traffic = {};
    }
    return snapshot;
  }

  // The sums do not depend on which broker reports a partition, so broker 0 reports them all.
  void count_minute() {
    if (++minute_ % 10 == 0) bursting_ = static_cast<std::ptrdiff_t>(random_.below(cluster.topics.size()));
    for (auto& [id, report] : reports_.brokers) report.history_end_ms = minute_ * kMinuteMs;
    for (const planner::Topic& topic : cluster.topics) {
      const bool is_bursting = minute_ % 10 < 2 && &topic - cluster.topics.data() == bursting_;
      const int topic_percent = (is_bursting ? 500 : 100) + between(random_, -10, 10);
      auto& rows = reports_.brokers[0].topics[topic.name].partitions;
      rows.resize(topic.partitions.size());
      for (const planner::Partition& one : topic.partitions) {
        const std::int64_t percent = topic_percent + between(random_, -10, 10);
        const auto add = [&](std::vector<std::int64_t>& history, std::int64_t rate) {
          history.insert(history.begin(), rate * 60 * percent * load_percent / 10'000);
          history.resize(view::kSustainedIntervals);
        };
        rows[one.index].index = one.index;
        add(rows[one.index].history.bytes_in, one.traffic.bytes_in);
        add(rows[one.index].history.leader_bytes_out, one.traffic.leader_bytes_out);
      }
    }
  }

  base::SeededRandom random_;
  view::ClusterTraffic reports_;
  std::int64_t minute_ = 0;
  std::ptrdiff_t bursting_ = 0;
};

// Broker 0 has the only replicas of a large and a small partition, so evening out the traffic takes a copy
// and leaves the counts uneven.
planner::Snapshot cluster_that_needs_a_copy() {
  planner::Snapshot cluster = planner::simulated::cluster_of(2);
  for (planner::Partition& one : add_topic(cluster, {{0}, {0}, {1}, {1}}).partitions)
    one.traffic.bytes_in = (one.index == 0 ? 30 : 10) * kMiB;
  return cluster;
}

TEST(TrafficWatch, AnHourOfSteadyLoadCausesNoFurtherChange) {
  for (std::uint64_t seed = 0; seed < 8; ++seed) {
    SCOPED_TRACE(seed);
    base::SeededRandom random(seed);
    LoadedCluster loaded(zipf_cluster(random), seed);
    loaded.run(60);
    // Where even the best placement is close to 1.1, the last gain is smaller than the noise.
    EXPECT_LE(measure_traffic(loaded.cluster).peak(), 1.12);
    EXPECT_EQ(loaded.changes_in(60), 0);
  }
}

TEST(TrafficWatch, CopiesOnlyAfterTheGainHasLasted) {
  LoadedCluster loaded(cluster_that_needs_a_copy(), 1);
  EXPECT_EQ(loaded.changes_in(30), 0);
  loaded.load_percent = 0;
  EXPECT_EQ(loaded.changes_in(20), 0);
  loaded.load_percent = 100;
  EXPECT_EQ(loaded.changes_in(30), 0) << "the delay starts again after an interruption";
  EXPECT_EQ(loaded.run(14).copies, 1);
}

TEST(TrafficWatch, TrafficThatStaysUnknownDoesNotHoldUpTheCountsIndefinitely) {
  const planner::Snapshot cluster{
      .brokers = {{.id = 1}, {.id = 2}},
      .topics = {{.name = "t",
                  .partitions = {{.index = 0, .leader = 1, .replicas = {1, 2}, .isr = {1, 2}},
                                 {.index = 1, .leader = 1, .replicas = {1, 2}, .isr = {1, 2}}}}}};
  TrafficWatch watch;
  watch.record({planner::TrafficState::kUnknown, "broker 1 has another clock"}, 0);
  EXPECT_TRUE(watch.plan(cluster, planner::Options::continuous(), true, 0).moves.empty());
  EXPECT_EQ(watch.plan(cluster, planner::Options::continuous(), true, kUnknownTrafficWaitMaxMs).moves.size(),
            1U);
}

TEST(TrafficWatch, NeitherRestartsNorALullRevertThePlacement) {
  LoadedCluster loaded(cluster_that_needs_a_copy(), 1);
  ASSERT_EQ(loaded.run(44).copies, 1);
  loaded.restart_broker();
  loaded.watch = {};
  EXPECT_EQ(loaded.changes_in(4), 0);
  EXPECT_NE(loaded.latest.find_traffic_wait(), nullptr);
  EXPECT_EQ(loaded.changes_in(10), 0);
  EXPECT_EQ(loaded.latest.find_traffic_wait(), nullptr);
  loaded.load_percent = 0;
  EXPECT_EQ(loaded.changes_in(120), 0);
}

// Plans once a minute for two brokers with equal counts.
class UnevenBrokers {
 public:
  // Broker 0 leads two partitions with this many percent of the mean each, and broker 1 has the rest.
  std::string notes_at(int first_percent, int second_percent, bool is_excluded = true) {
    planner::Snapshot cluster = planner::simulated::cluster_of(2);
    planner::Topic& topic = add_topic(cluster, {{0}, {0}, {1}, {1}});
    topic.is_excluded = is_excluded;
    const int rest = 200 - first_percent - second_percent;
    const int percents[] = {first_percent, second_percent, rest / 2, rest - rest / 2};
    TrafficReading reading{.state = TrafficState::kKnown, .client_bytes = 200 * kMiB, .brokers = {0, 1}};
    for (int i = 0; i < 4; ++i) reading.topics[topic.name][i].bytes_in = percents[i] * kMiB;
    watch_.record(std::move(reading), now_ms_ += kMinuteMs);
    std::string reasons;
    for (const planner::Note& note :
         watch_.plan(cluster, planner::Options::continuous(), true, now_ms_).notes)
      reasons += planner::to_string(note.kind);
    return reasons;
  }

 private:
  TrafficWatch watch_;
  std::int64_t now_ms_ = 0;
};

TEST(TrafficWatch, NoiseAtTheThresholdDoesNotChangeTheNotes) {
  UnevenBrokers brokers;
  for (const int percent : {58, 61, 57, 64}) EXPECT_EQ(brokers.notes_at(50, percent), "") << percent;
  for (const int percent : {71, 61, 70, 60}) EXPECT_EQ(brokers.notes_at(50, percent), "HotBroker") << percent;
  for (const int percent : {58, 61}) EXPECT_EQ(brokers.notes_at(50, percent), "") << percent;
  for (const int percent : {108, 112}) EXPECT_EQ(brokers.notes_at(percent, 0), "") << percent;
  for (const int percent : {121, 112}) EXPECT_EQ(brokers.notes_at(percent, 0), "HotPartition") << percent;
  EXPECT_EQ(UnevenBrokers().notes_at(50, 61), "HotBroker") << "the first plan has no margin";
}

TEST(TrafficWatch, ARemedyThatComesAndGoesChangesTheNoteOnce) {
  UnevenBrokers brokers;
  EXPECT_EQ(brokers.notes_at(70, 70, false), "TrafficObserved");
  for (const bool is_excluded : {true, false, true})
    EXPECT_EQ(brokers.notes_at(70, 70, is_excluded), "HotBroker");
}

// This is the cluster that a second `penstock rebalance` finds after the first one was interrupted.
TEST(TrafficReadings, AreKnownOnceANewBrokerHasReplicasButNotAfterARestart) {
  constexpr std::int64_t kStartMs = 59 * kMinuteMs;
  view::ClusterTraffic reports;
  reports.brokers[0] = {.interval_ms = kMinuteMs, .history_end_ms = 60 * kMinuteMs};
  reports.brokers[1] = {
      .counting_since_ms = kStartMs, .interval_ms = kMinuteMs, .history_end_ms = 60 * kMinuteMs};
  reports.brokers[0].topics["a"].partitions = {
      {.rates = {.bytes_in = 1e6}, .history = {.bytes_in = std::vector<std::int64_t>(5, 60'000'000)}}};
  reports.brokers[1].topics["a"].observed_since_ms = kStartMs + 1'000;
  EXPECT_EQ(to_traffic_reading(reports).state, TrafficState::kUnknown) << "no older broker confirms it";
  reports.brokers[0].topics["a"].observed_since_ms = kStartMs + 1'000;
  reports.brokers[0].topics["b"].observed_since_ms = 0;
  EXPECT_EQ(to_traffic_reading(reports).state, TrafficState::kKnown);
  EXPECT_EQ(to_traffic_reading(reports).client_bytes, 1'000'000);
  reports.brokers[1].topics["b"].observed_since_ms = kStartMs;
  EXPECT_EQ(to_traffic_reading(reports).state, TrafficState::kUnknown) << "it had topic b before it started";
}

TEST(TrafficReadings, TellUncountedFromUnknownTraffic) {
  view::ClusterTraffic reports;
  reports.brokers[0] = {.counting_since_ms = 1, .interval_ms = kMinuteMs, .history_end_ms = kMinuteMs};
  EXPECT_EQ(to_traffic_reading(reports).state, TrafficState::kUnknownButQuiet);
  reports.brokers[0].topics["a"].partitions.push_back({.rates = {.bytes_in = 1e6}});
  EXPECT_EQ(to_traffic_reading(reports).state, TrafficState::kUnknown);
  reports.gaps.push_back({"traffic", 1, base::fail(base::Errc::kTimedOut, "no response").error()});
  EXPECT_EQ(to_traffic_reading(reports).gap, "broker 1 did not report its traffic");
  reports.gaps.push_back({"traffic", 2, base::fail(base::Errc::kUnsupported, "Apache Kafka").error()});
  EXPECT_EQ(to_traffic_reading(reports).state, TrafficState::kUncounted);
}

TEST(TrafficReadings, AreIncompleteWithoutABrokerThatHasReplicas) {
  planner::Snapshot cluster = cluster_that_needs_a_copy();
  add_traffic({.state = TrafficState::kKnown, .brokers = {0}}, cluster);
  EXPECT_EQ(cluster.traffic, TrafficState::kUnknown);
}

}  // namespace
}  // namespace penstock::reconcile::traffic_watch_test
