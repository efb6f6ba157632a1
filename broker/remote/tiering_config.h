// A topic's settings for tiering. The caller resolves values that are inherited, such as a local retention of
// -2. The defaults delete nothing.
//
// Threads: This is a value.
#pragma once

#include <cstdint>

namespace penstock::remote {

struct TieringConfig {
  static constexpr std::int64_t kNoLimit = -1;

  // These two bound the whole log. They must be kNoLimit unless cleanup.policy contains delete.
  std::int64_t retention_ms = kNoLimit;
  std::int64_t retention_bytes = kNoLimit;
  // These two bound the part that stays on the broker's disk after it is uploaded.
  std::int64_t local_retention_ms = kNoLimit;
  std::int64_t local_retention_bytes = kNoLimit;
  // KIP-1241: a segment is uploaded when it is this old, or when this many bytes follow it. A negative value
  // turns its condition off.
  std::int64_t copy_lag_ms = 0;
  std::int64_t copy_lag_bytes = kNoLimit;
  // KIP-950: the remote segments stay readable and expire, but no more are uploaded.
  bool is_copy_disabled = false;
  // KIP-950: tiering is off, and remote.log.delete.on.disable asks for the remote segments to be deleted.
  bool is_removal_requested = false;
};

}  // namespace penstock::remote
