// ListOffsets: the offset at a time, or at one of the special times (KIP-79, KIP-734, KIP-405, KIP-1023). For
// other brokers and our tools also the time at an offset (replication/time_of_offset.h).
#include <algorithm>
#include <map>
#include <set>
#include <string_view>

#include "broker/handlers/access.h"
#include "broker/handlers/records/partition_lookup.h"
#include "broker/handlers/records/replica_waits.h"
#include "broker/metadata/image_source.h"
#include "broker/replication/time_of_offset.h"
#include "broker/replication/visit.h"
#include "kafka/messages/list_offsets_request.h"
#include "kafka/messages/list_offsets_response.h"
#include "kafka/offset_question.h"

namespace penstock::handlers {

namespace {

using kafka::ErrorCode;
using kafka::ListOffsetsRequest;
using kafka::ListOffsetsResponse;
using replication::Isolation;
using replication::OffsetAnswer;
using security::Operation;
using OffsetRow = ListOffsetsResponse::ListOffsetsPartitionResponse;

// Followers, and the debugging consumer (-2), may look past the high watermark.
constexpr std::int32_t kConsumer = -1;
// For all questions of one request for times.
constexpr std::int32_t kTimesMsMax = 1'000;
// This bounds the searches of one request in remote storage. Versions before 10 have no timeout of their own.
constexpr std::int32_t kRemoteSearchMsMax = 30'000;

struct WantedOffset {
  std::size_t topic;
  std::size_t partition;
  std::int64_t timestamp;
  kafka::LeaderEpoch leader_epoch;
};

Isolation isolation_of(const ListOffsetsRequest& request) {
  if (request.replica_id != kConsumer) return Isolation::kLogEnd;
  return request.isolation_level == 1 ? Isolation::kReadCommitted : Isolation::kReadUncommitted;
}

// A special timestamp that this version does not have yet.
bool is_too_new(std::int64_t timestamp, std::int16_t version) {
  switch (timestamp) {
    case replication::kMaxTimestamp:
      return version < 7;
    case replication::kEarliestLocalTimestamp:
      return version < 8;
    case replication::kLatestTieredTimestamp:
      return version < 9;
    case replication::kEarliestPendingUploadTimestamp:
      return version < 11;
    default:
      return timestamp < replication::kEarliestPendingUploadTimestamp;
  }
}

// Of one topic. A name is kept once for all partitions under it, however long it is.
struct Named {
  std::set<std::int32_t> seen;
  std::set<std::int32_t> twice;  // "orders-3" may be asked one thing at a time.
};

// Refers to the request.
std::map<std::string_view, Named> partitions_of(const ListOffsetsRequest& request) {
  std::map<std::string_view, Named> named;
  for (const auto& topic : request.topics) {
    Named& of_topic = named[topic.name];
    for (const auto& partition : topic.partitions) {
      if (!of_topic.seen.insert(partition.partition_index).second)
        of_topic.twice.insert(partition.partition_index);
    }
  }
  return named;
}

class ListOffsets {
 public:
  ListOffsets(RequestContext& context, ListOffsetsRequest request)
      : context_(context), request_(std::move(request)), image_(context.services.images->current()) {}

  aio::Task<ListOffsetsResponse> run() {
    const auto named = partitions_of(request_);
    for (const auto& topic : request_.topics) prepare(topic, named.at(topic.name).twice);
    co_await ReplicaWaits::wait(context_.services.replica_waits, context_.reactor, *image_, keys_);
    answers_.resize(keys_.size());
    const auto look = [this](std::size_t i, replication::PartitionSet& set) { return look_up(i, set); };
    co_await replication::visit_sets(*context_.services.replicas, context_.reactor, keys_, look);
    for (std::size_t i = 0; i < answers_.size(); ++i) fill(wanted_[i], answers_[i]);
    co_return std::move(response_);
  }

 private:
  std::optional<kafka::Offset> asked_offset(std::int64_t timestamp) const {
    return may_ask_times_ ? kafka::offset_in_question(timestamp) : std::nullopt;
  }

