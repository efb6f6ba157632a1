// The smaller controllers: claims become bound directories, old events leave.
//
// Threads: one reactor.
#pragma once

#include <deque>
#include <string>
#include <utility>

#include "base/aio/cancel.h"
#include "base/aio/gate.h"
#include "base/aio/reactor.h"
#include "base/aio/task.h"
#include "operator/local/objects.h"
#include "operator/local/pod_plan.h"

namespace penstock::local {

inline constexpr std::size_t kEventsMax = 1000;

// Claims get a directory and become Bound; a deleted one keeps its directory while a pod uses it that has
// started.
//
// The directory is deleted on the blocking pool, because that can take minutes. The PVC stays until that has
// succeeded, so a new PVC of its name never gets the old files.
class Claims {
 public:
  Claims(aio::Reactor& reactor, Objects& objects, HostPaths paths)
      : reactor_(reactor), objects_(objects), paths_(std::move(paths)) {}

  void reconcile();
  // Waits for a running deletion, but leaves its PVC to the next start.
  aio::Task<> stop();

 private:
  struct Release {
    ObjectKey key;
    std::string uid;
  };

  aio::Task<> release_first();

  aio::Reactor& reactor_;
  Objects& objects_;
  const HostPaths paths_;
  std::deque<Release> releases_;  // It has at most one entry for each name, which stays until it succeeds.
  bool is_deleting_ = false;      // One deletion runs at a time, so that the journal has a thread too.
  aio::CancelSource stopping_;
  aio::Gate gate_;
};

// When there are more than kEventsMax events, the oldest leave, and a tenth more of them than need be: else
// each further event would be another look at all of them.
void trim_events(Objects& objects);

}  // namespace penstock::local
