#include "broker/handlers/transactions/write_markers.h"

#include <map>
#include <utility>
#include <vector>

#include "base/aio/completion.h"
#include "base/aio/gate.h"
#include "broker/coordinator/group/group_coordinators.h"
#include "broker/coordinator/runtime/internal_topics.h"
#include "broker/handlers/records/partition_lookup.h"
#include "broker/handlers/records/replica_waits.h"
#include "broker/handlers/services.h"
#include "broker/metadata/image_source.h"
#include "broker/replication/replica_manager.h"

namespace penstock::handlers {

namespace {

using kafka::ErrorCode;
using kafka::WriteTxnMarkersRequest;
using kafka::WriteTxnMarkersResponse;
using Marker = WriteTxnMarkersRequest::WritableTxnMarker;

// Who asks waits a little longer.
constexpr base::Duration kWriteMax = base::seconds(4);

// Offsets of a transaction count, or are dropped, with the marker: their coordinator writes it.
aio::Task<> end_offsets(const Services& services, aio::Reactor& here, kafka::PartitionId partition,
                        coordinator::EndMarker marker, aio::Completion<ErrorCode> done) {
  const auto answer = co_await services.groups->ask_partition(
      here, coordinator::Caller{}, partition, coordinator::EndOffsetsTransaction{.marker = marker});
  switch (answer.error) {
    case ErrorCode::kNotCoordinator:
    case ErrorCode::kCoordinatorLoadInProgress:
    case ErrorCode::kCoordinatorNotAvailable:
      done.set(ErrorCode::kNotLeaderOrFollower);
      break;
    default:
      done.set(answer.error);
  }
}

class Writing {
 public:
  Writing(const Services& services, aio::Reactor& here) : services_(services), here_(here) {}

  aio::Task<WriteTxnMarkersResponse> run(const WriteTxnMarkersRequest& request) {
    const metadata::ImagePtr image = services_.images->current();
    for (const Marker& marker : request.markers) add(*image, marker);
    // Coordinators of groups are more patient than who asks here, and would keep the other answers back.
    const aio::TimerId timer = here_.call_after(kWriteMax, [ended = offsets_] {
      for (const auto& [place, done] : ended) done.set(ErrorCode::kRequestTimedOut);
    });
    co_await ReplicaWaits::wait(services_.replica_waits, here_, *image, markers_);
    const std::vector<ErrorCode> errors =
        co_await services_.replicas->write_markers(here_, std::move(markers_), kWriteMax);
    for (std::size_t i = 0; i < errors.size(); ++i) set(places_[i], errors[i]);
    for (const auto& [place, ended] : offsets_) set(place, co_await ended.wait());
    here_.cancel(timer);
    co_return std::move(response_);
  }

 private:
  struct Place {
    std::size_t marker;
    std::size_t topic;
    std::size_t partition;
  };

  void set(const Place& at, ErrorCode error) {
    response_.markers[at.marker].topics[at.topic].partitions[at.partition].error_code = kafka::to_wire(error);
  }

  void add(const metadata::MetadataImage& image, const Marker& marker) {
    const auto [at, is_new] = results_.try_emplace(marker.producer_id, response_.markers.size());
    if (is_new) response_.markers.emplace_back().producer_id = marker.producer_id;
    auto& answered = response_.markers[at->second];
    for (const auto& topic : marker.topics) {
      auto& answered_topic = answered.topics.emplace_back();
      answered_topic.name = topic.name;
      const auto known = image.topic(topic.name);
      for (const std::int32_t index : topic.partition_indexes) {
        const Place place{at->second, answered.topics.size() - 1, answered_topic.partitions.size()};
        answered_topic.partitions.push_back({.partition_index = index, .error_code = 0});
        add(known.get(), marker, index, place);
      }
    }
  }

  void add(const metadata::Topic* topic, const Marker& marker, std::int32_t index, const Place& place) {
    const kafka::PartitionId partition(index);
    if (topic == nullptr || topic->partition(partition) == nullptr)
      return set(place, ErrorCode::kUnknownTopicOrPartition);
    // An administrator's mistake, which the log would keep.
    if (marker.producer_id < 0) return set(place, ErrorCode::kInvalidProducerIdMapping);
    const coordinator::EndMarker end{.producer_id = kafka::ProducerId(marker.producer_id),
                                     .producer_epoch = kafka::ProducerEpoch(marker.producer_epoch),
                                     .coordinator_epoch = marker.coordinator_epoch,
                                     .is_commit = marker.transaction_result,
                                     .transaction_version = marker.transaction_version,
                                     .commit_time_ms = marker.commit_time_ms};
    if (topic->name == coordinator::kOffsetsTopic) {
      const aio::Completion<ErrorCode> done;
      aio::start_detached(end_offsets(services_, here_, partition, end, done));
      offsets_.emplace_back(place, done);
      return;
    }
    markers_.push_back({.key = {topic->id, partition},
                        .producer_id = end.producer_id,
                        .producer_epoch = end.producer_epoch,
                        .coordinator_epoch = end.coordinator_epoch,
                        .is_commit = end.is_commit,
                        .transaction_version = end.transaction_version,
                        .commit_time_ms = end.commit_time_ms});
    places_.push_back(place);
  }

  const Services& services_;
  aio::Reactor& here_;
  WriteTxnMarkersResponse response_;
  std::map<std::int64_t, std::size_t> results_;  // Where each producer's is.
  std::vector<replication::TransactionMarker> markers_;
  std::vector<Place> places_;  // One for each marker.
  std::vector<std::pair<Place, aio::Completion<ErrorCode>>> offsets_;
};

}  // namespace

aio::Task<WriteTxnMarkersResponse> write_markers(const Services& services, aio::Reactor& here,
                                                 WriteTxnMarkersRequest request) {
  Writing writing(services, here);
  co_return co_await writing.run(request);
}

}  // namespace penstock::handlers
