// The files of a log's producer state: at the beginning of each segment, and the newest.
//
// Threads: the log's reactor; jobs run anywhere.
// On disk: <offset>.snapshot, docs/internals/formats/producer-snapshot.md.
#pragma once

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "broker/storage/log_files.h"
#include "broker/storage/producer_state.h"

namespace penstock::storage {

class ProducerSnapshots {
 public:
  explicit ProducerSnapshots(std::shared_ptr<LogFiles> files) : files_(std::move(files)) {}

  // On disk or about to be.
  const std::vector<Offset>& offsets() const { return offsets_; }
  void set_offsets(std::vector<Offset> offsets) { offsets_ = std::move(offsets); }
  // Their files go with those of segments.
  void forget(const std::function<bool(Offset)>& has_gone) { std::erase_if(offsets_, has_gone); }

  // Writes `state`, which ends at `offset`, and removes those of the others that are not `is_kept`. Nothing
  // after a truncation.
  BackgroundJob save(const ProducerState& state, Offset offset, const std::function<bool(Offset)>& is_kept);
  // Whether the newest that is on the disk is of `offset`. Waits for who writes there.
  bool is_saved(Offset offset) const;

 private:
  std::shared_ptr<LogFiles> files_;
  std::vector<Offset> offsets_;
};

}  // namespace penstock::storage
