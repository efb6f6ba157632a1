// The values that partitions, their owner and the handlers exchange.
//
// Threads: values.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/uuid.h"
#include "broker/storage/log_types.h"
#include "broker/storage/log_view.h"
#include "kafka/error_codes.h"
#include "kafka/ids.h"
#include "kafka/record_validation.h"
#include "kafka/records_ref.h"

namespace penstock::replication {

// A partition of a topic's incarnation: a topic made again under its old name has another id.
struct PartitionKey {
  base::Uuid topic_id;
  kafka::PartitionId partition;
  friend auto operator<=>(const PartitionKey&, const PartitionKey&) = default;
};

// Stays the same between runs: which reactor owns a partition is computed from it.
constexpr std::uint64_t stable_hash(const PartitionKey& key) {
  std::uint64_t hash =
      key.topic_id.most_significant ^ (key.topic_id.least_significant * 0x9e3779b97f4a7c15ULL);
  hash ^= hash >> 32;
  return hash + static_cast<std::uint64_t>(key.partition.value());  // Neighbours go to different reactors.
}

// What the metadata image says of a replica on this broker.
struct LocalReplica {
  PartitionKey key;
  std::string topic;
  base::Uuid directory_id;
  std::vector<kafka::NodeId> replicas;
  std::vector<kafka::NodeId> isr;
  kafka::NodeId leader = kafka::kNoNode;
  kafka::LeaderEpoch leader_epoch = kafka::kNoLeaderEpoch;
  kafka::PartitionEpoch partition_epoch{-1};
  bool is_leader_recovering = false;  // The leader was elected although it may lack committed records.
  // The controller does not count on this replica's records: it is neither in the ISR nor an eligible leader.
  bool is_dispensable = false;
};

// Why a broker would refuse a producer's records for a topic. A follower sends the number in its fetches.
enum class DiskShortage : std::int8_t {
  kNone = 0,
  kDiskFull = 1,      // The disk has no space for other topics either.
  kTopicFilling = 2,  // The topic's own growth is the reason, and other topics have space.
};

// What a follower's fetch from `offset` says of it.
struct FollowerFetch {
  kafka::NodeId node = kafka::kNoNode;  // None: a consumer fetches.
  kafka::BrokerEpoch epoch = kafka::kNoBrokerEpoch;
  kafka::Offset offset{0};
  kafka::Offset log_start_offset = kafka::kNoOffset;
  DiskShortage disk_shortage = DiskShortage::kNone;
};

struct IsrMember {
  kafka::NodeId id;
  kafka::BrokerEpoch epoch = kafka::kNoBrokerEpoch;
  friend bool operator==(const IsrMember&, const IsrMember&) = default;
};

// What a leader asks the controller for. The two epochs tell it from any other proposal of the partition.
struct IsrProposal {
  PartitionKey key;
  std::string name;  // "orders-3"
  kafka::LeaderEpoch leader_epoch = kafka::kNoLeaderEpoch;
  kafka::PartitionEpoch partition_epoch{-1};
  std::vector<IsrMember> isr;
};

struct IsrAnswer {
  // Which proposal is answered.
  kafka::LeaderEpoch proposed_in = kafka::kNoLeaderEpoch;
  kafka::PartitionEpoch proposed_on{-1};
  kafka::ErrorCode error{};
  // Without an error, what the controller has now.
  kafka::LeaderEpoch leader_epoch = kafka::kNoLeaderEpoch;
  kafka::PartitionEpoch partition_epoch{-1};
  std::vector<kafka::NodeId> isr;
};

// From where on a follower lacks records.
struct FollowerPosition {
  kafka::LeaderEpoch leader_epoch = kafka::kNoLeaderEpoch;
  kafka::Offset fetch_offset{0};
  kafka::LeaderEpoch last_epoch = kafka::kNoLeaderEpoch;  // Of the last record that it has.
  kafka::Offset log_start_offset{0};
};

// What a leader answered to a follower's fetch from its position.
struct LeaderData {
  base::ByteSpan records;
  kafka::Offset high_watermark = kafka::kNoOffset;
  kafka::Offset log_start_offset = kafka::kNoOffset;
};

enum class Role : std::uint8_t { kOffline, kFollower, kLeader };

struct AppendRequest {
  // One batch; patched in place (offset, leader epoch, with LogAppendTime also timestamps).
  std::span<std::uint8_t> records;
  std::int16_t acks = -1;
  std::int16_t produce_version = INT16_MAX;
  // A client's batches are validated, a coordinator's are our own.
  storage::AppendOrigin origin = storage::AppendOrigin::kClient;
  // With a value, records that take long to check, or unpack to more, are left alone:
  // AppendOutcome::takes_long.
  std::optional<std::size_t> quick_bytes_max;
  // Of a transactional batch: that of a client is refused without it.
  std::optional<storage::TransactionAppend> transaction{};
  // If this is set, the records come from that job and keep their offsets. See restored_append.h.
  std::string_view owner{};
  // If this is false, an unknown producer must start at sequence 0. See first_batches.h.
  bool may_be_first = true;
};

// Ends a producer's transaction in one partition.
struct TransactionMarker {
  PartitionKey key;
  kafka::ProducerId producer_id;
  kafka::ProducerEpoch producer_epoch;
  std::int32_t coordinator_epoch = -1;
  bool is_commit = false;
  std::int16_t transaction_version = 0;
  // If this is set, it becomes the timestamp, so that all markers of a commit have the same one.
  std::int64_t commit_time_ms = -1;
};

struct AppendOutcome {
  kafka::ErrorCode error{};
  kafka::Offset base_offset = kafka::kNoOffset;
  kafka::Offset end_offset = kafka::kNoOffset;  // Replicated once the high watermark is here.
  std::int64_t log_append_time_ms = kafka::kNoTimestamp;
  kafka::Offset log_start_offset = kafka::kNoOffset;
  std::vector<kafka::RecordError> record_errors;
  std::string message;
  // This is the leader epoch of the records if a retry would duplicate them, because they have no sequence.
  kafka::LeaderEpoch record_epoch = kafka::kNoLeaderEpoch;
  bool is_marked = false;  // The partition takes writes with acks=1 or acks=0. See MarkedPartitions.
  bool is_acks_one_replicated = false;  // It has acks=1, and a follower could replace its leader.
  std::size_t unpacked_bytes = 0;
  bool takes_long = false;  // Nothing was appended: check beside the reactor, then append_checked().

