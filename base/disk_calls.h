// How long the machine's disk takes: PosixDisk says here when a call begins and ends.
//
// Writes go to the page cache, and are so many and so quick that they are timed by the kernel's coarse clock.
// Its ticks of a few milliseconds fall into them by chance, so the sum is right over many.
//
// Threads: any; one call at a time on each.
#pragma once

#include <cstdint>

#include "base/clock.h"

namespace penstock::base {

class DiskCall {
 public:
  enum Kind : std::uint8_t { kRead, kWrite, kFlush };
  explicit DiskCall(Kind kind);
  ~DiskCall();  // Leaves errno as it is.
  DiskCall(const DiskCall&) = delete;
  DiskCall& operator=(const DiskCall&) = delete;

 private:
  const Kind kind_;
  const Duration begin_;
};

// Excludes the later calls of this thread from all measurements, because they go to another device.
void ignore_disk_calls_of_this_thread();

// A disk that hangs ends no call, and shows only here. Zero when none is under way.
Duration oldest_disk_call();

struct DiskActivity {
  Duration oldest_call{};
  // These are totals since the process started.
  std::int64_t writes = 0;
  Duration write_time{};
};
DiskActivity disk_activity();

}  // namespace penstock::base
