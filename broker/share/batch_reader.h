// Reads a given number of records from a log partition as whole batches in memory, and lists the batches.
//
// A log is read by bytes, but a share consumer asks for records. The reader converts one into the other with
// the sizes of its previous read. Batches at the end of the log come from the tail cache without a copy.
//
// Lifetime: it outlives its reads, and the PartitionSet outlives it.
// Threads: the reactor of the PartitionSet. What is not in memory is read on the blocking pool.
// Bounds: a read has at most kReadBytesMax, unless its first batch is larger.
// Errors: those of a Fetch request.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "base/aio/task.h"
#include "base/bytes.h"
#include "broker/replication/types.h"
#include "broker/share/types.h"
#include "kafka/records_ref.h"

namespace penstock::replication {
class PartitionSet;
}

namespace penstock::share {

struct BatchRead {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  kafka::RecordsRef records{};
  std::vector<LogBatch> batches{};
  bool is_disk_busy = false;  // Nothing was read, but the log may have records at the offset.
  // The read waits for remote storage, and the log partition announces the result.
  bool is_downloading = false;

  // Returns the batches that overlap the offsets, which must be within those of `batches`.
  kafka::RecordsRef slice(std::int64_t first_offset, std::int64_t last_offset) const;
};

// Lists the whole batches at the start of `bytes`. Those of `aborted` transactions are not deliverable.
std::vector<LogBatch> list_batches(base::ByteSpan bytes, std::vector<storage::AbortedTransaction> aborted);

class BatchReader {
 public:
  static constexpr std::int64_t kReadBytesMax = 4 << 20;

  struct Request {
    std::int64_t offset = 0;
    std::int64_t records = 0;
    std::int64_t bytes_max = 0;  // The first batch is returned even if it is larger.
    replication::Isolation isolation = replication::Isolation::kReadUncommitted;
  };

  BatchReader(replication::PartitionSet& set, replication::PartitionKey key) : set_(set), key_(key) {}

  // The result may have more or fewer records than were requested.
  aio::Task<BatchRead> read(Request request);

 private:
  aio::Task<BatchRead> read_bytes(Request request);
  std::int64_t estimated_bytes(std::int64_t records) const;
  void learn_sizes(const BatchRead& read);

  replication::PartitionSet& set_;
  const replication::PartitionKey key_;
  std::int64_t record_bytes_ = 256;
  std::int64_t batch_bytes_ = 64 << 10;
};

}  // namespace penstock::share
