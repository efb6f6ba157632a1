// The values that share partitions, their manager and the handlers exchange.
//
// Threads: values.
// Source: KIP-932 (share groups), KIP-1191 (dead-letter queues), KIP-1206 (acquire modes), KIP-1222
// (renewal).
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "base/clock.h"
#include "kafka/error_codes.h"

namespace penstock::share {

// The numbers are those of the stored records.
enum class RecordState : std::int8_t {
  kAvailable = 0,
  kAcquired = 1,
  kAcknowledged = 2,
  kArchiving = 3,  // The record waits to be written to the dead-letter queue.
  kArchived = 4,
};

// The numbers are those of the protocol.
enum class AcknowledgeType : std::int8_t { kGap = 0, kAccept = 1, kRelease = 2, kReject = 3, kRenew = 4 };
inline constexpr std::size_t kAcknowledgeTypes = 5;

// An error code with the message that the client receives.
struct Status {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  std::string message{};

  bool is_ok() const { return error == kafka::ErrorCode::kNone; }
};

// A member of a share group, in one of its share sessions. A later session has a higher number.
struct Member {
  std::string id{};
  std::uint64_t session = 0;
  friend bool operator==(const Member&, const Member&) = default;
};

// The configs of a group that its share partitions apply.
struct ShareSettings {
  enum class OffsetReset : std::uint8_t { kLatest, kEarliest, kByDuration };

  base::Duration lock_duration = base::seconds(30);
  std::int32_t delivery_count_limit = 5;
  std::int32_t record_locks_max = 2000;
  bool is_renew_enabled = true;
  bool is_read_committed = false;
  bool has_dead_letter_queue = false;
  base::Duration backoff{};  // Zero turns the redelivery backoff off.
  base::Duration backoff_max{};
  OffsetReset offset_reset = OffsetReset::kLatest;
  std::int64_t offset_reset_duration_ms = 0;
};

struct AcknowledgementBatch {
  std::int64_t first_offset = 0;
  std::int64_t last_offset = 0;
  std::vector<std::int8_t> types{};  // There is one type for all offsets, or one for each.
};

// Consecutive offsets with the same delivery count.
struct AcquiredRange {
  std::int64_t first_offset = 0;
  std::int64_t last_offset = 0;
  std::int16_t delivery_count = 0;
  friend bool operator==(const AcquiredRange&, const AcquiredRange&) = default;
};

// Consecutive offsets that belong in the dead-letter queue for the same reason.
struct DeadLetterRange {
  std::int64_t first_offset = 0;
  std::int64_t last_offset = 0;
  std::int16_t delivery_count = 0;
  bool is_rejected = false;  // Otherwise the records reached the delivery count limit.
  friend bool operator==(const DeadLetterRange&, const DeadLetterRange&) = default;
};

struct StateBatch {
  std::int64_t first_offset = 0;
  std::int64_t last_offset = 0;
  RecordState state = RecordState::kAvailable;
  std::int16_t delivery_count = 0;
  friend bool operator==(const StateBatch&, const StateBatch&) = default;
};

// The state that the share coordinator has stored, or a change to it.
struct StoredState {
  std::int64_t start_offset = -1;  // It is -1 until the group has a position in the partition.
  std::vector<StateBatch> batches{};
  std::int32_t delivery_complete_count = 0;
  friend bool operator==(const StoredState&, const StoredState&) = default;
};

// A record batch of the log.
struct LogBatch {
  std::int64_t first_offset = 0;
  std::int64_t last_offset = 0;
  bool is_deliverable = true;  // Control batches, empty batches and aborted batches are not.
  std::size_t position = 0;    // This is where the batch begins in the bytes that were read.
  std::size_t size_bytes = 0;
};

// How much a ShareFetch request wants to acquire.
struct AcquireLimits {
  std::int64_t records_max = 0;
  std::int64_t batch_size = 0;
  bool is_record_limit = false;  // Otherwise records_max is rounded up to the end of a record batch.
  bool may_isolate = true;       // Records near their delivery limit need a response of their own.
};

}  // namespace penstock::share
