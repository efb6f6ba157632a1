// The internal topics: their names, and what they are made with. The one place that knows.
//
// Source: Kafka's Topic, GroupCoordinatorConfig, TransactionLogConfig and AutoTopicCreationManager.
// Threads: the config is loaded once, then read by any; the rest are pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/config.h"

namespace penstock::coordinator {

inline constexpr std::string_view kOffsetsTopic = "__consumer_offsets";
inline constexpr std::string_view kTransactionsTopic = "__transaction_state";
inline constexpr std::string_view kShareTopic = "__share_group_state";

// Those that brokers make when they are asked for a coordinator.
constexpr bool is_coordinated_topic(std::string_view name) {
  return name == kOffsetsTopic || name == kTransactionsTopic;
}
// Whether clients see it as internal, and may not write to it.
constexpr bool is_internal_topic(std::string_view name) {
  return name == kOffsetsTopic || name == kTransactionsTopic || name == kShareTopic;
}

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
};

// What a topic is made with.
struct InternalTopic {
  std::int32_t partitions = 1;
  std::int16_t replicas = 1;  // Fewer when there are fewer brokers.
  std::vector<std::pair<std::string, std::string>> configs;
};
// nullopt when it is none of kCoordinatedTopics.
std::optional<InternalTopic> find_internal_topic(const InternalTopicsConfig& config, std::string_view name);

}  // namespace penstock::coordinator
