#include "broker/replication/tiered_restart.h"

#include <map>
#include <utility>

#include <fmt/format.h>

#include "broker/replication/logger.h"
#include "broker/replication/remote_tier.h"
#include "kafka/messages/list_offsets_request.h"
#include "kafka/messages/list_offsets_response.h"
#include "kafka/messages/offset_for_leader_epoch_request.h"
#include "kafka/messages/offset_for_leader_epoch_response.h"

namespace penstock::replication {

namespace {

class RestartAttempt {
 public:
  RestartAttempt(PartitionSet& set, kafka::Connection& leader, TieredRestart restart, base::Duration timeout)
      : set_(set), leader_(leader), restart_(std::move(restart)), timeout_(timeout) {}

  aio::Task<base::Result<>> run() {
    RemoteTier* tier = set_.remote_tier();
    if (tier == nullptr)
      co_return base::fail(base::Errc::kUnsupported,
                           "remote.log.storage.system.enable is false on this broker");
    // This comes first, because the log start may advance. It fails if the leader is Apache Kafka.
    const base::Result<kafka::Offset> uncompacted = co_await list_offset(kUncompactedTimestamp);
    RemoteTier::LeaderStarts starts;
    CO_TRY_ASSIGN(starts.log_start, co_await list_offset(kEarliestTimestamp));
    CO_TRY_ASSIGN(starts.local_start, co_await list_offset(kEarliestLocalTimestamp));
    kafka::Offset target = starts.local_start;
    if (restart_.skips_uploaded_records) {
      CO_TRY_ASSIGN(const kafka::Offset pending, co_await list_offset(kEarliestPendingUploadTimestamp));
      target = std::max(target, pending);
    }
    Partition* partition = follower();
    if (partition == nullptr || target <= std::max(starts.log_start, partition->log_end_offset()))
      co_return base::Result<>{};
    CO_TRY_ASSIGN(auto segments, tier->segments_reaching(*partition, target));
    CO_TRY_ASSIGN(const base::Uuid segment, co_await first_confirmed(std::move(segments), target));
    CO_TRY_ASSIGN(storage::TieredStart start, co_await tier->read_start(restart_.key, segment, starts));
    start.is_gapless = uncompacted && *uncompacted <= starts.log_start;
    partition = follower();
    if (partition == nullptr) co_return base::Result<>{};
    CO_TRY(partition->run_as_follower(&Follower::restart_after_remote, std::move(start)));
    logger.info(
        "Partition {} resumes fetching at offset {}; the offsets from {} up to there stay in remote storage",
        partition->name(), partition->log_end_offset(), partition->log_start_offset());
    set_.start_background_work(*partition);
    co_return base::Result<>{};
  }

 private:
  // Returns null if the partition no longer follows this leader.
  Partition* follower() const {
    Partition* partition = set_.find(restart_.key);
    const bool is_following = partition != nullptr && partition->role() == Role::kFollower &&
                              partition->leader_epoch() == restart_.leader_epoch;
    return is_following ? partition : nullptr;
  }

  // Sends a request for one partition, and returns that partition's part of the response.
  template <typename Row, typename Request>
  aio::Task<base::Result<Row>> call(Request request) {
    request.replica_id = restart_.self.value();
    auto& asked = request.topics.front().partitions.front();
    asked.current_leader_epoch = restart_.leader_epoch.value();
    CO_TRY_ASSIGN(auto response, co_await leader_.call(std::move(request), set_.reactor().now() + timeout_));
    if (response.topics.size() != 1 || response.topics.front().partitions.size() != 1)
      co_return base::fail(base::Errc::kCorrupt, "the leader's response does not list the partition");
    const Row& row = response.topics.front().partitions.front();
    if (row.error_code == 0) co_return row;
    co_return base::fail(base::Errc::kUnavailable,
                         fmt::format("the leader returned {}",
                                     kafka::error_name(static_cast<kafka::ErrorCode>(row.error_code))));
  }

  aio::Task<base::Result<kafka::Offset>> list_offset(std::int64_t timestamp) {
    kafka::ListOffsetsRequest request;
    request.topics.emplace_back().name = restart_.topic;
    auto& asked = request.topics.front().partitions.emplace_back();
    asked.partition_index = restart_.key.partition.value();
    asked.timestamp = timestamp;
    using Row = kafka::ListOffsetsResponse::ListOffsetsPartitionResponse;
    CO_TRY_ASSIGN(const Row row, co_await call<Row>(std::move(request)));
    if (listed_offset(timestamp, row.timestamp, row.offset) < 0)
      co_return base::fail(base::Errc::kCorrupt, "the leader returned no start offset");
    co_return kafka::Offset(row.offset);
  }

  // Returns -1 if the leader's log does not have the epoch.
  aio::Task<base::Result<kafka::Offset>> end_of_epoch(kafka::LeaderEpoch epoch) {
    kafka::OffsetForLeaderEpochRequest request;
    request.topics.emplace_back().topic = restart_.topic;
    auto& asked = request.topics.front().partitions.emplace_back();
    asked.partition = restart_.key.partition.value();
    asked.leader_epoch = epoch.value();
    using Row = kafka::OffsetForLeaderEpochResponse::EpochEndOffset;
    CO_TRY_ASSIGN(const Row row, co_await call<Row>(std::move(request)));
    co_return row.leader_epoch == epoch.value() ? kafka::Offset(row.end_offset) : kafka::kNoOffset;
  }

  aio::Task<base::Result<base::Uuid>> first_confirmed(std::vector<RemoteTier::SegmentEnd> segments,
                                                      kafka::Offset target) {
    std::map<kafka::LeaderEpoch, kafka::Offset> ends;
    for (const RemoteTier::SegmentEnd& segment : segments) {
      if (!ends.contains(segment.last_epoch)) {
        CO_TRY_ASSIGN(const kafka::Offset end, co_await end_of_epoch(segment.last_epoch));
        ends.emplace(segment.last_epoch, end);
      }
      if (ends.at(segment.last_epoch) >= segment.end) co_return segment.id;
    }
    co_return base::fail(base::Errc::kNotFound,
                         fmt::format("no remote segment of the leader's log reaches offset {} yet", target));
  }

  PartitionSet& set_;
  kafka::Connection& leader_;
  const TieredRestart restart_;
  const base::Duration timeout_;
};

}  // namespace

aio::Task<base::Result<>> restart_behind_remote(PartitionSet& set, kafka::Connection& leader,
                                                TieredRestart restart, base::Duration request_timeout) {
  RestartAttempt attempt(set, leader, std::move(restart), request_timeout);
  co_return co_await attempt.run();
}

}  // namespace penstock::replication
