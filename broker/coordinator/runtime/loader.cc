#include "broker/coordinator/runtime/loader.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/aio/sleep.h"
#include "base/work.h"
#include "broker/coordinator/runtime/logger.h"
#include "broker/coordinator/runtime/shard.h"
#include "kafka/compression.h"
#include "kafka/decompression_memory.h"
#include "kafka/record_batch.h"

namespace penstock::coordinator {

namespace {

// A batch is at most message.max.bytes; compressed offsets shrink well, so allow much more.
constexpr std::size_t kDecompressedBytesMax = 256 << 20;
constexpr std::int16_t kHighestCompressionId = 4;
// An entry can take more memory than its record, and each thread's allocator keeps what it once needed.
constexpr std::size_t kPendingEntriesMax = 15'000;
// No load takes so long. Where deletions are kept for less, it would begin anew for ever.
constexpr std::int64_t kDeletionsKeptMinMs = 600'000;

// Replays the log, one piece after the other. Consumers commit the same few offsets again and again: of what
// follows each other under one key only the last is decoded, as if the log had been compacted.
class LogReplay {
 public:
  explicit LogReplay(Shard& shard) : shard_(shard) {}

  // From the batch that holds `from` on. After an error the shard has all below replayed(), and perhaps some
  // records of the batch there: replayed again they change nothing.
  base::Result<> replay(base::ByteSpan batches, kafka::Offset from, std::int64_t wall_ms) {
    wall_ms_ = wall_ms;
    next_ = replayed_ = from;
    auto done = replay_each(batches, from);
    if (!done) drop();
    return done;
  }
  kafka::Offset replayed() const { return replayed_; }
  std::uint64_t count() const { return count_; }

 private:
  struct Entry {
    kafka::Offset at;
    base::ByteSpan key;
    std::optional<base::ByteSpan> value;
    std::int64_t written_ms;
    bool is_outdated;
  };

  base::Result<> replay_each(base::ByteSpan batches, kafka::Offset from) {
    kafka::BatchCursor cursor(batches);
    while (true) {
      TRY_ASSIGN(const auto batch, cursor.next());
      if (!batch) return flush();
      // The first batch may begin before the offset that was asked for.
      if (batch->last_offset() < from) continue;
      TRY(replay(*batch));
      next_ = batch->next_offset();
      if (entries_.size() >= kPendingEntriesMax) TRY(flush());
      if (entries_.empty()) replayed_ = next_;
    }
  }

  // The bytes of `batch` stay where they are until flush().
  base::Result<> replay(const kafka::RecordBatchView& batch) {
    if (!batch.is_crc_valid() || batch.compression_id() > kHighestCompressionId)
      return base::fail(base::Errc::kCorrupt, fmt::format("corrupt batch at offset {}", batch.base_offset()));
    // What a transaction wrote counts from its end on, so the order matters. And compressed records lie in
    // memory that the next batch needs.
    const bool is_ordered = batch.is_control() || batch.is_transactional();
    const bool is_borrowed = batch.compression_id() != 0;
    if (is_ordered || is_borrowed) TRY(flush());
    const kafka::DecompressionScope scope(decompressor_);
    const auto records = batch.records(decompressor_, kDecompressedBytesMax);
    if (!records) return base::fail(records.error().context(fmt::format("offset {}", batch.base_offset())));
    kafka::RecordCursor cursor(batch, *records);
    kafka::Record record;
    while (cursor.next(record)) {
      ++count_;
      if (batch.is_control()) {
        end_transaction(batch, record);
      } else if (record.key) {  // Else it is no coordinator's record; compaction would refuse it, too.
        keep({record.offset, *record.key, record.value, record.timestamp >= 0 ? record.timestamp : wall_ms_,
              false});
        if (is_ordered) TRY(flush(batch.producer_id()));
      }
    }
    if (cursor.failed())
      return base::fail(base::Errc::kCorrupt,
                        fmt::format("offset {}: {}", batch.base_offset(), cursor.failure()));
    base::count_records(static_cast<std::uint64_t>(batch.count()));
    return is_borrowed ? flush() : base::Result<>();
  }

  // `transaction` is the producer of a transactional batch.
  base::Result<> flush(kafka::ProducerId transaction = kafka::kNoProducerId) {
    for (const Entry& entry : entries_) {
      if (entry.is_outdated) continue;
      const auto done = shard_.replay(entry.at, transaction, entry.key, entry.value, entry.written_ms);
      // Its batch is sound, so no coordinator has written it: a client may write to these topics, too.
      if (!done && done.error().code() == base::Errc::kCorrupt) {
        logger.error(
            "Skipped a malformed record at offset {} of a coordinator's internal topic, which a "
            "client may have produced: {}",
            entry.at, done.error().what());
      } else if (!done) {
        return base::fail(done.error().context(fmt::format("offset {}", entry.at)));
      }
    }
    drop();
    replayed_ = next_;
    return {};
  }

  void drop() {
    entries_.clear();
    newest_.clear();
  }

  void keep(const Entry& entry) {
    if (!shard_.needs_every_record()) {
      const auto [place, is_new] = newest_.try_emplace(base::as_text(entry.key), entries_.size());
      if (!is_new) entries_[std::exchange(place->second, entries_.size())].is_outdated = true;
    }
    entries_.push_back(entry);
  }

