// Keeps a voter that started with an empty metadata log from electing a leader that lacks committed
// records.
//
// A static quorum identifies a voter by its node ID alone, so a voter that lost its disk looks like one that
// starts for the first time. Until it has caught up with a leader, the guard decides which elections the
// voter may support. See docs/adr/0024-static-quorums.md. The same holds for an initial voter of a dynamic
// quorum that is formatted with the same directory ID again (initial_voters.h).
//
// Threads: the guard belongs to one thread. The functions that take a disk block.
#pragma once

#include <cstdint>
#include <string>

#include "base/clock.h"
#include "base/disk.h"
#include "base/error.h"
#include "broker/raft/types.h"

namespace penstock::raft {

// What is known about a voter that has not caught up since it started with an empty metadata log.
enum class DiskLoss : std::uint8_t {
  kNone,      // The voter has caught up, or never started empty.
  kPossible,  // This may also be the node's first start.
  kCertain,   // The node has partition logs, so it had a metadata log before.
};

class LostDiskGuard {
 public:
  enum class State : std::uint8_t {
    kOff,
    kWatching,     // No election has been refused since the last response from a leader.
    kWithholding,  // The voter refuses every election.
    kTimedOut,     // The voter supports the candidate with the newest log.
  };

  LostDiskGuard(DiskLoss loss, base::Duration timeout)
      : state_(loss == DiskLoss::kNone ? State::kOff : State::kWatching), loss_(loss), timeout_(timeout) {}

  State state() const { return state_; }

  // Records the log end of a voter that requests a vote.
  void saw_candidate(base::MonoTime now, const OffsetAndEpoch& log_end);
  // Records that another voter rejected this one's pre-vote, which it does only if the cluster has records.
  void saw_rejection() { has_seen_records_ = true; }
  // Records a fetch response from a leader. The timeout starts again at the next refused election.
  void saw_leader();
  void caught_up() { state_ = State::kOff; }

  // Returns whether this voter may help elect a candidate, which may be itself. Call it only for an election
  // that Raft's own rules allow, because the first refusal starts the timeout.
  bool allows(base::MonoTime now, const OffsetAndEpoch& log_end);

 private:
  State state_;
  DiskLoss loss_;
  base::Duration timeout_;
  bool has_seen_records_ = false;
  base::MonoTime withholding_since_{};
  OffsetAndEpoch newest_{};  // The newest log end of any candidate.
  base::MonoTime newest_seen_at_{};
};

// Returns the path of the marker file that keeps the guard on across restarts.
std::string catch_up_marker_path(const std::string& directory);
// Returns what the marker records, or kNone if there is no marker. ERRORS: kIo.
base::Result<DiskLoss> read_catch_up_marker(base::Disk& disk, const std::string& directory);
// Durably writes the marker, or removes it for kNone. ERRORS: kIo, kNoSpace.
base::Result<> write_catch_up_marker(base::Disk& disk, const std::string& directory, DiskLoss loss);

}  // namespace penstock::raft
