// The records that a restore sends in a Produce request. Unlike a producer's, they keep their offsets.
//
// They start with an empty batch that is not stored. Its offset is where the previous request ended. Restored
// logs may have gaps, so without it a leader that has lost records would accept the next ones.
//
// Threads: pure functions.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "base/bytes.h"
#include "base/error.h"
#include "kafka/ids.h"

namespace penstock::replication {

// The client ID of a restore ends with this.
inline constexpr std::string_view kRestoreClient = "penstock-backup-restore";

base::Bytes make_restored_append(kafka::Offset previous_end, base::ByteSpan batches);

// Returns the batches that the log lacks, after it has set their leader epoch. That makes a repeated request
// harmless. ERRORS: kOutOfRange if the log ends before the previous request did, kCorrupt.
base::Result<base::ByteSpan> prepare_restored_append(std::span<std::uint8_t> records, kafka::Offset log_end,
                                                     kafka::LeaderEpoch epoch);

}  // namespace penstock::replication
