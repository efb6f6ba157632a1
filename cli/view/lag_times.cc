#include "cli/view/lag_times.h"

#include <algorithm>
#include <span>
#include <tuple>

#include "kafka/client/asking.h"
#include "kafka/error_codes.h"
#include "kafka/messages/list_offsets_request.h"
#include "kafka/messages/list_offsets_response.h"
#include "kafka/offset_question.h"

namespace penstock::view {

namespace {

using base::Errc;

constexpr const char* kLagTimesGap = "lag in seconds";
constexpr std::int32_t kLagTimesTimeoutMs = 1000;

struct Behind {
  std::int32_t leader;
  GroupPartition* partition;
};

// By leader, then by their places in their groups, then by lag. Those that are not behind get their 0.
std::vector<Behind> find_behind(const Cluster& cluster, Groups& found) {
  std::multimap<std::tuple<std::int32_t, std::size_t, std::int64_t>, GroupPartition*> sorted;
  for (Group& group : found.groups) {
    std::multimap<std::int64_t, GroupPartition*> by_lag;
    for (GroupPartition& one : group.partitions) {
      if (one.lag() == 0) one.lag_time.emplace();
      if (one.lag() > 0 && one.position() < kafka::kAskedOffsetsEnd) by_lag.emplace(-*one.lag(), &one);
    }
    std::size_t turn = 0;
    for (const auto& [rank, one] : by_lag) {
      const Partition* partition = cluster.topic(one->where.topic)->partition(one->where.partition);
      if (partition->leader) sorted.emplace(std::tuple(*partition->leader, turn++, rank), one);
    }
  }
  std::vector<Behind> behind;
  for (const auto& [place, one] : sorted) behind.push_back({std::get<0>(place), one});
  return behind;
}

// Kafka refuses the question; before 3.9 it takes it for a time and answers with its first record, whose
// leader epoch gives that away.
base::Result<> take_lag_time(const kafka::ListOffsetsResponse::ListOffsetsPartitionResponse& answer,
                             std::int64_t wall_ms, GroupPartition& partition) {
  using kafka::ErrorCode;
  const auto code = static_cast<ErrorCode>(answer.error_code);
  if (code == ErrorCode::kUnsupportedVersion || code == ErrorCode::kInvalidRequest ||
      answer.leader_epoch >= 0 || answer.partition_index != partition.where.partition)
    return base::fail(Errc::kUnsupported, "only Penstock brokers report it");
  if (code != ErrorCode::kNone) return base::fail(kafka::response_error(answer.error_code));
  if (answer.offset >= 0 && answer.timestamp < 0)
    return base::fail(Errc::kNotFound, "records have no timestamp");
  // Without an offset nothing is left but markers of transactions.
  const std::int64_t ms = answer.offset < 0 ? 0 : std::max<std::int64_t>(wall_ms - answer.timestamp, 0);
  if (ms > 0 || !partition.has_lost_records()) partition.lag_time = {ms, partition.has_lost_records()};
  return {};
}

// REQUIRES: all have the same leader.
aio::Task<> ask_lag_times(kafka::AdminClient& admin, std::span<const Behind> behind, Gaps& gaps,
                          base::Duration patience) {
  const std::int32_t leader = behind.front().leader;
  if (behind.size() > kafka::kOffsetQuestionsMax) {
    add_gap(gaps,
            {kLagTimesGap,
             leader,
             {Errc::kLimitExceeded, "only the 1000 committed offsets with the largest lag were queried"}});
    behind = behind.first(kafka::kOffsetQuestionsMax);
  }
  kafka::ListOffsetsRequest request;
  request.replica_id = kafka::kAskingTool;
  request.timeout_ms = kLagTimesTimeoutMs;
  for (const Behind& one : behind) {
    const TopicPartition& where = one.partition->where;
    if (request.topics.empty() || request.topics.back().name != where.topic)
      request.topics.emplace_back().name = where.topic;
    auto& asked = request.topics.back().partitions.emplace_back();
    asked.partition_index = where.partition;
    asked.timestamp = kafka::question_of(kafka::Offset(one.partition->position()));
  }
  const auto told = co_await ask(admin, leader, std::move(request), patience);
  if (!told) co_return add_gap(gaps, {kLagTimesGap, leader, told.error()});
  const std::int64_t wall_ms = base::SystemClock().wall_ms();
  // Ours answer in the order of the questions, of which several may be about one partition.
  auto next = behind.begin();
  for (const auto& topic : told->topics) {
    for (const auto& answer : topic.partitions) {
      if (next == behind.end()) co_return;
      const auto taken = take_lag_time(answer, wall_ms, *next++->partition);
      if (!taken) add_gap(gaps, {kLagTimesGap, leader, taken.error()});
    }
  }
}

}  // namespace

aio::Task<> add_lag_times(kafka::AdminClient& admin, const Cluster& cluster, Groups& found,
                          base::Duration patience) {
  const std::vector<Behind> behind = find_behind(cluster, found);
  std::vector<aio::Task<>> tasks;
  for (auto first = behind.begin(); first != behind.end();) {
    const auto end = std::ranges::upper_bound(behind, first->leader, {}, &Behind::leader);
    tasks.push_back(ask_lag_times(admin, {first, end}, found.gaps, patience));
    first = end;
  }
  co_await all_of(std::move(tasks));
}

}  // namespace penstock::view