  bool is_ok() const { return error == kafka::ErrorCode::kNone && !takes_long; }
};

struct DeleteOutcome {
  kafka::ErrorCode error{};  // It can be OFFSET_OUT_OF_RANGE or POLICY_VIOLATION.
  kafka::Offset low_watermark = kafka::kNoOffset;
};

enum class Isolation : std::int8_t { kReadUncommitted = 0, kReadCommitted = 1, kLogEnd = 2 };

struct ReadRequest {
  kafka::Offset offset;
  std::int32_t bytes_max = 0;
  // The first batch is returned whole even when it is larger than bytes_max.
  bool is_one_batch_guaranteed = false;
  Isolation isolation = Isolation::kReadUncommitted;
  kafka::LeaderEpoch current_leader_epoch = kafka::kNoLeaderEpoch;
  kafka::LeaderEpoch last_fetched_epoch = kafka::kNoLeaderEpoch;
  bool is_memory_required = false;  // Bytes, never a range of a file.
  bool is_follower_enough = false;  // KIP-392: a replica that only follows may answer too.
  bool skips_tail_cache = false;    // See storage::ReadRequest.
  std::int64_t bytes_min = 0;       // See storage::ReadRequest.
};

// Of a log at one moment. What was read beside the reactor counts while it is the same.
struct LogStamp {
  kafka::LeaderEpoch leader_epoch = kafka::kNoLeaderEpoch;
  std::uint64_t generation = 0;  // storage::Log::generation()
  friend bool operator==(const LogStamp&, const LogStamp&) = default;
};

// A read of what is not in memory.
struct ColdRead {
  storage::LogView view;  // Until run(), which lets go of it.
  storage::ReadRequest request;
  LogStamp stamp;
  std::optional<base::Result<storage::ReadResult>> result;

  // On the blocking pool. Returns how many bytes there are.
  std::int64_t run(std::int64_t bytes_max);
};

// A read of offsets that are only in remote storage. It holds no file, so it may wait for as long as the
// object store takes.
struct RemoteRead {
  storage::ReadRequest request;
  LogStamp stamp;
};

struct ReadOutcome {
  kafka::ErrorCode error{};
  kafka::Offset high_watermark = kafka::kNoOffset;
  kafka::Offset last_stable_offset = kafka::kNoOffset;
  kafka::Offset log_start_offset = kafka::kNoOffset;
  kafka::NodeId preferred_reader = kafka::kNoNode;   // KIP-392: another replica is nearer.
  std::optional<storage::EpochEndOffset> diverging;  // KIP-320: the reader must truncate.
  std::vector<storage::AbortedTransaction> aborted;  // With kReadCommitted.
  kafka::RecordsRef records;
  bool is_partial =
      false;  // More records were readable, but the read stopped at its limit or at a segment's end.
  bool is_in_older_segment = false;  // It is partial, and its segment does not grow any more.
  // Set when the records are not in memory: run it, then Partition::finish_read().
  std::unique_ptr<ColdRead> cold;
  // Set when the records are not on this disk: read them, then call Partition::finish_remote_read().
  std::unique_ptr<RemoteRead> remote;

  bool is_ok() const { return error == kafka::ErrorCode::kNone; }
};

struct OffsetAnswer {
  kafka::ErrorCode error{};
  std::int64_t timestamp = kafka::kNoTimestamp;
  kafka::Offset offset = kafka::kNoOffset;
  kafka::LeaderEpoch leader_epoch = kafka::kNoLeaderEpoch;
};

// The special timestamps of ListOffsets.
inline constexpr std::int64_t kLatestTimestamp = -1;
inline constexpr std::int64_t kEarliestTimestamp = -2;
inline constexpr std::int64_t kMaxTimestamp = -3;
inline constexpr std::int64_t kEarliestLocalTimestamp = -4;
inline constexpr std::int64_t kLatestTieredTimestamp = -5;
inline constexpr std::int64_t kEarliestPendingUploadTimestamp = -6;
// Kafka does not have this one. It returns an offset from which on compaction has provably removed nothing.
// A leader without this query takes it for a time. For an unknown negative value, Kafka 3.7 and 3.8 would
// return their first record.
inline constexpr std::int64_t kUncompactedTimestamp = 0x7fff'ffff'7065'6e73;

// Returns the offset of a ListOffsets response, or -1 if the leader took kUncompactedTimestamp for a time and
// found a record, such as one with the largest timestamp.
constexpr std::int64_t listed_offset(std::int64_t requested, std::int64_t timestamp, std::int64_t offset) {
  return requested == kUncompactedTimestamp && timestamp != kafka::kNoTimestamp ? -1 : offset;
}

}  // namespace penstock::replication

template <>
struct std::hash<penstock::replication::PartitionKey> {
  std::size_t operator()(const penstock::replication::PartitionKey& key) const noexcept {
    return penstock::replication::stable_hash(key) * 0x9e3779b97f4a7c15ULL;
  }
};
