// A ReplicaManager on a simulated disk, which can be closed and opened again.
#pragma once

#include <gtest/gtest.h>

#include "base/aio/sleep.h"
#include "fixture.h"
#include "tests/support/sim_disk.h"
#include "tests/support/watched_disk.h"

namespace penstock::replication::testing {

using base::milliseconds;
using base::seconds;
using kafka::ErrorCode;
using kafka::Offset;

// A broker's replicas on two reactors, and a third from which requests come.
class ReplicaManagerTest : public ::testing::TestWithParam<int> {
 protected:
  ReplicaManagerTest()
      : scheduler_(static_cast<std::uint64_t>(GetParam())),
        home_(scheduler_),
        first_(scheduler_),
        second_(scheduler_) {
    EXPECT_TRUE(disk_.create_directories(kDataDirectory));
    EXPECT_TRUE(
        storage::write_meta_properties(disk_, kDataDirectory,
                                       {.cluster_id = "test",
                                        .node_id = kSelf,
                                        .directory_id = {.most_significant = 3, .least_significant = 4}},
                                       kWallMs));
    open();
  }
  ~ReplicaManagerTest() override { close(); }

  void open() {
    auto logs = storage::LogDirectory::open(watched_, kDataDirectory);
    ASSERT_TRUE(logs) << logs.error().what();
    logs_ = std::move(*logs);
    manager_ = std::make_unique<ReplicaManager>(kSelf, config_, std::vector<aio::Reactor*>{&first_, &second_},
                                                *logs_);
    ASSERT_TRUE(run(manager_->start(home_)));
  }
  void close() {
    if (!manager_) return;
    const base::Result<> stopped = run(manager_->stop(home_, kafka::BrokerEpoch(77)));
    EXPECT_TRUE(stopped) << stopped.error().what();
    manager_.reset();
    logs_.reset();
  }

  template <typename T>
  T run(aio::Task<T> task, base::Duration time = seconds(2)) {
    Running<T> running(home_, std::move(task));
    scheduler_.run_for(time);
    EXPECT_TRUE(running.is_done());
    return std::move(running.value());
  }

  void host(std::int32_t count, PartitionConfig config = {}, std::vector<int> replicas = {1},
            storage::LogConfig log = {}) {
    LocalChanges changes;
    for (std::int32_t i = 0; i < count; ++i) {
      changes.hosted.push_back({replica_of(replicas, replicas, 0, i), {.log = log, .partition = config}});
    }
    run(finish(manager_->apply(home_, std::move(changes))));
  }

  // Buffers stay until the test ends, as a connection's frames do until the answer.
  ProduceBatch produce_to(std::vector<std::int32_t> partitions, std::int16_t acks = -1) {
    ProduceBatch batch;
    batch.acks = acks;
    batch.timeout = seconds(1);
    for (const std::int32_t partition : partitions) {
      base::Bytes& bytes = *buffers_.emplace_back(std::make_unique<base::Bytes>(batch_of(2)));
      batch.items.push_back({.key = key_of(partition), .records = bytes});
    }
    return batch;
  }
  std::vector<AppendOutcome> produce(std::vector<std::int32_t> partitions, std::int16_t acks = -1) {
    return run(manager_->produce(home_, produce_to(std::move(partitions), acks)), seconds(3));
  }

  FetchPlan fetch_from(std::vector<std::int32_t> partitions, base::Duration wait, std::int64_t bytes_min = 1,
                       std::int64_t offset = 0) {
    FetchPlan plan;
    plan.bytes_max = 1 << 20;
    plan.bytes_min = bytes_min;
    plan.deadline = scheduler_.now() + wait;
    for (const std::int32_t partition : partitions) {
      FetchItem item;
      item.key = key_of(partition);
      item.request.offset = Offset(offset);
      item.request.bytes_max = 1 << 20;
      plan.items.push_back(item);
    }
    return plan;
  }
  aio::Task<std::vector<FetchOutcome>> start_fetch(FetchPlan plan, aio::CancelToken token = {}) {
    return fetch(*manager_, home_, std::move(plan), std::move(token));
  }
  // As after a start: partitions 0 to `count` - 1 of this topic are all that is assigned here.
  void settle(std::int32_t count, GivenUp given_up = {}, std::uint64_t topic = 11) {
    LocalChanges changes;
    changes.scope = LocalChanges::Scope::kAll;
    changes.given_up = std::move(given_up);
    for (std::int32_t i = 0; i < count; ++i) {
      LocalReplica replica = replica_of({1}, {1}, 0, i);
      replica.key.topic_id.least_significant = topic;
      changes.hosted.push_back({std::move(replica), {}});
    }
    run(finish(manager_->apply(home_, std::move(changes))));
  }
  std::vector<std::string> directories() {
    std::vector<std::string> names;
    for (const auto& entry : *disk_.list(kDataDirectory)) {
      if (entry.is_directory) names.push_back(entry.name);
    }
    return names;
  }
  Offset end_of(std::int32_t partition) {
    const Partition* found = manager_->set_of(key_of(partition)).find(key_of(partition));
    return found == nullptr ? kafka::kNoOffset : found->log_end_offset();
  }
  // How many partitions have somebody who waits is not visible; how many are there, is.
  std::size_t hosted() { return manager_->set(0).size() + manager_->set(1).size(); }

  penstock::testing::SimDisk disk_;
  penstock::testing::WatchedDisk watched_{disk_};  // What the log directory sees.
  ReplicationConfig config_;
  aio::SimScheduler scheduler_;
  aio::SimReactor home_;
  aio::SimReactor first_;
  aio::SimReactor second_;
  std::unique_ptr<storage::LogDirectory> logs_;
  std::vector<std::unique_ptr<base::Bytes>> buffers_;
  std::unique_ptr<ReplicaManager> manager_;
};

}  // namespace penstock::replication::testing
