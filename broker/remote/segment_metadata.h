// What the topic __remote_log_metadata says about segments in remote storage.
//
// Source:  KIP-405.
// Threads: These are values.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "base/uuid.h"
#include "broker/storage/leader_epoch_cache.h"
#include "kafka/ids.h"

namespace penstock::remote {

using kafka::LeaderEpoch;
using kafka::Offset;
using EpochStart = storage::LeaderEpochCache::Entry;
using SegmentIds = std::set<base::Uuid>;

struct TopicIdPartition {
  std::string topic;
  base::Uuid topic_id;
  kafka::PartitionId partition;
  friend auto operator<=>(const TopicIdPartition&, const TopicIdPartition&) = default;
};

// The numbers are those in the records.
enum class SegmentState : std::int8_t {
  kCopyStarted = 0,
  kCopyFinished = 1,
  kDeleteStarted = 2,
  kDeleteFinished = 3,
};

// One attempt to upload a segment. Each attempt has its own id, and therefore its own object names.
struct SegmentMetadata {
  TopicIdPartition partition;
  base::Uuid id;
  Offset start{0};
  // This is the offset after the last record. Kafka's records and manifests hold one less.
  Offset end{0};
  kafka::NodeId broker = kafka::kNoNode;
  std::int64_t max_timestamp_ms = kafka::kNoTimestamp;
  std::int64_t event_timestamp_ms = 0;
  // The epochs ascend. The first one starts after `start` if the log start was inside the segment.
  std::vector<EpochStart> epochs;
  std::int32_t size_bytes = 0;
  // A Kafka storage plugin may keep its own data here. Updates must repeat it.
  std::optional<base::Bytes> custom_metadata;
  SegmentState state = SegmentState::kCopyStarted;
  // False also means unknown, because older Kafka versions do not write the field.
  bool is_transaction_index_empty = false;
  friend bool operator==(const SegmentMetadata&, const SegmentMetadata&) = default;
};

struct SegmentUpdate {
  TopicIdPartition partition;
  base::Uuid id;
  kafka::NodeId broker = kafka::kNoNode;
  std::int64_t event_timestamp_ms = 0;
  std::optional<base::Bytes> custom_metadata;
  SegmentState state = SegmentState::kCopyFinished;
  friend bool operator==(const SegmentUpdate&, const SegmentUpdate&) = default;
};

enum class PartitionDeletionState : std::int8_t { kMarked = 0, kStarted = 1, kFinished = 2 };

struct PartitionDeletion {
  TopicIdPartition partition;
  kafka::NodeId broker = kafka::kNoNode;
  std::int64_t event_timestamp_ms = 0;
  PartitionDeletionState state = PartitionDeletionState::kMarked;
  friend bool operator==(const PartitionDeletion&, const PartitionDeletion&) = default;
};

using MetadataRecord = std::variant<SegmentMetadata, SegmentUpdate, PartitionDeletion>;

// Returns the record that moves `segment` to `state`.
inline SegmentUpdate update_of(const SegmentMetadata& segment, SegmentState state, kafka::NodeId broker,
                               std::int64_t now_ms) {
  return {segment.partition, segment.id, broker, now_ms, segment.custom_metadata, state};
}

}  // namespace penstock::remote
