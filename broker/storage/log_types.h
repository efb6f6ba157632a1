// What a Log takes and returns.
//
// Threads: values.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/disk.h"
#include "base/error.h"
#include "kafka/error_codes.h"
#include "kafka/ids.h"
#include "kafka/records_ref.h"

namespace penstock::storage {

using kafka::LeaderEpoch;
using kafka::Offset;

// An offset and where its batch lies: the file of `segment_base`, byte `position`.
struct LogOffsetMetadata {
  Offset offset{0};
  Offset segment_base{-1};
  std::int64_t position = -1;
};

// Who appends as leader. Only a client's batches are held to the sequence and epoch rules.
enum class AppendOrigin { kClient, kCoordinator, kRaftLeader };

// What the leader knows of the transaction that a batch is part of, or ends.
struct TransactionAppend {
  // Of the protocol (KIP-890). In version 2 each transaction has an epoch of its own: it begins at sequence
  // 0, and its marker has a newer one.
  std::int16_t version = 0;
  // Of a batch that begins one here: what Log::begin_verification() gave before the coordinator was asked.
  std::uint64_t guard = 0;
  bool is_guard_required = false;
};

struct LeaderAppend {
  LeaderEpoch epoch{0};
  std::int64_t now_ms = 0;
  AppendOrigin origin = AppendOrigin::kClient;
  TransactionAppend transaction{};
  // If this is false, an unknown producer that does not start at sequence 0 gets UNKNOWN_PRODUCER_ID.
  bool may_be_first = true;
};

struct AppendInfo {
  // Not kNone: the batches were refused, nothing was appended and the log is as before.
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  std::string message;

  Offset base_offset{-1};
  Offset last_offset{-1};
  Offset log_start_offset{0};
  // Of the batches when they have LogAppendTime, else -1.
  std::int64_t log_append_time_ms = kafka::kNoTimestamp;
  // The same batch was appended before: offsets and time are those of that append.
  bool is_duplicate = false;
  bool has_rolled = false;
  std::int64_t bytes = 0;
};

// One piece of disk work that may stall. Self-contained: it holds what it needs, so it runs on any thread,
// also after the log is gone; what it would write then is left unwritten. Jobs of one log may run at the same
// time and in any order. A job that has failed with kNoSpace may be run again.
struct BackgroundJob {
  std::string what;  // "failed to write back orders-3"
  std::move_only_function<base::Result<>()> run;
  std::int64_t delay_ms = 0;       // After it was taken; a restart does it as well.
  bool may_block_appends = false;  // The file system locks the active segment while it allocates blocks.
};

struct ReadRequest {
  Offset from{0};
  std::int64_t bytes_max = 1 << 20;
  // Nothing at or past this offset is returned: high watermark, last stable offset, or log end.
  Offset end{INT64_MAX};
  // The first batch is returned whole even when it exceeds bytes_max.
  bool is_one_batch_required = true;
  // Whole batches in memory (never a file range, never half a batch at the end).
  bool is_memory_required = false;
  // For read_committed: with the aborted transactions that overlap what is returned.
  bool is_committed = false;
  // A range of a file holds no memory while a slow client reads the response.
  bool skips_tail_cache = false;
  // The tail cache does not serve a read of which it can return fewer bytes than these, and the file more.
  std::int64_t bytes_min = 0;
};

struct AbortedTransaction {
  kafka::ProducerId producer_id{-1};
  Offset first_offset{-1};
  friend bool operator==(const AbortedTransaction&, const AbortedTransaction&) = default;
};

struct ReadResult {
  // May begin with a batch that starts below `from`, and may end in half a batch. Never crosses a segment.
  kafka::RecordsRef records;
  // Of the first batch, or of the end when there is none.
  LogOffsetMetadata start;
  // No record that is returned has this offset or a larger one. Not the least of such: the index of offsets
  // says it.
  Offset end{-1};
  std::vector<AbortedTransaction> aborted;
};

// What the log must be able to tell of a producer after a restart.
struct LastOfProducer {
  std::optional<Offset> last_data_offset;  // None: it has only ended transactions in its epoch.
  kafka::ProducerEpoch epoch = kafka::kNoProducerEpoch;
};
using LastOfProducers = std::unordered_map<kafka::ProducerId, LastOfProducer>;

// A producer as the log knows it.
struct ActiveProducer {
  kafka::ProducerId id{-1};
  kafka::ProducerEpoch epoch = kafka::kNoProducerEpoch;
  std::int32_t last_sequence = kafka::kNoSequence;
  std::int64_t last_timestamp = kafka::kNoTimestamp;
  std::int32_t coordinator_epoch = -1;
  Offset transaction_first_offset{-1};  // -1: none is open.
};

// It holds back whoever reads committed records only.
struct OpenTransaction {
  kafka::ProducerId producer_id{-1};
  kafka::ProducerEpoch producer_epoch = kafka::kNoProducerEpoch;
  Offset first_offset{-1};
  // When it came here. Of one from before a restart, what its records say.
  std::int64_t begun_ms = kafka::kNoTimestamp;
};

// Whether the coordinator of a transaction has to be asked before a batch of it is appended.
struct VerificationStart {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;  // INVALID_PRODUCER_EPOCH: there is nothing to ask.
  std::uint64_t guard = 0;                           // 0: no, it has begun here.
};

struct TimestampOffset {
  std::int64_t timestamp = kafka::kNoTimestamp;
  Offset offset{-1};
  LeaderEpoch epoch{-1};
};

struct EpochEndOffset {
  LeaderEpoch epoch{-1};
  Offset end_offset{-1};
  friend bool operator==(const EpochEndOffset&, const EpochEndOffset&) = default;
};

// What opening a log after a crash found.
struct RecoveryReport {
  bool was_clean = true;
  std::int64_t scanned_bytes = 0;
  // Where the last batch begins. No checksum covers its epoch, and no batch behind it bears that out.
  std::optional<Offset> last_batch;
  // If a gap precedes the last batch, it starts here. Only another replica can tell it from a flipped bit.
  std::optional<Offset> last_gap;
  // Set when bytes were dropped: where the first bad batch was and why.
  std::string bad_file;
  std::int64_t bad_position = -1;
  std::string reason;
  std::int64_t dropped_bytes = 0;
  // Whole, valid batches lie behind the bad one: not a torn tail but damage in the middle.
  bool is_mid_log = false;
  // A segment has lost or corrupt batches, or its transaction index cannot be rebuilt.
  bool needs_repair = false;
};

}  // namespace penstock::storage
