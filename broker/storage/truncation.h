// The part of a truncation that waits for the disk: cuts files, and finds out what is left of producers and
// indexes.
//
// The log's offsets and epochs are cut at once, on its reactor; this follows on the blocking pool, and the
// log takes the outcome over (Log::finish_truncation()). Between, it is neither read nor appended to.
//
// Lifetime: shared; may outlive the log, whose files it then leaves alone.
// Threads:  any.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "broker/storage/active_segment.h"
#include "broker/storage/producer_rebuild.h"
#include "broker/storage/segment_changes.h"
#include "broker/storage/segment_list.h"

namespace penstock::storage {

class Truncation {
 public:
  // The files that must exist before a new active segment behind a remote one does.
  struct Seed {
    base::Bytes producer_snapshot;
    BackgroundJob save_epochs;
  };
  struct Plan {
    std::shared_ptr<LogFiles> files;
    std::shared_ptr<SegmentChanges> changes;
    Offset offset{0};                  // Where the log ends now.
    SegmentList kept;                  // Segments that are whole.
    SegmentPtr last;                   // The one that is cut; null: a new one begins at `offset`.
    std::shared_ptr<base::File> file;  // Of `last`, open for writing; or null.
    std::vector<SegmentPtr> dropped;
    std::vector<Offset> snapshots;
    bool has_producer_state = true;
    bool is_synced = false;      // A power loss after run() does not restore the dropped records.
    ProducerState producers{0};  // This is empty, and has the limits for the rebuild.
    Offset high_watermark{0};
    std::optional<Seed> seed{};
  };
  struct Outcome {
    ActiveSegment active;
    std::optional<RebuiltProducers> producers;  // None for a log without them.
    std::vector<Offset> dropped;                // Segments, whose files are still to be removed.
  };

  explicit Truncation(Plan plan) : plan_(std::move(plan)) {}

  // Once; a later call waits for the end of the first and says the same.
  base::Result<> run();

 private:
  friend class Log;
  base::Result<Outcome> cut();
  base::Result<> remove_snapshots();
  base::Result<> write_seed();

  std::mutex mutex_;
  Plan plan_;
  std::optional<base::Result<Outcome>> outcome_;  // The log takes it once run() has returned.
};

}  // namespace penstock::storage
