// Represents the fetches of a follower at the log end, which its session serves without a read.
//
// Lifetime: IsrState refers to it from begin_idle() until end_idle() or an interrupt.
// Threads:  the partition's reactor.
#pragma once

#include "base/clock.h"

namespace penstock::replication {

class IdleFollower {
 public:
  virtual ~IdleFollower() = default;
  // Returns when the session's latest fetch arrived.
  virtual base::MonoTime fetched_at() const = 0;
  // Makes the session read the partition again.
  virtual void interrupt() = 0;
  // Does the same, but lets partitions with records go first. Never call it for a fetch of the session
  // itself.
  virtual void interrupt_later() = 0;
};

}  // namespace penstock::replication
