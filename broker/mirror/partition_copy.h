// Decides how one partition continues its copy of the source: where to fetch, what to append, and when to
// stop. The local log end is its only cursor. It never asks for a truncation.
//
// It passes an offset only if the source returns a batch that ends after it, or reports a log start after it.
// A response without records proves nothing: a slow disk, a remote read and a quota all cause one.
//
// After anything that could hide a change of the source, it fetches the last copied records again and
// compares them before it appends more.
//
// Threads: a deterministic value.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "broker/mirror/source_survey.h"
#include "broker/mirror/sync_point.h"
#include "kafka/error_codes.h"
#include "kafka/mirror/gap_check.h"
#include "kafka/mirror/record_digest.h"
#include "kafka/mirror/state.h"

namespace penstock::mirror {

// A copied transaction that has no marker yet.
struct OpenTransaction {
  std::int64_t producer_id = -1;  // This is the source's ID.
  std::int16_t producer_epoch = 0;
  std::int32_t coordinator_epoch = 0;
  std::int64_t first_offset = 0;
};

struct LocalLog {
  std::int64_t start = 0;
  std::int64_t end = 0;
  std::vector<RecordDigest> last_records{};  // These are from the last batch.
  std::vector<OpenTransaction> open{};

  // `last_batch` may be empty. ERRORS: those of digest_records().
  static base::Result<LocalLog> of(std::int64_t start, std::int64_t end, base::ByteSpan last_batch);
};

struct CopyRules {
  std::int64_t delete_retention_ms = 0;
  std::int64_t synced_ms = 0;  // This is the stored penstock.mirror.synced.ms.
  bool accepts_data_loss = false;
  // No application needs the records that the source deletes before they are copied.
  bool skips_deleted_records = false;
};

struct FetchedPartition {
  kafka::ErrorCode error{};
  std::int64_t high_watermark = -1;
  std::int64_t log_start = -1;
  base::ByteSpan records{};
  std::int64_t requested_ms = 0;
  std::int64_t received_ms = 0;
  bool has_disk_space = true;  // Without it, the copy only follows the source's log start.
  kafka::NodeId broker = kafka::kNoNode;
};

class PartitionCopy {
 public:
  enum class Need : std::uint8_t { kLocalLog, kFetch, kSourceStart, kStop };
  struct Step {
    // Each is the records of one append, in the form of replication/restored_append.h.
    std::vector<base::Bytes> appends{};
    // Delete the records below this offset once those are appended.
    std::optional<std::int64_t> log_start{};
    bool backs_off = false;
    bool is_unverified = false;        // The source no longer has the records to compare.
    std::int64_t discarded_bytes = 0;  // These are fetched again to confirm the gap before them.
    std::int64_t surveyed_bytes = 0;
  };

  Need need() const { return need_; }
  std::int64_t fetch_offset() const;
  std::int64_t local_end() const { return local_.end; }
  // Returns whether the next fetch only continues the copy, with nothing to compare or to check first.
  bool is_copying() const { return need_ == Need::kFetch && mode_ == Mode::kCopy; }
  // REQUIRES: need() is kStop.
  const Problem& stop_reason() const { return stop_reason_; }
  void set_rules(const CopyRules& rules);
  // A new copy of the same log, in the same leader epoch, may start with the survey of the one before.
  SourceSurvey& survey() { return survey_; }

  void on_local_log(LocalLog log);
  Step on_fetched(const FetchedPartition& fetched);
  // This is the source's earliest offset, read after it has rejected fetch_offset().
  Step on_source_start(std::int64_t start);
  // Call it after an error, a failed append or a new connection. It reads the local log and compares again.
  void restart();

 private:
  enum class Mode : std::uint8_t {
    kCompare,
    kProbe,  // It fetches at the local end only to learn whether the source's log reaches that far.
    kCopy,
    kCheckTransactions,  // It reads the open transactions again, to learn which the source still has.
    kSurvey,
  };

  // Returns whether copying may go on with this response.
  bool compare(const FetchedPartition& fetched, Step& step);
  void copy(const FetchedPartition& fetched, Step& step);
  void check_transactions(const FetchedPartition& fetched);
  bool prepare_skip(std::int64_t start);
  base::Bytes abort_ended(std::int64_t& offset, std::int64_t end, std::int64_t time_ms);
  base::Bytes prepare_batches(base::ByteSpan batches, std::int64_t time_ms);
  base::Result<> append(base::Bytes batches, Step& step);
  base::Result<base::ByteSpan> new_batches(base::ByteSpan records);
  // It may shorten `batches` to those whose gaps are allowed.
  bool allows_gap(const FetchedPartition& fetched, base::ByteSpan& batches);
  void count_corrupt_response(std::int64_t offset, std::string_view cause);
  void stop(std::string reason, std::string message);

  Need need_ = Need::kLocalLog;
  Mode mode_ = Mode::kCompare;
  CopyRules rules_;
  LocalLog local_;
  std::int64_t skip_to_ = 0;   // The source has removed the offsets from the local end up to this one.
  bool has_appended_ = false;  // Further transactions may be open since the local log was read.
  // The source may have removed the markers of these. Each gets an abort marker at an offset that the source
  // lacks.
  std::vector<OpenTransaction> ended_;
  std::optional<std::int64_t> checked_until_;  // It is set once kCheckTransactions has started.
  SyncPoint sync_point_;
  GapCheck gaps_;
  SourceSurvey survey_;
  kafka::NodeId source_broker_ = kafka::kNoNode;
  int rejections_ = 0;
  int corrupt_responses_ = 0;
  Problem stop_reason_;
};

}  // namespace penstock::mirror
