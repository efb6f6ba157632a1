// What the requests of one reactor have brought and taken of each topic, since a scrape last took it away.
//
// Threads: one reactor. Source: Kafka's BrokerTopicMetrics, which counts a request once for each partition.
#pragma once

#include <cstdint>
#include <unordered_map>
#include <utility>

#include "base/uuid.h"
#include "kafka/error_codes.h"

namespace penstock::handlers {

struct TopicTraffic {
  std::int64_t bytes_in = 0;
  std::int64_t records_in = 0;
  std::int64_t produces = 0;
  std::int64_t failed_produces = 0;
  std::int64_t acks_one_produces = 0;
  std::int64_t bytes_out = 0;
  std::int64_t replication_bytes_out = 0;
  std::int64_t fetches = 0;
  std::int64_t failed_fetches = 0;

  // `records`: how many were appended. They are in the log also when the wait for the replicas has failed.
  void count_produce(kafka::ErrorCode error, std::size_t bytes, std::int64_t records) {
    ++produces;
    if (error != kafka::ErrorCode::kNone && is_failure(error)) ++failed_produces;
    if (records <= 0) return;
    bytes_in += static_cast<std::int64_t>(bytes);
    records_in += records;
  }
  void count_fetch(kafka::ErrorCode error, std::size_t bytes, bool is_of_follower) {
    ++fetches;
    if (error != kafka::ErrorCode::kNone && is_failure(error)) ++failed_fetches;
    (is_of_follower ? replication_bytes_out : bytes_out) += static_cast<std::int64_t>(bytes);
  }

  // Not what only sends a client to another leader or offset.
  static constexpr bool is_failure(kafka::ErrorCode error) {
    using enum kafka::ErrorCode;
    return error != kNotLeaderOrFollower && error != kFencedLeaderEpoch && error != kUnknownLeaderEpoch &&
           error != kOffsetOutOfRange;
  }
};

class alignas(64) TopicTally {
 public:
  // Further topics are counted together, under the id zero.
  static constexpr std::size_t kTopicsMax = 10'000;
  using Topics = std::unordered_map<base::Uuid, TopicTraffic>;

  // Not kept across a suspension.
  TopicTraffic& of(const base::Uuid& topic) {
    if (last_ == nullptr || last_id_ != topic) {
      const bool has_room = topics_.size() < kTopicsMax || topics_.contains(topic);
      last_ = &topics_[has_room ? topic : base::Uuid{}];
      last_id_ = topic;
    }
    return *last_;
  }
  Topics take() {
    last_ = nullptr;
    return std::exchange(topics_, {});
  }

 private:
  Topics topics_;
  base::Uuid last_id_{};
  TopicTraffic* last_ = nullptr;
};

}  // namespace penstock::handlers
