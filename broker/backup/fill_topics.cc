#include "broker/backup/fill_topics.h"

#include <map>
#include <utility>

#include <fmt/format.h>

#include "broker/backup/disk_space.h"
#include "broker/backup/partition_restore.h"
#include "broker/replication/types.h"
#include "kafka/backup/partition_tasks.h"
#include "kafka/messages/delete_records_request.h"
#include "kafka/messages/delete_records_response.h"

namespace penstock::backup {

namespace {

// Each replica writes its checkpoints before it confirms, so a request covers all partitions of a leader.
aio::Task<base::Result<>> set_log_starts(JobContext& job, std::span<const RestoredTopic> topics) {
  const metadata::ImagePtr image = job.cluster.image();
  std::map<kafka::NodeId, kafka::DeleteRecordsRequest> requests;
  for (const RestoredTopic& topic : topics) {
    CO_TRY(check_still_owned(job, topic));
    for (const TopicPartition& partition : peers::partitions_of({topic.created})) {
      const std::int64_t start =
          topic.source->partitions[static_cast<std::size_t>(partition.index)].start_offset;
      if (start == 0) continue;
      CO_TRY_ASSIGN(const Leader leader, find_leader(*image, partition));
      auto& named = requests[leader.broker].topics;
      if (named.empty() || named.back().name != topic.name) named.emplace_back().name = topic.name;
      named.back().partitions.push_back({.partition_index = partition.index, .offset = start});
    }
  }
  for (auto& [broker, request] : requests) {
    request.timeout_ms = job.cluster.timeout_ms();
    CO_TRY_ASSIGN(const auto response, co_await job.cluster.call(broker, request));
    if (response.topics.size() != request.topics.size()) co_return incomplete_response();
    for (const auto& topic : response.topics) {
      for (const auto& row : topic.partitions) {
        // The high watermark of a new leader may be behind for a moment.
        if (row.error_code == kafka::to_wire(kafka::ErrorCode::kOffsetOutOfRange))
          co_return base::fail(base::Errc::kUnavailable, "a leader's high watermark is behind");
        CO_TRY(check_response(row.error_code));
      }
    }
  }
  co_return base::Result<>{};
}

aio::Task<base::Result<>> check_ends(JobContext& job, std::span<const RestoredTopic> topics) {
  std::vector<TopicPtr> created;
  for (const RestoredTopic& topic : topics) {
    CO_TRY(check_still_owned(job, topic));
    created.push_back(topic.created);
  }
  const std::vector<TopicPartition> partitions = peers::partitions_of(created);
  CO_TRY_ASSIGN(const auto ends, co_await job.cluster.list_offsets(job.cluster.image(), partitions,
                                                                   replication::kLatestTimestamp));
  std::size_t i = 0;
  for (const RestoredTopic& topic : topics) {
    for (const PartitionPlan& plan : topic.plans) {
      if (const std::int64_t end = plan.end_offset; ends[i] < end) {
        co_return base::fail(
            base::Errc::kConflict,
            fmt::format("partition {} ends at offset {} instead of {}", partitions[i].name(), ends[i], end));
      }
      ++i;
    }
  }
  co_return base::Result<>{};
}

}  // namespace

aio::Task<base::Result<>> fill_topics(JobContext& job, std::span<const RestoredTopic> topics) {
  std::vector<std::pair<const RestoredTopic*, std::int32_t>> places;
  job.progress.partitions_done = job.progress.bytes_done = job.progress.bytes_total = 0;
  for (const RestoredTopic& topic : topics) {
    for (std::size_t i = 0; i < topic.plans.size(); ++i) {
      places.emplace_back(&topic, static_cast<std::int32_t>(i));
      job.progress.bytes_total += topic.plans[i].size_bytes;
    }
  }
  job.progress.partitions_total = std::ssize(places);
  CO_TRY(co_await check_disk_space(job, topics));
  job.progress.step = "Restoring partitions";
  const auto restore = [&](std::size_t i) {
    return restore_partition(job, *places[i].first, places[i].second);
  };
  const auto bytes_of = [&](std::size_t i) {
    return places[i].first->plans[static_cast<std::size_t>(places[i].second)].size_bytes;
  };
  CO_TRY(co_await run_partition_tasks(job.cluster.reactor(), places.size(), bytes_of, restore));
  CO_TRY(
      co_await job.cluster.retry("cannot confirm the end offsets", [&] { return check_ends(job, topics); }));
  co_return co_await job.cluster.retry("cannot set the log start offsets",
                                       [&] { return set_log_starts(job, topics); });
}

}  // namespace penstock::backup
