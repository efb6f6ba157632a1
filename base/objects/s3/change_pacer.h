// Keeps the changes of one object a second apart. Google Cloud Storage throttles faster ones, such as the
// deletion of a probe or a lock that was just written. Source: its "Quotas & limits".
//
// Bounds:  it remembers the keys that changed within one second.
// Threads: one reactor.
#pragma once

#include <map>
#include <span>
#include <string>

#include "base/aio/sleep.h"
#include "base/objects/object_store.h"

namespace penstock::objects::s3 {

class ChangePacer {
 public:
  explicit ChangePacer(aio::Reactor& reactor) : reactor_(reactor) {}

  // Waits until all these objects may change. ERRORS: kCancelled.
  aio::Task<StoreResult<>> wait(std::span<const std::string> keys, aio::CancelToken cancel) const;
  void on_changed(std::span<const std::string> keys);

 private:
  aio::Reactor& reactor_;
  std::map<std::string, base::MonoTime> allowed_at_;
};

}  // namespace penstock::objects::s3