  // On the reactor of the set.
  aio::Task<> look_up(std::size_t i, replication::PartitionSet& set) {
    if (const auto offset = asked_offset(wanted_[i].timestamp)) {
      answers_[i] = co_await replication::find_time_of(set, keys_[i], *offset, deadline_);
      co_return;
    }
    answers_[i] = co_await set.find_offset(keys_[i], wanted_[i].timestamp, isolation_of(request_),
                                           wanted_[i].leader_epoch, remote_deadline_);
  }

  void prepare(const ListOffsetsRequest::ListOffsetsTopic& data, const std::set<std::int32_t>& duplicates) {
    const TopicLookup topic = look_up_topic(*image_, data.name, {}, false);
    const bool is_allowed = may_on_topic(context_, Operation::kDescribe, data.name);
    auto& response = response_.topics.emplace_back();
    response.name = data.name;
    for (const auto& partition : data.partitions) {
      OffsetRow& row = response.partitions.emplace_back();
      row.partition_index = partition.partition_index;
      ErrorCode error = is_allowed ? topic.error : ErrorCode::kTopicAuthorizationFailed;
      if (error != ErrorCode::kTopicAuthorizationFailed && !asked_offset(partition.timestamp)) {
        if (duplicates.contains(partition.partition_index)) {
          error = ErrorCode::kInvalidRequest;
        } else if (is_too_new(partition.timestamp, context_.api_version)) {
          error = ErrorCode::kUnsupportedVersion;
        }
      }
      if (error == ErrorCode::kNone && asked_offset(partition.timestamp) &&
          ++times_asked_ > kafka::kOffsetQuestionsMax)
        error = ErrorCode::kInvalidRequest;
      PartitionLookup found;
      if (error == ErrorCode::kNone) {
        found = look_up_partition(*topic.topic, partition.partition_index, context_.services.node_id);
        error = found.error;
      }
      if (error != ErrorCode::kNone) {
        row.error_code = kafka::to_wire(error);
        continue;
      }
      keys_.push_back(found.key);
      wanted_.push_back({.topic = response_.topics.size() - 1,
                         .partition = response.partitions.size() - 1,
                         .timestamp = partition.timestamp,
                         .leader_epoch = kafka::LeaderEpoch(partition.current_leader_epoch)});
    }
  }

  void fill(const WantedOffset& wanted, const OffsetAnswer& answer) {
    OffsetRow& row = response_.topics[wanted.topic].partitions[wanted.partition];
    ErrorCode error = answer.error;
    // Older clients do not know the error.
    if (error == ErrorCode::kOffsetNotAvailable && context_.api_version < 5) {
      error = ErrorCode::kLeaderNotAvailable;
    }
    row.error_code = kafka::to_wire(error);
    row.timestamp = answer.timestamp;
    row.offset = answer.offset.value();
    if (context_.api_version >= 4) row.leader_epoch = answer.leader_epoch.value();
  }

  RequestContext& context_;
  const ListOffsetsRequest request_;
  const metadata::ImagePtr image_;
  // A tool needs only Describe: with that it could find the same by asking for the offsets of times.
  const bool may_ask_times_ =
      request_.replica_id == kafka::kAskingTool ||
      (request_.replica_id >= 0 && has_cluster_right(context_, Operation::kClusterAction));
  const base::MonoTime deadline_ =
      context_.reactor.now() + base::milliseconds(std::min(request_.timeout_ms, kTimesMsMax));
  const base::MonoTime remote_deadline_ =
      context_.reactor.now() + base::milliseconds(request_.timeout_ms > 0
                                                      ? std::min(request_.timeout_ms, kRemoteSearchMsMax)
                                                      : kRemoteSearchMsMax);
  std::size_t times_asked_ = 0;
  ListOffsetsResponse response_;
  std::vector<replication::PartitionKey> keys_;
  std::vector<WantedOffset> wanted_;  // One per key.
  std::vector<OffsetAnswer> answers_;
};

aio::Task<ListOffsetsResponse> handle_list_offsets(RequestContext& context, ListOffsetsRequest request) {
  ListOffsets list(context, std::move(request));
  co_return co_await list.run();
}

}  // namespace

extern const Handler list_offsets_handler =
    make_handler<ListOffsetsRequest, ListOffsetsResponse, handle_list_offsets>();

}  // namespace penstock::handlers