  void end_transaction(const kafka::RecordBatchView& batch, const kafka::Record& record) {
    const auto type = kafka::control_type(record);
    if (type != kafka::ControlType::kCommit && type != kafka::ControlType::kAbort) return;
    shard_.end_transaction(batch.producer_id(), type == kafka::ControlType::kCommit, record.offset, wall_ms_);
  }

  Shard& shard_;
  std::int64_t wall_ms_ = 0;
  kafka::Decompressor decompressor_;
  std::vector<Entry> entries_;  // In the order of the log.
  std::unordered_map<std::string_view, std::size_t> newest_;
  kafka::Offset next_{0};      // Behind the last batch that was looked at as a whole.
  kafka::Offset replayed_{0};  // The shard has all below.
  std::uint64_t count_ = 0;
};

}  // namespace

ShardLoader::ShardLoader(Parts parts) : parts_(std::move(parts)) {}
ShardLoader::~ShardLoader() = default;

void ShardLoader::forget() {
  shard_.reset();
  history_ = 0;
}

bool ShardLoader::is_continued(const CoordinatorLog::Bounds& log, std::int64_t wall_ms) const {
  if (history_ != log.history || log.start > position_) return false;
  // A deletion is dropped at the earliest so long after it was compacted first, which was after we had all.
  const std::int64_t kept_ms = std::max(log.deletions_kept_ms, kDeletionsKeptMinMs);
  return log.cleaned_until <= position_ || wall_ms - whole_ms_ < kept_ms;
}

aio::Task<> ShardLoader::begin_anew(const CoordinatorLog::Bounds& log, std::int64_t wall_ms) {
  if (shard_) {
    logger.warn(
        "Reloading coordinator state from the start of {}: the log was truncated, repaired or compacted "
        "since it was replayed up to offset {}",
        parts_.log.name(), position_);
    co_await aio::run_blocking(parts_.reactor, [this] {
      forget();
      return true;
    });
  }
  position_ = seen_ = log.start;
  history_ = log.history;
  whole_ms_ = wall_ms;
}

// Called on the blocking pool, while the task waits that made it.
CoordinatorLog::Consumer ShardLoader::replay_from(kafka::Offset from, std::int64_t wall_ms) {
  if (!shard_) shard_ = parts_.make_shard();
  return [this, from, wall_ms](base::ByteSpan batches) -> base::Result<> {
    // Its buffers must not outlive the piece, because all partitions load at the same time.
    LogReplay replay(*shard_);
    auto replayed = replay.replay(batches, from, wall_ms);
    position_ = replay.replayed();
    record_count_ += replay.count();
    return replayed;
  };
}

aio::Task<base::Result<bool>> ShardLoader::advance() {
  const std::int64_t wall_ms = parts_.reactor.wall_ms();
  CO_TRY_ASSIGN(const CoordinatorLog::Bounds log, parts_.log.bounds(Reader::kLeader));
  if (!is_continued(log, wall_ms)) co_await begin_anew(log, wall_ms);
  const kafka::Offset from = position_;
  const CoordinatorLog::Consumer replay = replay_from(from, wall_ms);
  if (from < log.end) CO_TRY(co_await parts_.log.read(from, parts_.buffer_bytes, replay));
  co_return position_ > from;
}

aio::Task<base::Result<bool>> ShardLoader::follow(aio::CancelToken hurry) {
  const std::int64_t wall_ms = parts_.reactor.wall_ms();
  CO_TRY_ASSIGN(const CoordinatorLog::Bounds log, parts_.log.bounds(Reader::kStandby));
  // Only what is committed is replayed, so it can be behind its end only in another log.
  if (!is_continued(log, wall_ms) || position_ > log.high_watermark) co_await begin_anew(log, wall_ms);
  const kafka::Offset from = position_;
  if (from < log.end) {
    CO_TRY(co_await parts_.log.read_committed(from, parts_.buffer_bytes, replay_from(from, wall_ms), hurry));
  }
  seen_ = position_ > from ? position_ : log.end;  // Compaction has removed what was there.
  const bool has_more = seen_ < log.end;
  if (!has_more) whole_ms_ = wall_ms;
  co_return has_more;
}

aio::Task<> ShardLoader::wait_for_more(aio::CancelToken hurry) {
  if (lag() > 0) co_return;
  co_await parts_.log.wait_past(seen_, std::move(hurry));
  whole_ms_ = parts_.reactor.wall_ms();
}

std::int64_t ShardLoader::lag() const {
  const auto log = parts_.log.bounds(Reader::kStandby);
  return log ? std::max<std::int64_t>(log->end - seen_, 0) : 0;
}

LoadReport::~LoadReport() {
  if (partitions_ == 0) return;
  const auto took = std::chrono::duration_cast<base::milliseconds>(ended_ - begun_);
  logger.info("Finished loading {} {} from {} coordinator partition(s): {} records in {} ms", entry_count_,
              entries_, partitions_, records_, took.count());
  if (foreign_ > 0)
    logger.warn("Skipped {} coordinator records of types that this broker does not support", foreign_);
}

void LoadReport::add(const Shard& shard, std::uint64_t records, base::MonoTime now) {
  const std::lock_guard lock(mutex_);
  ++partitions_;
  entry_count_ += shard.entry_count();
  records_ += records;
  foreign_ += shard.foreign_record_count();
  ended_ = std::max(ended_, now);
}

}  // namespace penstock::coordinator
