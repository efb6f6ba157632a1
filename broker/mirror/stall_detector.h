// Finds the mirrored partitions that are behind their source and make no progress.
//
// Fetchers serve the partitions that have waited longest first, so in a large copy a partition may wait long
// for its turn. Its timeout therefore restarts when a partition that was ahead of it advances. Each other
// partition can cause that only once.
//
// Threads: a deterministic value. Bounds: It has one entry for each partition that is behind.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "broker/mirror/topic_offsets.h"

namespace penstock::mirror {

class StallDetector {
 public:
  explicit StallDetector(base::Duration timeout) : timeout_(timeout) {}

  // Takes the offsets of all topics that are being fetched. Unknown offsets count as being behind.
  void observe(const std::map<std::string, TopicOffsets>& topics, base::MonoTime now);
  // Describes the topic's first stalled partition, as of the last observation.
  std::optional<Problem> stall_of(const std::string& topic) const;

 private:
  struct Wait {
    std::int64_t local_end = -1;
    base::MonoTime since{};
    base::MonoTime deadline{};
  };

  const base::Duration timeout_;
  std::map<std::pair<std::string, std::size_t>, Wait> waits_;
  std::map<std::string, Problem> stalls_;
};

}  // namespace penstock::mirror
