// The leader epochs of a log, and their checkpoint file.
//
// The file is written by save(): after a truncation, and by each flush. Between, it may lack the epochs of
// batches that are not flushed, which recovery finds in them, and hold or lack some that began at the log's
// end, where a start drops them.
//
// Threads: the log's reactor; jobs run anywhere.
// On disk: leader-epoch-checkpoint, docs/internals/formats/checkpoints.md.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>

#include "broker/storage/leader_epoch_cache.h"
#include "broker/storage/log_files.h"

namespace penstock::storage {

class EpochHistory {
 public:
  explicit EpochHistory(std::shared_ptr<LogFiles> files) : files_(std::move(files)) {}

  const LeaderEpochCache& all() const { return all_; }
  // As the file has it. False when it has to be found out from the log: nothing is known then.
  // ERRORS: kIo, kLimitExceeded.
  base::Result<bool> load();

  // True when something has changed: save().
  bool assign(LeaderEpoch epoch, Offset start) { return note(all_.assign(epoch, start)); }
  bool truncate_from_end(Offset end) { return note(all_.truncate_from_end(end)); }
  bool truncate_from_start(Offset start) { return note(all_.truncate_from_start(start)); }
  void clear();

  // Since it was loaded.
  bool has_changed() const { return version_ > 0; }
  BackgroundJob save() const;

 private:
  bool note(bool has_changed) {
    version_ += has_changed ? 1 : 0;
    return has_changed;
  }

  std::shared_ptr<LogFiles> files_;
  LeaderEpochCache all_;
  std::uint64_t version_ = 0;
};

}  // namespace penstock::storage
