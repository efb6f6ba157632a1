// Makes librdkafka fetch again as soon as its full queue has been consumed.
//
// librdkafka 2.0 stops fetching while its queue is full, and each broker's thread checks that again only once
// a second, or when it has another request. So when the queue runs empty after many records, this sends one
// ListOffsets request to each broker that they came from.
//
// Bounds:  it keeps one partition for each broker.
// Threads: the consumer's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>

#include "cli/client/rdkafka_handle.h"
#include "kafka/groups/topic_partition.h"

namespace penstock::cli {

class FetchResumer {
 public:
  // As rd_kafka_consumer_poll().
  KafkaMessage poll(rd_kafka_t* consumer, int timeout_ms);

 private:
  void resume(rd_kafka_t* consumer);

  // These describe the records since the queue was last empty.
  std::map<std::int32_t, view::TopicPartition> partitions_by_broker_;
  std::size_t records_ = 0;
  std::size_t bytes_ = 0;
};

}  // namespace penstock::cli
