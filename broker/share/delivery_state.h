// The delivery state of one share partition: which records are available, locked or finished, and what the
// share coordinator has yet to store. It is a deterministic core without a clock, I/O or threads.
//
// A member's acknowledgement takes effect only when its write is committed, and is undone if the write fails.
// What the broker decides itself (an expired lock, a closed session, a record that cannot be delivered) takes
// effect at once and is written afterwards. Losing such a change can only cause a redelivery.
//
// Lifetime: it is created from the stored state, and is valid for one leadership and one state epoch.
// Threads: one at a time.
// Bounds: a first delivery begins at most record_locks_max offsets above the start offset, and extends at
// most kBatchOvershootMax further to finish a record batch. Errors: a refused acknowledgement changes
// nothing.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "broker/share/record_ranges.h"
#include "broker/share/types.h"

namespace penstock::share {

// Returns whether the batches are ascending and have valid types. Only such batches may be acknowledged.
bool is_well_formed(std::span<const AcknowledgementBatch> batches, bool is_renew_allowed);
// Returns whether a DeliveryState can be created from this state.
bool is_well_formed(const StoredState& stored);

class DeliveryState {
 public:
  static constexpr std::int64_t kBatchOvershootMax = 10'000;

  struct Acknowledged {
    Status status{};
    bool needs_write = false;  // The acknowledgement succeeds or fails with the next write that begins.
    std::array<std::int64_t, kAcknowledgeTypes> counts{};  // These are the records of each type.
  };

  // `initial_offset` is the start offset of a group that has none stored. Nothing is delivered until it is
  // stored, or a new leader could choose a later one. The backoff of stored records counts from
  // `released_at`.
  DeliveryState(const StoredState& stored, std::int64_t initial_offset, const ShareSettings& settings,
                base::MonoTime released_at);

  void configure(const ShareSettings& settings) { settings_ = settings; }

  std::int64_t start_offset() const { return ranges_.start(); }
  std::int64_t in_flight_records() const { return ranges_.end() - ranges_.start(); }
  const RecordRanges& ranges() const { return ranges_; }
  bool has_locks() const;
  // Returns the latest time from which a backoff counts, or nothing if no record waits for redelivery.
  std::optional<base::MonoTime> released_at() const;
  // Returns when expire() next has something to do.
  std::optional<base::MonoTime> next_deadline() const;
  // Returns the lowest offset that may be acquired now. The log may not have it yet.
  std::optional<std::int64_t> next_offset(base::MonoTime now) const;

  // Locks records for `member`. `batches` must be all batches of the log from `read_offset` up to the last of
  // them. Offsets that they leave out, and batches that are not deliverable, are archived.
  std::vector<AcquiredRange> acquire(const Member& member, const AcquireLimits& limits,
                                     std::int64_t read_offset, std::span<const LogBatch> batches,
                                     base::MonoTime now);
  // Returns whether these records are so near their delivery limit that a response may have no others.
  bool is_isolated(const AcquiredRange& range) const;
  // Offsets below the start offset are ignored, as in Kafka.
  Acknowledged acknowledge(std::string_view member_id, std::span<const AcknowledgementBatch> batches,
                           base::MonoTime now);
  // Releases what the member acquired in this session or an earlier one.
  void release(const Member& member, base::MonoTime now);
  // Ends the locks and backoffs that are due. Returns the number of records whose lock expired.
  std::int64_t expire(base::MonoTime now);
  // Forgets deleted records, but keeps those that may yet need a dead letter.
  void advance_to_log_start(std::int64_t log_start_offset);

  // Returns the records whose ARCHIVING state is committed, in order.
  std::vector<DeadLetterRange> dead_letters() const;
  // Archives records after their write to the dead-letter queue.
  void finish_dead_letters(std::int64_t first_offset, std::int64_t last_offset);

  bool wants_write() const { return is_dirty_; }
  // Returns all changes that are not stored, or nothing if there are none. After it has returned changes,
  // call finish_write() before the next begin_write().
  std::optional<StoredState> begin_write();
  void finish_write(bool is_committed, base::MonoTime now);

 private:
  struct Selection;

  // Returns false when nothing behind this batch may be selected.
  bool select(const LogBatch& batch, Selection& selection, base::MonoTime now) const;
  // Returns how many of `records` may be delivered together, or nothing if they need no isolation.
  std::optional<std::int64_t> isolated_records_max(std::int16_t delivery_count, std::int64_t records) const;
  void archive(std::int64_t first, std::int64_t end, RecordState from);
  Status check_locks(std::string_view member_id, const AcknowledgementBatch& batch) const;
  void apply(std::int64_t first, std::int64_t end, AcknowledgeType type, base::MonoTime now,
             Acknowledged& result);
  RecordState outcome_of(AcknowledgeType type, std::int16_t delivery_count) const;
  void unlock(RecordStatus& status, RecordState state, base::MonoTime now);
  void release_at_once(RecordStatus& status, base::MonoTime now);
  base::MonoTime backoff_deadline(std::int16_t delivery_count, base::MonoTime released_at) const;
  void mark_dirty(RecordStatus& status);
  void advance_start();

  ShareSettings settings_;
  RecordRanges ranges_;
  base::MonoTime released_at_;
  std::int64_t stored_start_offset_;
  std::int64_t writing_start_offset_ = -1;
  bool is_dirty_;
};

}  // namespace penstock::share
