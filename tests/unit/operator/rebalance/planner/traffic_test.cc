// Examples and seeded properties of traffic balancing.
#include <set>

#include <gtest/gtest.h>

#include "operator/rebalance/planner/broker_traffic.h"
#include "tests/unit/operator/rebalance/planner/simulated_traffic.h"

namespace penstock::planner::traffic_test {
namespace {

using namespace simulated;

// Each partition of the new topic receives the given number of MiB per second, and has no consumers.
Topic& add_written_topic(Snapshot& cluster, const std::vector<BrokerIds>& assignment,
                         const std::vector<int>& rates) {
  cluster.traffic = TrafficState::kKnown;
  Topic& topic = add_topic(cluster, assignment);
  for (Partition& one : topic.partitions) one.traffic.bytes_in = rates.at(one.index) * kMiB;
  return topic;
}

// The counts are even, but broker 0 leads both busy partitions.
Snapshot hot_leader_cluster() {
  Snapshot cluster = cluster_of(2);
  add_written_topic(cluster, {{0, 1}, {0, 1}, {1, 0}, {1, 0}}, {10, 10, 0, 0});
  return cluster;
}

// The counts are even, but broker 0 has the only replicas of both busy partitions.
Snapshot hot_replica_cluster() {
  Snapshot cluster = cluster_of(2);
  add_written_topic(cluster, {{0}, {0}, {1}, {1}}, {10, 10, 0, 0});
  return cluster;
}

// The traffic is even only because the counts are not.
Snapshot cluster_with_uneven_counts() {
  Snapshot cluster = cluster_of(2);
  add_written_topic(cluster, {{0}, {1}, {1}, {1}}, {30, 10, 10, 10});
  return cluster;
}

bool has_traffic_note(const Plan& planned, NoteKind kind) {
  return find_note(planned, kind, Goal::kTrafficBalance) != nullptr;
}

TEST(PlannerTraffic, ChangesLeadersAndRestoresTheCountsWithIdlePartitions) {
  const Snapshot cluster = hot_leader_cluster();
  const Plan planned = plan(cluster, Options::continuous());
  EXPECT_EQ(planned.totals.copies, 0);
  EXPECT_EQ(planned.totals.leader_changes, 2);
  for (const Move& move : planned.moves) EXPECT_EQ(move.goal, Goal::kTrafficBalance);
  EXPECT_EQ(planned.brokers[0].traffic_before, 40 * kMiB);
  EXPECT_EQ(planned.brokers[0].traffic_after, 30 * kMiB);
  EXPECT_TRUE(planned.notes.empty());
  EXPECT_TRUE(is_balanced(after(cluster, planned)));
  EXPECT_TRUE(plan(cluster, Options::on_scale()).moves.empty());
}

TEST(PlannerTraffic, CopiesOnlyWhenThatIsAllowed) {
  Options options = Options::continuous();
  EXPECT_EQ(plan(hot_replica_cluster(), options).brokers[0].traffic_after, 10 * kMiB);
  options.traffic_remedy_max = TrafficRemedy::kLeaders;
  const Plan withheld = plan(hot_replica_cluster(), options);
  EXPECT_TRUE(withheld.moves.empty());
  EXPECT_EQ(withheld.traffic_remedy, TrafficRemedy::kCopies);
  EXPECT_TRUE(has_traffic_note(withheld, NoteKind::kTrafficObserved));
}

TEST(PlannerTraffic, RespectsExclusionsCooldownsDisksAndCordons) {
  std::vector<Snapshot> clusters(4, hot_replica_cluster());
  clusters[0].topics[0].is_excluded = true;
  for (Partition& one : clusters[1].topics[0].partitions) one.is_cooling_down = true;
  for (Broker& broker : clusters[2].brokers) broker.capacity_bytes = 3 * kGiB;
  grow_to(clusters[3], 3);
  clusters[3].brokers[2].state = BrokerState::kCordoned;
  clusters[3].brokers[1].capacity_bytes = 3 * kGiB;
  for (const Snapshot& cluster : clusters) {
    const Plan planned = plan(cluster, Options::continuous());
    EXPECT_TRUE(planned.moves.empty());
    EXPECT_TRUE(has_traffic_note(planned, NoteKind::kHotBroker));
  }
}

TEST(PlannerTraffic, IgnoresSmallTraffic) {
  Snapshot cluster = hot_leader_cluster();
  for (Partition& one : cluster.topics[0].partitions) one.traffic.bytes_in /= 38;
  const Plan planned = plan(cluster, Options::continuous());
  EXPECT_TRUE(planned.moves.empty());
  EXPECT_TRUE(planned.notes.empty());
}

TEST(PlannerTraffic, UnevenCountsStayUnlessTheBrokersDoNotCountTraffic) {
  Snapshot cluster = cluster_with_uneven_counts();
  const Plan known = plan(cluster, Options::on_scale());
  EXPECT_TRUE(known.moves.empty());
  EXPECT_NE(find_note(known, NoteKind::kKeptForTraffic, Goal::kReplicaBalance), nullptr);

  cluster.traffic = TrafficState::kUnknown;
  cluster.traffic_gap = "broker 1 has just started";
  const Plan unknown = plan(cluster, Options::continuous());
  EXPECT_TRUE(unknown.moves.empty());
  EXPECT_FALSE(unknown.brokers[0].traffic_before);
  ASSERT_NE(unknown.find_traffic_wait(), nullptr);
  EXPECT_TRUE(unknown.find_traffic_wait()->message.ends_with(": broker 1 has just started."));

  for (const TrafficState state : {TrafficState::kUncounted, TrafficState::kUnknownButQuiet}) {
    cluster.traffic = state;
    EXPECT_TRUE(is_balanced(after(cluster, plan(cluster, Options::continuous()))));
  }
}

TEST(PlannerTraffic, ANewBrokerIsFilledWhileTheTrafficIsUnknown) {
  Snapshot cluster = cluster_of(2);
  add_striped_topic(cluster, 12, 1);
  cluster.traffic = TrafficState::kUnknown;
  grow_to(cluster, 3);
  Options options = Options::on_scale();
  Plan planned = plan(cluster, options);
  planned.moves.resize(1);
  cluster = after(cluster, planned);
  options.momentum = planned.momentum;
  EXPECT_TRUE(is_balanced(after(cluster, plan(cluster, options))));
}

TEST(PlannerTraffic, ByteBalancingMakesNoBrokerHot) {
  Snapshot cluster = cluster_of(2);
  for (Broker& broker : cluster.brokers) broker.capacity_bytes = 100 * kGiB;
  Topic& topic = add_written_topic(cluster, {{0}, {0}, {1}, {1}}, {10, 10, 20, 0});
  topic.partitions[0].size_bytes = topic.partitions[1].size_bytes = 20 * kGiB;
  EXPECT_TRUE(plan(cluster, Options::continuous()).moves.empty());
  cluster.traffic = TrafficState::kUncounted;
  EXPECT_FALSE(plan(cluster, Options::continuous()).moves.empty());
}

TEST(PlannerTraffic, ReadsInAZoneStayWithTheirReplica) {
  Snapshot cluster = cluster_of(4, 2);
  // Broker 3 has handed its replica over to broker 1, which is in the same rack.
  add_written_topic(cluster, {{0, 1}}, {1}).partitions[0].traffic.zone_bytes_out = {{0, 2 * kMiB},
                                                                                    {3, 7 * kMiB}};
  const auto brokers = traffic_by_broker(cluster);
  EXPECT_EQ(brokers[0].bytes_per_second, 4 * kMiB);
  EXPECT_EQ(brokers[1].bytes_per_second, 8 * kMiB);
  EXPECT_EQ(brokers[3].bytes_per_second, 0);
}

TEST(PlannerTraffic, TellsWhetherOnePartitionIsTheCause) {
  Snapshot cluster = hot_replica_cluster();
  auto brokers = traffic_by_broker(cluster);
  EXPECT_TRUE(brokers[0].is_hot && !brokers[0].is_caused_by_one_partition && !brokers[1].is_hot);
  cluster.topics[0].partitions[1].traffic.bytes_in = 200 * kMiB;
  brokers = traffic_by_broker(cluster);
  EXPECT_TRUE(brokers[0].is_caused_by_one_partition);
  EXPECT_EQ(brokers[0].partition, 1);
  EXPECT_TRUE(has_traffic_note(plan(cluster, Options::continuous()), NoteKind::kHotPartition));
  cluster.traffic = TrafficState::kUnknown;
  EXPECT_TRUE(traffic_by_broker(cluster).empty());
}

void expect_spread_over_racks(const Snapshot& cluster) {
  for (const Topic& topic : cluster.topics) {
    for (const Partition& one : topic.partitions) {
      std::set<std::string> domains;
      for (const std::int32_t id : one.replicas)
        domains.insert(cluster.brokers[id].rack.empty() ? std::to_string(id) : cluster.brokers[id].rack);
      EXPECT_EQ(domains.size(), 3U);
    }
  }
}

TEST(PlannerTraffic, ZipfClustersConvergeAndNoOtherGoalRevertsThat) {
  for (std::uint64_t seed = 0; seed < 60; ++seed) {
    SCOPED_TRACE(seed);
    base::SeededRandom random(seed);
    Snapshot cluster = zipf_cluster(random);
    const Plan planned = plan(cluster, Options::continuous());
    Options by_leaders = Options::continuous();
    by_leaders.traffic_remedy_max = TrafficRemedy::kLeaders;
    if (planned.totals.copies > 0)
      EXPECT_EQ(plan(cluster, by_leaders).traffic_remedy, TrafficRemedy::kCopies);
    cluster = after(cluster, planned);
    const MeasuredTraffic measured = measure_traffic(cluster);
    EXPECT_LE(measured.peak(), 1.1);
    for (const BrokerLoad& load : planned.brokers) EXPECT_EQ(load.traffic_after, measured.brokers[load.id]);
    expect_spread_over_racks(cluster);
    for (const TrafficState state : {TrafficState::kKnown, TrafficState::kUnknown}) {
      cluster.traffic = state;
      EXPECT_TRUE(plan(cluster, Options::continuous()).moves.empty());
      EXPECT_TRUE(plan(cluster, Options::on_scale()).moves.empty());
    }
  }
}

TEST(PlannerTraffic, ReplanningAfterAFewMovesAtATimeConverges) {
  for (std::uint64_t seed = 100; seed < 120; ++seed) {
    SCOPED_TRACE(seed);
    base::SeededRandom random(seed);
    Snapshot cluster = zipf_cluster(random);
    if (seed % 2 == 0) grow_to(cluster, 9, cluster.brokers[0].rack.empty() ? 0 : 3);
    Options options = Options::continuous();
    for (int step = 0;; ++step) {
      ASSERT_LT(step, 100);
      Plan planned = plan(cluster, options);
      if (planned.moves.empty()) break;
      options.momentum = planned.momentum;
      // The engine limits the concurrent copies, but hardly the leader changes.
      std::erase_if(planned.moves,
                    [copies = 0](const Move& move) mutable { return !move.adding.empty() && ++copies > 10; });
      cluster = after(cluster, planned);
    }
    EXPECT_LE(measure_traffic(cluster).peak(), 1.1);
    expect_spread_over_racks(cluster);
  }
}

}  // namespace
}  // namespace penstock::planner::traffic_test
