// The requests with which tiered storage creates, reads and writes __remote_log_metadata. Each function makes
// one attempt. Requests for partitions that this broker leads also go through its listener, as in Kafka.
//
// Threads: The reactor of the links.
// ERRORS:  kUnavailable (with the name of the Kafka error), and those of the links.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "base/aio/task.h"
#include "base/error.h"
#include "broker/metadata/controller_api.h"
#include "broker/metadata/image.h"
#include "broker/remote/manager/config.h"
#include "kafka/messages/fetch_request.h"
#include "kafka/messages/fetch_response.h"
#include "kafka/messages/list_offsets_request.h"
#include "kafka/messages/list_offsets_response.h"
#include "kafka/messages/produce_request.h"
#include "kafka/messages/produce_response.h"

namespace penstock::remote {

// Fetches wait at the leader, so they must not share a connection with the other two.
struct MetadataLinks {
  template <typename Request>
  using Call = std::function<aio::Task<base::Result<typename Request::Response>>(kafka::NodeId, Request)>;
  Call<kafka::FetchRequest> fetch;
  Call<kafka::ProduceRequest> produce;
  Call<kafka::ListOffsetsRequest> list_offsets;
};

class MetadataClient {
 public:
  MetadataClient(aio::Reactor& reactor, metadata::ControllerApi& controller, MetadataLinks links)
      : reactor_(reactor), controller_(controller), links_(std::move(links)) {}

  using Topic = std::shared_ptr<const metadata::Topic>;

  // It also succeeds if the topic exists. `config` outlives the call.
  aio::Task<base::Result<>> create_topic(const TieredStorageConfig& config);
  // Returns the offset behind the record, once all in-sync replicas have it.
  aio::Task<base::Result<kafka::Offset>> append(Topic topic, std::int32_t index, base::Bytes value);
  // `timestamp` is one of the special timestamps of ListOffsets.
  aio::Task<base::Result<kafka::Offset>> list_offset(Topic topic, std::int32_t index, std::int64_t timestamp);
  // Fetches from the given offset of each partition.
  aio::Task<base::Result<kafka::FetchResponse>> fetch(Topic topic, kafka::NodeId leader,
                                                      std::map<std::int32_t, kafka::Offset> offsets,
                                                      bool may_wait);

 private:
  aio::Reactor& reactor_;
  metadata::ControllerApi& controller_;
  const MetadataLinks links_;
  std::size_t fetches_ = 0;
};

// Returns kNoNode if the partition has no leader.
kafka::NodeId leader_of(const metadata::Topic& topic, std::int32_t index);

// Fails unless `error_code` is zero.
base::Result<> check_kafka_error(std::int16_t error_code);

}  // namespace penstock::remote
