// The gate that every removal of records passes. The caller states its reason. The gate checks that this
// reason permits this kind of removal under the log's current config and state, and then logs and counts it.
//
// Threads: Any.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/error.h"
#include "broker/storage/log_config.h"
#include "kafka/ids.h"

namespace penstock::storage {

enum class DeletionReason : std::uint8_t {
  kRetentionTime,
  kRetentionSize,
  // A client sent DeleteRecords.
  kDeleteRecords,
  // The leader no longer has the records.
  kLeaderLogStart,
  // A snapshot of the metadata covers the records.
  kSnapshot,
  kCompaction,
  // The records are replaced with those of another replica.
  kRepair,
  // The leader has other records at these offsets, or none.
  kDivergence,
  // The records lie behind a torn or corrupt batch that was found at the start.
  kRecovery,
  // The metadata log says that the topic was deleted or that the replica was reassigned.
  kReplicaRemoved,
  // The records stay in remote storage, and only their local copy is deleted.
  kLocalRetention,
  // The first offsets of a tiered log are neither on the disk nor in remote storage.
  kNotStored,
  // A follower with a full disk drops expired records above its high watermark, and fetches them again.
  kExpiredTail,
};

enum class DeletionKind : std::uint8_t {
  // The log start offset or the local log start offset is raised.
  kHead,
  // The log is truncated.
  kTail,
  // Sealed segments are replaced.
  kRewrite,
  // The whole log is dropped or replaced.
  kAll,
};

struct Deletion {
  DeletionReason reason{};
  DeletionKind kind{};
  std::string_view directory;
  kafka::Offset from{0};
  // The offset behind the last removed record, or -1 if it is not known.
  kafka::Offset to{-1};
};

// What is known of the log. The defaults permit nothing that depends on them.
struct DeletionFacts {
  const LogConfig* config = nullptr;
  kafka::Offset high_watermark{-1};
  bool is_quorum_log = false;
  bool needs_repair = false;
};

// The records may be removed only if this succeeds.
// ERRORS: kConflict (the reason does not hold), kOutOfRange (the records are not committed), kCorrupt (the
// log must be repaired first).
base::Result<> admit_deletion(const Deletion& deletion, const DeletionFacts& facts = {});

}  // namespace penstock::storage
