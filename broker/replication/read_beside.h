// Reading of a partition's log that waits for the disk: on the blocking pool, on a view, while its reactor
// goes on.
#pragma once

#include <type_traits>
#include <utility>

#include "base/aio/sleep.h"
#include "base/aio/task.h"
#include "broker/replication/disk_reads.h"
#include "broker/replication/partition_set.h"
#include "broker/storage/log_view.h"

namespace penstock::replication {

// Runs `read(view)`, which returns a Result, on the log as it is now. What it found counts when the partition
// has the same leader epoch and was not truncated meanwhile; else it is read again, as it is when a segment
// was replaced. So `read` changes nothing. An I/O error takes the partition offline, and damage is reported.
// `kind`: in whose places it waits for the disk. ERRORS: those of `read`; kTimedOut (no place `until` then),
// kNotFound (no such partition here), kUnavailable (the log changes too fast). Threads: awaited on the set's
// reactor.
template <typename Read>
aio::Task<std::invoke_result_t<Read&, const storage::LogView&>> read_beside(
    PartitionSet& set, PartitionKey key, ReadPlaces DiskReads::* kind, Read read,
    base::MonoTime until = base::MonoTime::max()) {
  constexpr int kTriesMax = 5;
  for (int i = 0; i < kTriesMax; ++i) {
    Partition* partition = set.find(key);
    if (partition == nullptr)
      co_return base::fail(base::Errc::kNotFound, "this broker does not host the partition");
    const LogStamp stamp = partition->stamp();
    auto work = [&read, view = partition->log().view()]() mutable {
      const storage::LogView held = std::move(view);  // Let go of there.
      return read(held);
    };
    auto found = co_await run_read(set.disk_reads(), kind, set.reactor(), std::move(work), until);
    partition = set.find(key);
    if (partition == nullptr)
      co_return base::fail(base::Errc::kNotFound, "this broker does not host the partition");
    if (partition->stamp() != stamp) continue;
    if (!found && found.error().code() == base::Errc::kConflict) continue;
    if (!found && found.error().code() == base::Errc::kIo) partition->fail(found.error());
    if (!found && found.error().code() == base::Errc::kCorrupt) set.report_damage(key);
    co_return found;
  }
  co_return base::fail(base::Errc::kUnavailable, "the log changed during every attempt to read it");
}

}  // namespace penstock::replication
