// What the decisions about tiering need to know of a replica's log at one moment.
//
// Threads: These are values.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "broker/storage/leader_epoch_cache.h"
#include "kafka/ids.h"

namespace penstock::remote {

struct LocalSegment {
  kafka::Offset start{0};
  kafka::Offset end{0};
  std::int64_t size_bytes = 0;
  // This is the largest timestamp, or the file's time if the records have none. It is unset if unreadable.
  std::optional<std::int64_t> newest_ms;
  // The file's modification time is needed only if `newest_ms` is in the future.
  std::optional<std::int64_t> modified_ms;
  bool needs_repair = false;
};

// The leader epochs identify the history of the log, and therefore the remote segments that belong to it.
struct Lineage {
  storage::LeaderEpochCache epochs;
  kafka::Offset log_start{0};
  kafka::Offset local_start{0};
  kafka::Offset log_end{0};
};

struct LocalLog {
  Lineage lineage;
  kafka::Offset high_watermark{0};
  kafka::Offset last_stable{0};
  // The last segment is the active one.
  std::vector<LocalSegment> segments;
  // This counts the bytes below the high watermark.
  std::int64_t committed_bytes = 0;
};

}  // namespace penstock::remote
