// Reads a shard's state from its log, piece by piece, and knows how far it is. The first pieces may be read
// as a standby, which gets what is committed while another broker leads, and the rest as the leader.
//
// What is committed stays so, and therefore nothing that a standby has replayed is ever taken back by the
// truncations of a follower. Where the log loses something committed all the same (an unclean election, a
// disk that was lost), where its start has passed the standby, or where compaction may have dropped deletions
// that the standby has not seen, the shard is dropped and the log is read from its start.
//
// Lifetime: the log outlives it.
// Threads: the shard's reactor. The records are replayed on the blocking pool, so nobody may touch the shard
//   while advance() or follow() runs.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string_view>

#include "base/aio/cancel.h"
#include "base/aio/reactor.h"
#include "base/aio/task.h"
#include "base/clock.h"
#include "base/error.h"
#include "broker/coordinator/runtime/coordinator_log.h"
#include "kafka/ids.h"

namespace penstock::coordinator {

class Shard;

class ShardLoader {
 public:
  struct Parts {
    aio::Reactor& reactor;
    CoordinatorLog& log;
    std::size_t buffer_bytes = 0;  // Of a piece.
    std::function<std::unique_ptr<Shard>()> make_shard;
  };
  explicit ShardLoader(Parts parts);
  ~ShardLoader();
  ShardLoader(const ShardLoader&) = delete;
  ShardLoader& operator=(const ShardLoader&) = delete;

  // Null before the first piece.
  Shard* shard() const { return shard_.get(); }
  // That were replayed, all in all.
  std::uint64_t record_count() const { return record_count_; }

  // Replays the next piece, of each key the newest record only. False: there was none; the shard is there
  // now, and has all that the leader has. ERRORS: those of the log; kCorrupt and kUnsupported naming the
  // offset. After an error the next call goes on.
  aio::Task<base::Result<bool>> advance();
  // The same for a standby. False: it has all that was committed when it was asked. The shard of an empty log
  // is not made. ERRORS: also those of read_committed().
  aio::Task<base::Result<bool>> follow(aio::CancelToken hurry);
  // Resumes when there is perhaps more for a standby, or once `hurry` is cancelled.
  aio::Task<> wait_for_more(aio::CancelToken hurry);
  // What is committed and not yet replayed: a number of offsets.
  std::int64_t lag() const;

  // The shard is gone, and the log is read from its start. May take a second.
  void forget();

 private:
  using Reader = CoordinatorLog::Reader;
  // Whether what was replayed is what the log begins with.
  bool is_continued(const CoordinatorLog::Bounds& log, std::int64_t wall_ms) const;
  aio::Task<> begin_anew(const CoordinatorLog::Bounds& log, std::int64_t wall_ms);
  CoordinatorLog::Consumer replay_from(kafka::Offset from, std::int64_t wall_ms);

  const Parts parts_;
  std::unique_ptr<Shard> shard_;
  kafka::Offset position_{0};  // All below is replayed.
  kafka::Offset seen_{0};      // A standby has found nothing between that and this.
  std::uint64_t history_ = 0;  // Of the log. 0: none of it is replayed.
  std::int64_t whole_ms_ = 0;  // When it last had all that there was, or began.
  std::uint64_t record_count_ = 0;
};

// What the shards that this broker took over together have loaded: one line in the log for all of them.
//
// Lifetime: shared by those that still load; the line is written when the last of them lets go.
// Threads: any.
class LoadReport {
 public:
  // `entries`: what they hold, in the log's words.
  LoadReport(std::string_view entries, base::MonoTime begun)
      : entries_(entries), begun_(begun), ended_(begun) {}
  ~LoadReport();
  LoadReport(const LoadReport&) = delete;
  LoadReport& operator=(const LoadReport&) = delete;

  void add(const Shard& shard, std::uint64_t records, base::MonoTime now);

 private:
  std::mutex mutex_;
  const std::string_view entries_;
  const base::MonoTime begun_;
  base::MonoTime ended_;
  std::size_t partitions_ = 0;
  std::size_t entry_count_ = 0;
  std::uint64_t records_ = 0;
  std::uint64_t foreign_ = 0;
};

}  // namespace penstock::coordinator
