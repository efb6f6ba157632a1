// Reading a topic with librdkafka: as a member of a group, or all partitions (or one) without a group.
//
// Threads: one thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>

#include "base/error.h"
#include "cli/client/rdkafka_handle.h"
#include "cli/records/consume_request.h"
#include "cli/records/consumer_positions.h"
#include "cli/records/fetch_resumer.h"

namespace penstock::cli {

class TopicConsumer {
 public:
  // ERRORS: kInvalidArgument (a bad property), kUnavailable.
  static base::Result<TopicConsumer> open(const ConsumeRequest& request);
  TopicConsumer(TopicConsumer&&) = default;
  TopicConsumer& operator=(TopicConsumer&&) = delete;
  // Commits the positions and leaves the group.
  ~TopicConsumer();

  // The next record, or null when none came in time. Errors that pass by themselves are reported and waited
  // out. ERRORS: kUnavailable, kPermissionDenied, kOutOfRange, kCorrupt: what ends the consumer.
  base::Result<KafkaMessage> poll(int timeout_ms);
  // Flushes the records that poll() has returned, so that the next commit includes them.
  // ERRORS: those of ConsumeRequest::flush.
  base::Result<> checkpoint() { return positions_->checkpoint(handle_.get()); }
  // Returns the time since the last call in which poll() looked up start offsets and could not fetch.
  std::chrono::steady_clock::duration take_lookup_time() { return positions_->take_lookup_time(); }
  // No more records come of the partitions that it has now.
  void pause();

 private:
  TopicConsumer(std::unique_ptr<ConsumerPositions> positions, KafkaHandle handle,
                const ConsumeRequest& request)
      : positions_(std::move(positions)), handle_(std::move(handle)), request_(&request) {}
  base::Result<> start();
  // Without a group: takes over partitions that appeared since the last look.
  base::Result<> look_for_partitions();
  // Handles a partition that has no valid offset, when auto.offset.reset is none or by_duration.
  base::Result<> reset_offset(const rd_kafka_message_t& error);

  std::unique_ptr<ConsumerPositions> positions_;
  KafkaHandle handle_;
  const ConsumeRequest* request_;
  FetchResumer resumer_;
  std::int32_t assigned_ = 0;  // Partitions 0 to this, without a group.
  std::int64_t look_again_ms_ = 0;
};

}  // namespace penstock::cli
