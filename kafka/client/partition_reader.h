// Reads the batches of one partition as a consumer sees them, wherever its leader moves.
//
// Threads: the client's reactor. Lifetime: the client outlives the reader.
// Errors: those of AdminClient and of response_error(). They name the partition.
#pragma once

#include <cstdint>
#include <utility>

#include "kafka/client/admin_client.h"
#include "kafka/client/committed_cursor.h"
#include "kafka/records_ref.h"

namespace penstock::kafka {

enum class LogBound : std::uint8_t { kStart, kLastStable, kEnd };

struct FetchedBatches {
  RecordsRef records{};  // They include aborted records and markers. The last batch may be partial.
  AbortedTransactions aborted{};
  std::int64_t high_watermark = -1;  // This and the next are -1 if the broker throttled the request.
  std::int64_t last_stable = -1;
  ErrorCode error = ErrorCode::kNone;  // A BatchSource returns an error instead.
  std::int32_t throttle_ms = 0;

  CommittedCursor cursor() const { return CommittedCursor(records.bytes, aborted); }
};

class BatchSource {
 public:
  virtual ~BatchSource() = default;

  virtual aio::Task<base::Result<std::int64_t>> list_offset(LogBound bound) const = 0;
  // An empty result does not mean that there are no records. With `is_committed`, the result ends at the last
  // stable offset and lists the aborted transactions. ERRORS: kOutOfRange if the log lacks the offset.
  virtual aio::Task<base::Result<FetchedBatches>> fetch(std::int64_t offset, bool is_committed) const = 0;
};

class PartitionReader final : public BatchSource {
 public:
  PartitionReader(AdminClient& admin, view::TopicPartition where, std::int32_t fetch_bytes = 4 << 20)
      : admin_(admin), where_(std::move(where)), fetch_bytes_(fetch_bytes) {}

  aio::Task<base::Result<std::int64_t>> list_offset(LogBound bound) const override;
  // Waits up to 2 s for a slow read, such as a remote one. At the end of the log it waits as long.
  aio::Task<base::Result<FetchedBatches>> fetch(std::int64_t offset, bool is_committed) const override;
  // Like fetch(), but does not wait at the end of the log, which would delay the client's other requests.
  // ERRORS: also kLimitExceeded if the broker throttles the request.
  aio::Task<base::Result<FetchedBatches>> fetch_existing(std::int64_t offset, bool is_committed) const;

 private:
  aio::Task<base::Result<FetchedBatches>> send(std::int64_t offset, bool is_committed,
                                               std::int32_t wait_ms) const;
  base::Error error_of(ErrorCode code) const;

  AdminClient& admin_;
  const view::TopicPartition where_;
  const std::int32_t fetch_bytes_;
};

}  // namespace penstock::kafka
