#include "cli/records/fetch_resumer.h"

namespace penstock::cli {

KafkaMessage FetchResumer::poll(rd_kafka_t* consumer, int timeout_ms) {
  KafkaMessage message(rd_kafka_consumer_poll(consumer, records_ > 0 ? 0 : timeout_ms));
  if (!message && records_ > 0) {
    resume(consumer);
    message.reset(rd_kafka_consumer_poll(consumer, timeout_ms));
  }
  if (!message || message->err != RD_KAFKA_RESP_ERR_NO_ERROR) return message;
  ++records_;
  bytes_ += message->len;
  if (const std::int32_t broker = rd_kafka_message_broker_id(message.get());
      !partitions_by_broker_.contains(broker))
    partitions_by_broker_[broker] = {rd_kafka_topic_name(message->rkt), message->partition};
  return message;
}

void FetchResumer::resume(rd_kafka_t* consumer) {
  // These are the defaults of queued.min.messages and queued.max.messages.kbytes.
  constexpr std::size_t kFullQueueRecords = 100'000;
  constexpr std::size_t kFullQueueBytes = std::size_t{65'536} * 1000;
  // The request has its effect when it is queued, so neither its response nor its failure matters.
  constexpr int kTimeoutMs = 10;
  for (const auto& [broker, where] : partitions_by_broker_) {
    if (records_ < kFullQueueRecords && bytes_ < kFullQueueBytes) break;
    std::int64_t start = 0;
    std::int64_t end = 0;
    rd_kafka_query_watermark_offsets(consumer, where.topic.c_str(), where.partition, &start, &end,
                                     kTimeoutMs);
  }
  *this = {};
}

}  // namespace penstock::cli
