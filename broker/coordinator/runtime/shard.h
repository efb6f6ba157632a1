// What a coordinator's shard is: the state that one partition of an internal topic holds, as a deterministic
// core. The runtime around it loads the log, appends, waits for commits, keeps the timer and moves it with
// the partition's leadership.
//
// A shard class S has, besides what Shard asks for:
//   using Response = std::variant<...>;          what its requests are answered with
//   void decide(const Turn&, Request);           one overload for each request; answered once, now or later
//   std::vector<Answer<Response>> take_answers();
//   static Request::Response refuse(const Request&, kafka::ErrorCode);   an answer in the shard's stead
//   static std::string_view key_of(const Request&);                      whose shard is asked
//
// What is stored changes only by its records, when they are written or loaded, so that loading gives what was
// live. An answer waits until what it says is committed (commit_queue.h).
//
// Lifetime: one term of leadership, and the time before in which it follows the log. Threads: one. No clock,
// random source or I/O of its own.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/error.h"
#include "base/strong_id.h"
#include "base/uuid.h"
#include "broker/coordinator/runtime/record.h"
#include "kafka/error_codes.h"
#include "kafka/ids.h"

namespace penstock::coordinator {

struct Now {
  base::MonoTime mono{};
  std::int64_t wall_ms = 0;
};

// A request that waits for its answer.
using RequestId = base::StrongId<struct CoordinatorRequestIdTag, std::uint64_t>;

template <typename Response>
struct Answer {
  RequestId id;
  Response response;
};

// Who asks: what a core needs of a RequestContext.
struct Caller {
  std::string client_id;
  std::string client_host;   // Without port or slash: "127.0.0.1".
  std::int16_t version = 0;  // Of the request.
};

// One request's turn. Valid while the request is decided.
struct Turn {
  RequestId id;
  const Caller& caller;
  Now now;
  base::Uuid random;  // 128 random bits, others for each.
};

// The log, as a core sees it.
class RecordWriter {
 public:
  virtual ~RecordWriter() = default;
  // Appends them as one batch; the offset of the last. ERRORS: as CoordinatorLog::append.
  virtual base::Result<kafka::Offset> write(const std::vector<CoordinatorRecord>& records,
                                            std::int64_t wall_ms) = 0;

  // The log may refuse what belongs to a transaction, and says why as clients are to hear it:
  // INVALID_TXN_STATE, INVALID_PRODUCER_EPOCH, TRANSACTION_COORDINATOR_FENCED.
  using Written = std::expected<kafka::Offset, kafka::ErrorCode>;
  // The same in a producer's transaction.
  virtual Written write_in_transaction(const std::vector<CoordinatorRecord>& records, std::int64_t wall_ms,
                                       const BatchProducer& producer) = 0;
  virtual Written write_marker(const EndMarker& marker) = 0;

  // Deletes the records below `offset`. ERRORS: as CoordinatorLog::delete_before.
  virtual base::Result<> delete_before(kafka::Offset offset) {
    return base::fail(base::Errc::kUnsupported, "this log cannot be pruned");
  }
};

class Shard {
 public:
  // What a shard begins its term with.
  struct Term {
    kafka::Offset end{0};
    kafka::Offset high_watermark{0};
    kafka::LeaderEpoch epoch{0};  // Of the partition: the coordinator's epoch.
  };

  virtual ~Shard() = default;

  // Loading: every record of the log, in order, of each key perhaps the newest only; then finish_loading()
  // once. Before that a standby may go on for days. Some records may come twice, at once after each other.
  // `transaction` is the producer of a transactional batch, else kNoProducerId. `wall_ms` is the record's
  // timestamp, or the current time if it has none. ERRORS: kCorrupt, kUnsupported.
  virtual base::Result<> replay(kafka::Offset at, kafka::ProducerId transaction, base::ByteSpan key,
                                std::optional<base::ByteSpan> value, std::int64_t wall_ms) = 0;
  // A shard whose records are changes, not whole values, returns true. Loading then skips no record.
  virtual bool needs_every_record() const { return false; }
  virtual void end_transaction(kafka::ProducerId producer, bool is_commit, kafka::Offset at,
                               std::int64_t wall_ms) = 0;
  virtual void finish_loading(const Term& term, Now now) = 0;

  // Events.
  virtual void on_committed(kafka::Offset high_watermark, Now now) = 0;
  virtual void on_time(Now now) = 0;
  // Leadership has ended: everyone who waits is answered with NOT_COORDINATOR.
  virtual void resign(Now now) = 0;

  // When on_time() is wanted.
  virtual std::optional<base::MonoTime> next_deadline() const = 0;
  // The last record that nobody has said is committed; nullopt when all are.
  virtual std::optional<kafka::Offset> awaited_offset() const = 0;

  // For the log line of a load: how many groups, or whatever it holds, and the records that it passed over.
  virtual std::size_t entry_count() const = 0;
  virtual std::uint64_t foreign_record_count() const { return 0; }
  // How much it keeps in memory: offsets, or whatever is most of it.
  virtual std::size_t kept_count() const { return entry_count(); }
};

}  // namespace penstock::coordinator
