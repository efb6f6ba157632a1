// Reads the fetched batches of one partition, and writes their records to a sink.
//
// Bounds: a batch is decompressed to at most 1 GiB.
// Errors: reading stops at an unreadable batch, or at a record that the sink fails on. The result has the
// error, and covers the records before it.
// Threads: these functions use only their arguments.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/error.h"
#include "cli/consumer/record_sink.h"
#include "cli/consumer/settings.h"
#include "kafka/client/committed_cursor.h"

namespace penstock::consumer {

struct FetchedBatches {
  std::string_view topic;
  std::int32_t partition = 0;
  base::ByteSpan bytes;
  std::int64_t end = INT64_MAX;  // read_from() stops before this offset.
};

struct Position {
  std::int64_t offset = 0;         // This is the next offset to read.
  std::int32_t leader_epoch = -1;  // This is the epoch of the batch before that offset, if it is known.
};

struct ReadResult {
  Position position;
  std::optional<base::Error> error{};
};

// Skips the records before `from`, control batches and the batches of aborted transactions.
ReadResult read_from(const FetchedBatches& fetched, Position from, kafka::AbortedTransactions aborted,
                     const Settings& settings, RecordSink& sink);

struct AcquiredRange {
  std::int64_t first_offset = 0;
  std::int64_t last_offset = 0;
  std::int16_t delivery_count = 0;
};

struct Acknowledgement {
  std::int64_t first_offset = 0;
  std::int64_t last_offset = 0;
  AcknowledgeType type = AcknowledgeType::kGap;

  friend bool operator==(const Acknowledgement&, const Acknowledgement&) = default;
};

struct ShareReadResult {
  std::vector<Acknowledgement> acknowledgements;  // They are in ascending order, and do not overlap.
  std::vector<base::Error> rejected;              // These are the causes of rejected batches and records.
  std::optional<base::Error> error;
};

// Writes the acquired records. An acquired offset is acknowledged as a gap only if the batches show that it
// has no record. Offsets that were not reached are not acknowledged.
ShareReadResult read_acquired(const FetchedBatches& fetched, std::vector<AcquiredRange> acquired,
                              const Settings& settings, RecordSink& sink);

}  // namespace penstock::consumer
