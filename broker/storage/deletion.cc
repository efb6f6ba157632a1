#include "broker/storage/deletion.h"

#include <array>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "base/metrics.h"
#include "broker/storage/logger.h"

namespace penstock::storage {

namespace {

// The order is that of DeletionReason.
constexpr std::array<std::string_view, 13> kReasonNames = {
    "retention_time",  "retention_size", "delete_records", "leader_log_start", "snapshot",
    "compaction",      "repair",         "divergence",     "recovery",         "replica_removed",
    "local_retention", "not_stored",     "expired_tail"};
static_assert(kReasonNames.size() == std::to_underlying(DeletionReason::kExpiredTail) + 1U);

std::string_view reason_name(std::size_t reason) { return kReasonNames.at(reason); }

base::CounterArray deletions_admitted("penstock_log_deletions_total",
                                      "Deletions of records from a partition log, by reason.", "reason",
                                      reason_name);
base::CounterArray deletions_refused(
    "penstock_log_deletions_refused_total",
    "Deletions of records that a safety check blocked because their stated reason did not apply.", "reason",
    reason_name);

bool does_reason_hold(const Deletion& deletion, const DeletionFacts& facts) {
  const LogConfig* config = facts.config;
  const DeletionKind kind = deletion.kind;
  const bool has_retention = kind == DeletionKind::kHead && config != nullptr && config->is_deleted;
  switch (deletion.reason) {
    case DeletionReason::kRetentionTime:
      return has_retention && config->retention_ms >= 0;
    case DeletionReason::kRetentionSize:
      return has_retention && config->retention_bytes >= 0;
    case DeletionReason::kDeleteRecords:
      return kind == DeletionKind::kHead && !facts.is_quorum_log;
    case DeletionReason::kLeaderLogStart:
      return (kind == DeletionKind::kHead || kind == DeletionKind::kAll) && !facts.is_quorum_log;
    case DeletionReason::kSnapshot:
      return (kind == DeletionKind::kHead || kind == DeletionKind::kAll) && facts.is_quorum_log;
    case DeletionReason::kCompaction:
      return kind == DeletionKind::kRewrite && config != nullptr && config->is_compacted;
    case DeletionReason::kRepair:
      return kind == DeletionKind::kRewrite || kind == DeletionKind::kAll;
    case DeletionReason::kDivergence:
    case DeletionReason::kRecovery:
      return kind == DeletionKind::kTail || kind == DeletionKind::kAll;
    case DeletionReason::kReplicaRemoved:
      return kind == DeletionKind::kAll;
    case DeletionReason::kLocalRetention:
    case DeletionReason::kNotStored:
      return kind == DeletionKind::kHead && config != nullptr && config->is_tiered;
    case DeletionReason::kExpiredTail:
      return kind == DeletionKind::kTail && deletion.from >= facts.high_watermark && config != nullptr &&
             config->is_deleted && config->retention_ms >= 0;
  }
  return false;
}

base::Result<> verify_deletion(const Deletion& deletion, const DeletionFacts& facts) {
  if (!does_reason_hold(deletion, facts))
    return base::fail(base::Errc::kConflict, "the reason does not apply to this log or its current config");
  const bool is_compaction = deletion.reason == DeletionReason::kCompaction;
  if ((deletion.kind == DeletionKind::kHead || is_compaction) && deletion.to > facts.high_watermark) {
    return base::fail(base::Errc::kOutOfRange,
                      fmt::format("the range ends above the high watermark {}", facts.high_watermark));
  }
  // Compaction would erase the evidence of the loss, and drop tombstones of records that it has not seen.
  if (is_compaction && facts.needs_repair)
    return base::fail(base::Errc::kCorrupt, "a segment of the log must be repaired first");
  return {};
}

}  // namespace

base::Result<> admit_deletion(const Deletion& deletion, const DeletionFacts& facts) {
  const std::size_t reason = std::to_underlying(deletion.reason);
  const std::string what = fmt::format("offsets [{}, {}) of {}, reason {}", deletion.from,
                                       deletion.to < kafka::Offset{0} ? "end" : fmt::to_string(deletion.to),
                                       deletion.directory, reason_name(reason));
  if (const auto verified = verify_deletion(deletion, facts); !verified) {
    deletions_refused.add(reason);
    return base::fail(verified.error().context("Refused to delete " + what));
  }
  deletions_admitted.add(reason);
  // The log's name comes first, because lines that begin alike are rate limited together.
  logger.info("Log {}: {} {}", deletion.directory.substr(deletion.directory.rfind('/') + 1),
              deletion.kind == DeletionKind::kRewrite ? "Rewriting" : "Deleting", what);
  return {};
}

}  // namespace penstock::storage
