// Properties of plans for seeded random clusters. PENSTOCK_TEST_ALL=1 runs more seeds.
#include <cstdlib>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include <gtest/gtest.h>

#include "tests/unit/operator/rebalance/planner/copy_bound.h"
#include "tests/unit/operator/rebalance/planner/simulated_cluster.h"

namespace penstock::planner::properties_test {
namespace {

using namespace simulated;

void for_each_seed(int count, void (*check)(base::Random&)) {
  const char* all = std::getenv("PENSTOCK_TEST_ALL");
  if (all != nullptr && std::string_view(all) == "1") count *= 30;
  for (int seed = 0; seed < count && !::testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    base::SeededRandom random(seed);
    check(random);
  }
}

bool one_in(base::Random& random, int count) { return random.below(count) == 0; }

int rack_count(const Snapshot& cluster, const BrokerIds& replicas) {
  std::set<std::string_view> racks;
  for (const std::int32_t id : replicas) racks.insert(cluster.brokers[id].rack);
  return static_cast<int>(racks.size());
}

BrokerIds random_replicas(base::Random& random, const Snapshot& cluster, int factor, bool in_distinct_racks) {
  BrokerIds ids;
  while (std::ssize(ids) < factor) {
    const auto id = static_cast<std::int32_t>(random.below(cluster.brokers.size()));
    if (has(ids, id)) continue;
    ids.push_back(id);
    if (in_distinct_racks && rack_count(cluster, ids) < std::ssize(ids)) ids.pop_back();
  }
  return ids;
}

void add_random_topics(base::Random& random, Snapshot& cluster, int partitions, int factor_max,
                       bool in_distinct_racks) {
  const bool is_skewed = one_in(random, 2);
  while (partitions > 0) {
    std::vector<BrokerIds> assignment(between(random, 1, one_in(random, 2) ? 3 : partitions));
    const int factor = between(random, 1, factor_max);
    for (BrokerIds& replicas : assignment)
      replicas = random_replicas(random, cluster, factor, in_distinct_racks);
    Topic& topic = add_topic(cluster, assignment);
    if (one_in(random, 6)) topic.replication_factor = between(random, 1, factor_max);
    for (Partition& one : topic.partitions) one.size_bytes = is_skewed ? skewed_size(random) : kGiB;
    partitions -= static_cast<int>(assignment.size());
  }
}

// Returns a rack-aware cluster with three racks or none that is being scaled up or down.
Snapshot scaled_cluster(base::Random& random, int partitions, bool has_even_racks) {
  const int racks = one_in(random, 2) ? 3 : 0;
  const auto size = [&] {
    return racks > 0 && has_even_racks ? 3 * between(random, 1, 3) : between(random, 3, 9);
  };
  Snapshot cluster = cluster_of(size(), racks);
  add_random_topics(random, cluster, partitions, 3, racks > 0);
  const int wanted = size();
  grow_to(cluster, wanted, racks);
  shrink_to(cluster, wanted);
  return cluster;
}

// Returns a cluster with arbitrary racks, broker states, pinned partitions and running reassignments.
Snapshot untidy_cluster(base::Random& random) {
  const int racks = between(random, 0, 4);
  Snapshot cluster = cluster_of(between(random, 4, 8), racks);
  add_random_topics(random, cluster, between(random, 5, 50), 4, false);
  grow_to(cluster, between(random, 4, 11), racks);
  for (Broker& broker : cluster.brokers) {
    if (racks > 0 && one_in(random, 4)) broker.rack = "rack-0";
    if (one_in(random, 4)) broker.state = static_cast<BrokerState>(between(random, 1, 3));
    if (one_in(random, 12)) broker.state = BrokerState::kLeaving;
  }
  for (Topic& topic : cluster.topics) {
    topic.is_excluded = one_in(random, 10);
    for (Partition& one : topic.partitions) {
      one.is_pinned = one_in(random, 20);
      one.is_cooling_down = one_in(random, 20);
      if (one_in(random, 20)) one.size_bytes.reset();
      if (one_in(random, 10)) one.isr = {one.leader};
      if (one_in(random, 15))
        start(one, random_replicas(random, cluster, static_cast<int>(one.replicas.size()), false));
    }
  }
  return cluster;
}

// Gives the brokers unequal volumes, some of them nearly full.
Snapshot with_disks(base::Random& random, Snapshot cluster) {
  const std::vector<std::int64_t> bytes = bytes_per_broker(cluster);
  std::int64_t average = 0;
  for (const std::int64_t used : bytes) average += used / std::ssize(bytes);
  for (Broker& broker : cluster.brokers) {
    if (one_in(random, 10)) continue;
    broker.capacity_bytes = std::max(bytes[broker.id], average) / 100 * between(random, 105, 400);
  }
  return cluster;
}

Options random_count_goals(base::Random& random) {
  return {.balance_counts = !one_in(random, 4), .repair_racks = one_in(random, 2)};
}

// Checks the constraints for a move, and starts it.
void check_and_start(Snapshot& cluster, const Move& move, const Options& options) {
  SCOPED_TRACE(move.topic + "-" + std::to_string(move.partition) + " for " +
               std::string(to_string(move.goal)));
  Partition& partition = partition_of(cluster, move);
  const Topic& topic = *std::ranges::find(cluster.topics, move.topic, &Topic::name);
  const bool is_required = move.goal <= Goal::kReplicationFactor;
  EXPECT_EQ(move.before, target(partition));
  EXPECT_EQ(std::set(move.replicas.begin(), move.replicas.end()).size(), move.replicas.size());
  EXPECT_TRUE(move.replicas.size() == move.before.size() ||
              std::ssize(move.replicas) == topic.replication_factor);
  EXPECT_TRUE(is_required || !(topic.is_excluded || partition.is_pinned || is_running(partition)));
  EXPECT_FALSE(partition.is_cooling_down &&
               (move.goal == Goal::kDiskRelief || move.goal == Goal::kByteBalance));
  EXPECT_EQ(move.goal == Goal::kLeaderBalance, move.adding.empty() && move.removing.empty());
  if (rack_count(cluster, move.replicas) <
      std::min<int>(rack_count(cluster, move.before), move.replicas.size())) {
    EXPECT_TRUE(is_required);
    for (const Broker& broker : cluster.brokers) {
      if (broker.state != BrokerState::kActive || move.adding.empty()) continue;
      BrokerIds wider = move.replicas;
      wider.push_back(broker.id);
      EXPECT_EQ(rack_count(cluster, wider), rack_count(cluster, move.replicas))
          << "an unused rack has a broker";
    }
  }
  start(partition, move.replicas);
  const std::vector<std::int64_t> bytes = bytes_per_broker(cluster);
  for (const std::int32_t id : move.replicas) {
    EXPECT_NE(has(move.before, id), has(move.adding, id));
    if (has(move.before, id)) continue;
    const Broker& broker = cluster.brokers[id];
    const int limit_percent = is_required ? options.required_disk_limit_percent : options.disk_limit_percent;
    EXPECT_EQ(broker.state, BrokerState::kActive);
    EXPECT_LE(bytes[id], broker.capacity_bytes.value_or(INT64_MAX / 100) * limit_percent / 100);
  }
}

struct Execution {
  std::int64_t copies = 0;
  int reverted = 0;  // The number of replicas that were added and then removed, or removed and then added.
  // The copies of the first plan. Only a plan that follows a change of the survivors can raise the number.
  std::int64_t promised_copies = 0;
};

// Returns whether finishing the reassignment changes which replicas may survive a pending decrease of the
// replication factor. Those are the leader and then the in-sync replicas, whatever the balance.
bool changes_survivors(const Topic& topic, const Partition& partition) {
  const BrokerIds replicas = target(partition);
  if (std::ssize(replicas) <= topic.replication_factor.value_or(INT32_MAX)) return false;
  return replicas.front() != partition.leader ||
         !std::ranges::all_of(replicas, [&](std::int32_t id) { return has(partition.isr, id); });
}

// Plans, starts a few moves, finishes some running ones, and repeats until nothing is left to do.
Execution execute(base::Random& random, Snapshot& cluster, const Options& options, bool in_plan_order) {
  Execution execution;
  std::map<const Partition*, BrokerIds> changed;
  bool may_promise_more = true;
  for (int batch = 0; batch < 1000 && !::testing::Test::HasFailure(); ++batch) {
    Plan planned = plan(cluster, options);
    if (std::exchange(may_promise_more, false)) {
      execution.promised_copies =
          std::max(execution.promised_copies, execution.copies + planned.totals.copies);
    }
    std::vector<Move>& moves = planned.moves;
    bool is_done = moves.empty();
    std::erase_if(moves, [](const Move& move) { return move.wait != Wait::kNone; });
    for (int count = between(random, 1, 8); count > 0 && !moves.empty(); --count) {
      const auto move =
          moves.begin() + (in_plan_order ? 0 : between(random, 0, static_cast<int>(moves.size()) - 1));
      check_and_start(cluster, *move, options);
      Partition& partition = partition_of(cluster, *move);
      partition.is_cooling_down |= !move->adding.empty();
      execution.copies += std::ssize(move->adding);
      for (const BrokerIds& ids : {move->adding, move->removing}) {
        for (const std::int32_t id : ids) execution.reverted += has(changed[&partition], id) ? 1 : 0;
        changed[&partition].insert(changed[&partition].end(), ids.begin(), ids.end());
      }
      moves.erase(move);
    }
    for (Topic& topic : cluster.topics) {
      for (Partition& one : topic.partitions) {
        is_done &= !is_running(one);
        one.is_cooling_down |= is_running(one);
        if (!is_running(one) || !one_in(random, 2)) continue;
        may_promise_more |= changes_survivors(topic, one);
        finish(one);
      }
    }
    if (is_done) return execution;
  }
  ADD_FAILURE() << "Replanning did not converge.";
  return execution;
}

TEST(PlannerProperties, EvenRacksBalanceEveryTopicWithinOne) {
  for_each_seed(150, [](base::Random& random) {
    const Snapshot cluster = scaled_cluster(random, 80, true);
    const Plan planned = plan(cluster, Options::on_scale());
    const Snapshot result = after(cluster, planned);
    const Imbalance found = imbalance_of(result);
    EXPECT_LE(found.topic_replicas, 1);
    EXPECT_LE(found.topic_leaders, 1);
    EXPECT_LE(found.total_replicas, 1);
    // Partitions with a single replica cannot be reordered, so with mixed factors the totals can differ more.
    std::set<std::size_t> factors;
    for (const Topic& topic : result.topics) factors.insert(topic.partitions[0].replicas.size());
    EXPECT_TRUE(factors.size() > 1 || found.total_leaders <= 1);
    EXPECT_EQ(planned.notes.size(), found.total_leaders <= 1 ? 0U : 1U);
    EXPECT_EQ(find_note(planned, NoteKind::kUnevenLeaders, Goal::kLeaderBalance) == nullptr,
              found.total_leaders <= 1);
  });
}

TEST(PlannerProperties, CopiesAndLeaderChangesAreTheFewestThatReachTheBestBalance) {
  for_each_seed(80, [](base::Random& random) {
    const Snapshot cluster = scaled_cluster(random, 20, false);
    const Plan planned = plan(cluster, Options::on_scale());
    EXPECT_EQ(planned.totals.copies, fewest_copies(cluster));
    const Snapshot result = after(cluster, planned);
    EXPECT_EQ(leader_cost(cluster, result, 1), leader_cost(cluster, result, 3));
  });
}

TEST(PlannerProperties, ReadyMovesAreSafeTogetherAndASecondRunProposesNothing) {
  for_each_seed(300, [](base::Random& random) {
    const Snapshot cluster =
        one_in(random, 3) ? untidy_cluster(random) : with_disks(random, untidy_cluster(random));
    Options options = random_count_goals(random);
    options.relieve_disks = one_in(random, 2);
    options.balance_bytes = one_in(random, 2);
    const Plan planned = plan(cluster, options);
    Snapshot running = cluster;
    for (const Move& move : planned.moves) {
      if (move.wait == Wait::kNone) check_and_start(running, move, options);
    }
    const Snapshot result = after(cluster, planned);
    const bool is_drain_blocked = std::ranges::any_of(planned.notes, [](const Note& note) {
      return note.goal == Goal::kDrain &&
             (note.kind == NoteKind::kTooFewBrokers || note.kind == NoteKind::kNoDiskSpace);
    });
    bool is_drained = true;
    for (std::size_t t = 0; t < result.topics.size(); ++t) {
      for (const Partition& one : result.topics[t].partitions) {
        EXPECT_EQ(one.replicas, planned.assignment[t][one.index]);
        for (const std::int32_t id : one.replicas)
          is_drained &= result.brokers[id].state != BrokerState::kLeaving;
      }
    }
    EXPECT_NE(is_drained, is_drain_blocked);
    EXPECT_EQ(plan(result, options).moves.size(), 0U);
  });
}

// There is one exception: see changes_survivors(). Other survivors can allow a better balance within the
// topic, which takes priority over the copies that are then needed to even out the totals.
TEST(PlannerProperties, ReplanningInAnyOrderMakesNoMoreCopiesThanTheFirstPlan) {
  for_each_seed(120, [](base::Random& random) {
    Snapshot cluster = one_in(random, 3) ? scaled_cluster(random, 40, false) : untidy_cluster(random);
    const Options options = random_count_goals(random);
    const Execution execution = execute(random, cluster, options, false);
    EXPECT_LE(execution.copies, execution.promised_copies);
    EXPECT_EQ(execution.reverted, 0);
  });
}

TEST(PlannerProperties, ReplanningConvergesOnNearlyFullDisks) {
  for_each_seed(120, [](base::Random& random) {
    Snapshot cluster = with_disks(random, untidy_cluster(random));
    const Options options = one_in(random, 2) ? Options::continuous() : random_count_goals(random);
    execute(random, cluster, options, one_in(random, 2));
  });
}

TEST(PlannerProperties, PlansThatStopAtTheSearchLimitAreSafeAndConverge) {
  for_each_seed(60, [](base::Random& random) {
    Snapshot cluster = with_disks(random, untidy_cluster(random));
    Options options = one_in(random, 2) ? Options::continuous() : random_count_goals(random);
    options.search_steps_max = one_in(random, 3) ? 0 : between(random, 1, 1000);
    Snapshot running = cluster;
    for (const Move& move : plan(cluster, options).moves) {
      if (move.wait == Wait::kNone) check_and_start(running, move, options);
    }
    execute(random, cluster, options, one_in(random, 2));
  });
}

TEST(PlannerProperties, TheOrderOfTheSnapshotDoesNotMatter) {
  for_each_seed(40, [](base::Random& random) {
    Snapshot cluster = with_disks(random, untidy_cluster(random));
    const Plan first = plan(cluster, Options::continuous());
    std::ranges::reverse(cluster.brokers);
    std::ranges::reverse(cluster.topics);
    for (Topic& topic : cluster.topics) std::ranges::reverse(topic.partitions);
    const Plan second = plan(cluster, Options::continuous());
    EXPECT_TRUE(std::ranges::equal(first.moves, second.moves, [](const Move& a, const Move& b) {
      return a.topic == b.topic && a.partition == b.partition && a.replicas == b.replicas && a.wait == b.wait;
    }));
  });
}

}  // namespace
}  // namespace penstock::planner::properties_test
