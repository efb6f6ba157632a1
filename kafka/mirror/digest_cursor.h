// Reads the digests of a range of one log. It passes an offset only if the log returns a batch that ends
// after it, or reports a log start after it.
//
// Threads: the log's reactor. Lifetime: the log outlives it.
// Bounds: It holds one response, the digests of one batch, and at most 100,000 open transactions.
// Errors: those of the log, kCorrupt, kLimitExceeded, and kUnavailable after 20 empty responses in a row.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "kafka/client/partition_reader.h"
#include "kafka/mirror/gap_check.h"
#include "kafka/mirror/record_digest.h"

namespace penstock::mirror {

struct ComparedLog {
  const kafka::BatchSource& batches;
  std::string_view name;
  std::int64_t producer_id_shift = 0;
  std::int64_t start = 0;  // A cursor raises this if retention overtakes it.
};

class DigestCursor {
 public:
  enum class Outcome : std::uint8_t { kCommitted, kAborted, kUndecided };
  struct Entry {
    RecordDigest record{};
    Outcome outcome = Outcome::kCommitted;
    // A transaction marker has its producer ID here, without the shift that a mirror adds.
    std::optional<std::int64_t> ended_producer{};
  };

  // Keys and transactions are tracked only with a `key_seed`.
  DigestCursor(ComparedLog& log, std::int64_t from, std::int64_t end, std::optional<base::Hash128> key_seed)
      : log_(log), position_(from), end_(end), key_seed_(key_seed) {}

  bool needs_fill() const { return next_ == records_.size() && position_ < end_; }
  // Reads on until there is a record, or the end is reached.
  aio::Task<base::Result<>> fill();
  // Returns the offset of the next record, or INT64_MAX at the end. REQUIRES: needs_fill() is false.
  std::int64_t offset() const { return next_ < records_.size() ? records_[next_].offset : INT64_MAX; }
  Entry pop();
  // Returns whether pop() has returned transactional records of the producer, but no marker after them.
  bool has_open_transaction(std::int64_t producer) const { return open_producers_.contains(producer); }

 private:
  aio::Task<base::Result<>> read_on();
  aio::Task<base::Result<>> fetch();
  base::Result<> take(const kafka::RecordBatchView& batch);

  ComparedLog& log_;
  std::int64_t position_;
  const std::int64_t end_;
  const std::optional<base::Hash128> key_seed_;
  std::int64_t last_stable_ = 0;
  std::set<std::int64_t> open_producers_;
  GapCheck gaps_;

  // These describe the current response.
  kafka::FetchedBatches fetched_;
  kafka::CommittedCursor batches_;
  bool is_stable_ = false;

  // These describe the current batch.
  std::vector<RecordDigest> records_;
  std::size_t next_ = 0;
  Outcome outcome_ = Outcome::kCommitted;
  std::optional<std::int64_t> transactional_producer_;
  bool is_marker_ = false;
};

}  // namespace penstock::mirror
