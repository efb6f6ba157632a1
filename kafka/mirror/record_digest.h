// Digests for comparing a copy's records with its source's. They leave out what a mirror changes, which is
// the leader epoch and the producer ID, and do not depend on how records are batched or compressed.
//
// Threads: pure functions. A hash is valid only within one process.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "base/keyed_hash.h"
#include "kafka/record_batch.h"

namespace penstock::mirror {

// A mirror adds this to every producer ID.
inline constexpr std::int64_t kCopiedProducerIdShift = std::int64_t{1} << 48;

struct RecordDigest {
  std::int64_t offset = 0;
  std::size_t hash = 0;
  std::optional<base::Hash128> key{};  // A transaction marker has no key.
  bool is_tombstone = false;
  bool is_abort_marker = false;
};

// Returns whether it is a control batch that Kafka does not have, such as one of Redpanda's fences.
bool is_foreign_control_batch(const kafka::RecordBatchView& batch);

// Transaction markers count as records, and foreign control batches have none. Keys get their own hash only
// with a `key_seed`. ERRORS: kCorrupt, kUnsupported, and kLimitExceeded if the batch decompresses to more
// than 256 MiB.
base::Result<std::vector<RecordDigest>> digest_records(const kafka::RecordBatchView& batch,
                                                       const std::optional<base::Hash128>& key_seed = {});

// Does the same without collecting the digests, which can be much larger than the records. After an error,
// some records may have been visited.
base::Result<> visit_record_digests(const kafka::RecordBatchView& batch, kafka::Decompressor& decompressor,
                                    const std::function<void(const RecordDigest&)>& visit,
                                    const std::optional<base::Hash128>& key_seed = {});

}  // namespace penstock::mirror
