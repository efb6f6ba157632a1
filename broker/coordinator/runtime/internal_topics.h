// The internal topics: their names, and what they are made with. The one place that knows.
//
// Source: Kafka's Topic, GroupCoordinatorConfig, TransactionLogConfig and AutoTopicCreationManager.
// Threads: the config is loaded once, then read by any; the rest are pure functions.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/config.h"
#include "kafka/system_topics.h"

namespace penstock::coordinator {

using kafka::kOffsetsTopic;
using kafka::kRemoteMetadataTopic;
using kafka::kShareTopic;
using kafka::kTransactionsTopic;

struct InternalTopicsConfig final : base::ConfigSection {
  base::Key<std::int32_t> offsets_partitions{
      this,
      "offsets.topic.num.partitions",
      50,
      {.min = 1},
      base::Update::kReadOnly,
      "The number of partitions of __consumer_offsets. Do not change it after the first start."};
  base::Key<std::int16_t> offsets_replicas{this,
                                           "offsets.topic.replication.factor",
                                           3,
                                           {.min = 1},
                                           base::Update::kReadOnly,
                                           "The replication factor of __consumer_offsets. The topic has "
                                           "fewer replicas while there are fewer brokers."};
  base::Key<std::int32_t> offsets_segment_bytes{
      this,       "offsets.topic.segment.bytes", 104'857'600,
      {.min = 1}, base::Update::kReadOnly,       "The segment size of __consumer_offsets."};
  base::Key<std::int32_t> transactions_partitions{
      this,
      "transaction.state.log.num.partitions",
      50,
      {.min = 1},
      base::Update::kReadOnly,
      "The number of partitions of __transaction_state. Do not change it after the first start."};
  base::Key<std::int16_t> transactions_replicas{this,
                                                "transaction.state.log.replication.factor",
                                                3,
                                                {.min = 1},
                                                base::Update::kReadOnly,
                                                "The replication factor of __transaction_state. The topic "
                                                "has fewer replicas while there are fewer brokers."};
  base::Key<std::int32_t> transactions_segment_bytes{this,
                                                     "transaction.state.log.segment.bytes",
                                                     104'857'600,
                                                     {.min = 1},
                                                     base::Update::kReadOnly,
                                                     "The segment size of __transaction_state."};
  base::Key<std::int32_t> transactions_min_isr{
      this,
      "transaction.state.log.min.isr",
      2,
      {.min = 1},
      base::Update::kReadOnly,
      "The min.insync.replicas of __transaction_state, capped at its number of replicas."};
  base::Key<std::int32_t> share_partitions{
      this,
      "share.coordinator.state.topic.num.partitions",
      50,
      {.min = 1},
      base::Update::kReadOnly,
      "The number of partitions of __share_group_state. Do not change it after the first start."};
  base::Key<std::int16_t> share_replicas{this,
                                         "share.coordinator.state.topic.replication.factor",
                                         3,
                                         {.min = 1},
                                         base::Update::kReadOnly,
                                         "The replication factor of __share_group_state. The topic has fewer "
                                         "replicas while there are fewer brokers."};
  base::Key<std::int32_t> share_segment_bytes{this,
                                              "share.coordinator.state.topic.segment.bytes",
                                              104'857'600,
                                              {.min = 1},
                                              base::Update::kReadOnly,
                                              "The segment size of __share_group_state."};
  base::Key<std::int16_t> share_min_isr{
      this,
      "share.coordinator.state.topic.min.isr",
      2,
      {.min = 1},
      base::Update::kReadOnly,
      "The min.insync.replicas of __share_group_state, capped at its number of replicas."};
};

// What a topic is made with.
struct InternalTopic {
  std::int32_t partitions = 1;
  std::int16_t replicas = 1;  // Fewer when there are fewer brokers.
  std::vector<std::pair<std::string, std::string>> configs;
};
InternalTopic offsets_topic_layout(const InternalTopicsConfig& config);
InternalTopic transactions_topic_layout(const InternalTopicsConfig& config);
InternalTopic share_topic_layout(const InternalTopicsConfig& config);

struct InternalTopicKind {
  std::string_view name;
  InternalTopic (*layout)(const InternalTopicsConfig& config);
};
// Brokers create each of these topics when its coordinator is first needed.
inline constexpr std::array<InternalTopicKind, 3> kInternalTopics = {{
    {kOffsetsTopic, offsets_topic_layout},
    {kTransactionsTopic, transactions_topic_layout},
    {kShareTopic, share_topic_layout},
}};

// Clients see such a topic as internal, and may not write to it.
inline bool is_internal_topic(std::string_view name) {
  return std::ranges::find(kInternalTopics, name, &InternalTopicKind::name) != kInternalTopics.end();
}
// Returns nullopt if the topic is not in kInternalTopics.
std::optional<InternalTopic> find_internal_topic(const InternalTopicsConfig& config, std::string_view name);

}  // namespace penstock::coordinator
