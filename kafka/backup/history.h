// The history of a backup: what a restore needs in order to return to a time before the cut. It is an object
// of its own, so that releases that do not know it can still restore the backup.
//
// Threads: It has values and pure functions. contents.cc has the encoding.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/error.h"

namespace penstock::backup {

// Describes the marker that has committed a transaction in one partition.
struct CommitMarker {
  std::int64_t producer_id = -1;
  std::int64_t producer_epoch = -1;
  std::int64_t time_ms = 0;
  // With transaction version 2, the marker has a higher epoch than its records, and no other transaction of
  // the producer has that epoch.
  bool has_own_epoch = false;

  friend bool operator==(const CommitMarker&, const CommitMarker&) = default;
};

struct OffsetCommit {
  std::int64_t offset = 0;
  std::string metadata{};
  CommitMarker marker{};       // A commit outside of a transaction has only the time.
  bool has_gap_after = false;  // The commits between this one and the next were left out.

  friend bool operator==(const OffsetCommit&, const OffsetCommit&) = default;
};

// These are the commits of one group in one partition, oldest first.
struct CommitSeries {
  std::string group;
  std::string topic;
  std::int64_t partition = 0;
  bool has_gap_before = true;  // Compaction may have removed earlier commits.
  std::vector<OffsetCommit> commits{};

  friend bool operator==(const CommitSeries&, const CommitSeries&) = default;
};

// Describes a topic that a mirror was copying. Each of its partitions may have had another lag.
struct MirroredTopic {
  std::string name;
  std::int64_t complete_ms =
      0;  // It has every record that the source had then. Zero means that this is unknown.
  bool is_at_source_end = false;  // Each partition ends where the source's did at the mirror's last check.

  friend bool operator==(const MirroredTopic&, const MirroredTopic&) = default;
};

struct History {
  std::vector<CommitSeries> series{};
  std::vector<MirroredTopic> mirrored_topics{};
  std::vector<std::string> unfinished_topics{};  // Their restore had not completed.

  friend bool operator==(const History&, const History&) = default;
};

base::Bytes encode_history(const History& history);
// ERRORS: kCorrupt, kUnsupported for a later format version.
base::Result<History> decode_history(base::ByteSpan bytes);

}  // namespace penstock::backup
