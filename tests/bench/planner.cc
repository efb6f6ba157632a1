// Measures the partition planner on clusters of 100,000 partitions with three replicas.
//
//   bench-planner [FILTER]
//
// It prints one row for each shape whose name contains FILTER. Each shape runs in its own process, so the
// peak memory is that of one snapshot and its plan. The peak traffic is the busiest broker's after the plan,
// relative to the mean or to the largest partition's.
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cinttypes>
#include <cstdio>
#include <ctime>
#include <string>
#include <utility>

#include "tests/unit/operator/rebalance/planner/simulated_traffic.h"

namespace penstock::planner::simulated {
namespace {

constexpr int kPartitions = 100'000;

enum class Disks : std::uint8_t {
  kEqual,   // Partitions and volumes are equal, the volumes are half full, and only counts are balanced.
  kSkewed,  // Partitions and volumes are unequal, and all goals are enabled.
  kFull,    // Like kSkewed, but an even share fills 71% to 91% of a volume, and added volumes are small.
  kBusy,    // Like kSkewed, but the topics have Zipf-distributed traffic, which is balanced too.
};

struct Shape {
  int topics = 0;
  int brokers_before = 0;
  int brokers_after = 0;
  int racks = 0;
  Disks disks = Disks::kEqual;

  std::string name() const {
    constexpr std::array kNames = {"equal", "skewed", "full", "busy"};
    return "topics=" + std::to_string(topics) + " brokers=" + std::to_string(brokers_before) + "->" +
           std::to_string(brokers_after) + " racks=" + std::to_string(racks) + " " +
           kNames[std::to_underlying(disks)];
  }

  // Returns a volume's size as a percentage of an even share of the data on the smaller cluster.
  int capacity_percent(int broker) const {
    if (disks == Disks::kEqual) return 200;
    if (disks != Disks::kFull) return 200 + broker % 2 * 100;
    return broker < brokers_before ? 110 + broker % 4 * 10 : 30;
  }
};

Snapshot snapshot_of(const Shape& shape) {
  base::SeededRandom random(1);
  Snapshot cluster = cluster_of(shape.brokers_before, shape.racks);
  std::int64_t bytes = 0;
  for (int i = 0; i < shape.topics; ++i) {
    const int first_broker = between(random, 0, shape.brokers_before - 1);
    for (Partition& one :
         add_striped_topic(cluster, kPartitions / shape.topics, 3, first_broker).partitions) {
      if (shape.disks != Disks::kEqual) one.size_bytes = skewed_size(random);
      bytes += 3 * *one.size_bytes;
    }
  }
  if (shape.disks == Disks::kBusy) add_zipf_traffic(cluster, random, 1, 1000 * kMiB);
  grow_to(cluster, shape.brokers_after, shape.racks);
  shrink_to(cluster, shape.brokers_after);
  const std::int64_t share = bytes / std::min(shape.brokers_before, shape.brokers_after);
  for (Broker& broker : cluster.brokers)
    broker.capacity_bytes = share / 100 * shape.capacity_percent(broker.id);
  return cluster;
}

void measure(const Shape& shape) {
  const Snapshot cluster = snapshot_of(shape);
  const std::clock_t started = std::clock();
  const Plan planned =
      plan(cluster, shape.disks == Disks::kEqual ? Options::on_scale() : Options::continuous());
  const double seconds = static_cast<double>(std::clock() - started) / CLOCKS_PER_SEC;
  rusage usage = {};
  getrusage(RUSAGE_SELF, &usage);
  Snapshot result = cluster;
  for (std::size_t t = 0; t < result.topics.size(); ++t) {
    for (Partition& one : result.topics[t].partitions) one.replicas = planned.assignment[t][one.index];
  }
  const Imbalance found = imbalance_of(result);
  result.brokers.resize(shape.brokers_after);
  std::printf("%-46s %6.2f %8ld %8" PRId64 " %9d %9d", shape.name().c_str(), seconds,
              usage.ru_maxrss * 1024 / 1'000'000, planned.totals.copies, found.topic_replicas,
              found.total_replicas);
  if (shape.disks == Disks::kBusy) std::printf(" %12.2f", measure_traffic(result).peak());
  std::printf("\n");
}

bool measure_in_child(const Shape& shape) {
  std::fflush(stdout);
  const pid_t child = fork();
  if (child == 0) {
    measure(shape);
    std::fflush(stdout);
    _exit(0);
  }
  int status = 0;
  if (child > 0 && waitpid(child, &status, 0) == child && status == 0) return true;
  std::fprintf(stderr, "Failed to measure %s: the child process did not exit normally\n",
               shape.name().c_str());
  return false;
}

bool measure_all(const std::string& filter) {
  std::printf("%-46s %6s %8s %8s %9s %9s %12s\n", "shape", "CPU s", "peak MB", "copies", "topic gap",
              "total gap", "peak traffic");
  constexpr std::array<Shape, 6> kScalings = {
      {{0, 6, 6, 3}, {0, 100, 100, 0}, {0, 3, 6, 3}, {0, 50, 100, 0}, {0, 100, 50, 3}, {0, 240, 300, 3}}};
  for (const int topics : {1, 1000, kPartitions}) {
    for (Shape shape : kScalings) {
      for (const Disks disks : {Disks::kEqual, Disks::kSkewed, Disks::kFull, Disks::kBusy}) {
        if (shape.brokers_before == shape.brokers_after && disks != Disks::kBusy) continue;
        shape.topics = topics;
        shape.disks = disks;
        if (shape.name().contains(filter) && !measure_in_child(shape)) return false;
      }
    }
  }
  return true;
}

}  // namespace
}  // namespace penstock::planner::simulated

int main(int argc, char** argv) {
  return penstock::planner::simulated::measure_all(argc > 1 ? argv[1] : "") ? 0 : 1;
}
