// The leader epochs of a log, and their checkpoint file.
//
// The file is written by save(): after a truncation, and by each flush. Between, it may lack the epochs of
// batches that are not flushed, which recovery finds in them, and hold or lack some that began at the log's
// end, where a start drops them.
//
// Kafka's format has no place for a checksum, so the name of an empty file holds it. That name ends in
// ".deleted", because Kafka and earlier releases remove such files before they rewrite the checkpoint.
//
// Threads: the log's reactor; jobs run anywhere.
// On disk: leader-epoch-checkpoint, docs/internals/formats/checkpoints.md.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string_view>
#include <utility>

#include "broker/storage/leader_epoch_cache.h"
#include "broker/storage/log_files.h"

namespace penstock::storage {

inline constexpr std::string_view kEpochChecksumPrefix = "leader-epoch-checksum.";

class EpochHistory {
 public:
  explicit EpochHistory(std::shared_ptr<LogFiles> files) : files_(std::move(files)) {}

  const LeaderEpochCache& all() const { return all_; }
  // Returns a copy that other threads may read.
  std::shared_ptr<const LeaderEpochCache> snapshot() const;

  // Call it for each file of the log before load(). Returns whether the name is that of a checksum.
  bool note_file(std::string_view name);
  enum class Loaded : std::uint8_t {
    kVerified,    // The checksum matches, or there is no file.
    kUnverified,  // Compare the history with the batches, then call adopt().
    kUnreadable,  // The history is empty.
  };
  // Reads the file, and corrects one flipped bit. ERRORS: kIo, kLimitExceeded, kUnsupported.
  base::Result<Loaded> load();
  // Records the checksum of the file that load() has read. ERRORS: kIo.
  base::Result<> adopt();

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
    if (!has_changed) return false;
    ++version_;
    snapshot_ = nullptr;
    return true;
  }

  std::shared_ptr<LogFiles> files_;
  LeaderEpochCache all_;
  std::uint64_t version_ = 0;
  mutable std::shared_ptr<const LeaderEpochCache> snapshot_;
  std::uint32_t loaded_crc_ = 0;
  // The checksums that have a file: one, or two after a crash. The jobs share them under LogFiles::mutex.
  std::shared_ptr<std::set<std::uint32_t>> checksums_ = std::make_shared<std::set<std::uint32_t>>();
};

}  // namespace penstock::storage
