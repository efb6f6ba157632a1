// A shard of groups in its shell, on a log in memory.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "base/aio/completion.h"
#include "base/aio/gate.h"
#include "base/aio/sim_scheduler.h"
#include "base/random.h"
#include "broker/coordinator/group/common/config.h"
#include "broker/coordinator/group/group_coordinators.h"
#include "broker/coordinator/runtime/internal_topics.h"
#include "tests/support/empty_cluster.h"
#include "tests/support/keep.h"
#include "tests/unit/broker/coordinator/runtime/memory_log.h"

namespace penstock::coordinator {

inline kafka::OffsetCommitRequest commit_request(const std::string& group_id, std::int64_t offset) {
  kafka::OffsetCommitRequest request;
  request.group_id = group_id;
  auto& topic = request.topics.emplace_back();
  topic.name = "t";
  topic.partitions.emplace_back().committed_offset = offset;
  return request;
}

inline kafka::OffsetFetchRequest fetch_request(std::vector<std::string> group_ids) {
  kafka::OffsetFetchRequest request;
  for (const std::string& group_id : group_ids) {
    auto& group = request.groups.emplace_back();
    group.group_id = group_id;
    group.topics.reset();
  }
  return request;
}

inline kafka::JoinGroupRequest join_request(const std::string& group_id) {
  kafka::JoinGroupRequest request;
  request.group_id = group_id;
  request.session_timeout_ms = 10'000;
  request.rebalance_timeout_ms = 60'000;
  request.protocol_type = "consumer";
  request.protocols.emplace_back().name = "range";
  return request;
}

class Coordinator : public ::testing::Test {
 public:
  void make() {
    auto opened = std::make_unique<MemoryLog>(partition);
    log = opened.get();
    coordinator = std::make_unique<HostOf<GroupShard>>(
        ShardHost::Parts{reactor, std::move(opened), kind, 7}, [this](RecordWriter& writer) {
          GroupEnvironment environment = in_empty_cluster(config);
          environment.member_bytes_max = member_bytes_max;
          return std::make_unique<GroupShard>(environment, writer, member_bytes);
        });
  }
  void start() {
    make();
    coordinator->start(nullptr);
  }
  void stop() {
    bool is_done = false;
    aio::spawn(gate, "stop", testing::keep(coordinator->stop(), is_done));
    scheduler.run_for(base::milliseconds(1));
    EXPECT_TRUE(is_done);
  }
  template <typename T>
  void run(aio::Task<T> task, std::optional<T>& result) {
    aio::spawn(gate, "request", testing::keep(std::move(task), result));
    scheduler.run_for(base::milliseconds(1));
  }
  // A log with one offset of group "g" in it, and nobody who serves it.
  void leave_a_commit() {
    start();
    std::optional<kafka::OffsetCommitResponse> committed;
    run(coordinator->ask(caller, commit_request("g", 5)), committed);
    stop();
  }

  const Caller caller{"client", "127.0.0.1", 3};
  aio::SimScheduler scheduler{1};
  aio::SimReactor reactor{scheduler};
  GroupConfig config;
  std::atomic<std::int64_t> member_bytes = 0;
  std::int64_t member_bytes_max = GroupTable::kMemberBytesMax;
  base::SeededRandom random{7};
  MemoryPartition partition;
  const ShardKind kind{.topic = kOffsetsTopic, .entries = "groups", .load_buffer_bytes = 1 << 20};
  MemoryLog* log = nullptr;  // The coordinator's.
  std::unique_ptr<HostOf<GroupShard>> coordinator;
  aio::Gate gate;
};

}  // namespace penstock::coordinator
