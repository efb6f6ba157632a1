// CleanupToken: lets a call that removes a temporary object finish after its caller has been cancelled.
//
// Threads: one reactor.
#pragma once

#include "base/aio/cancel.h"
#include "base/aio/reactor.h"

namespace penstock::objects {

class CleanupToken {
 public:
  // An unresponsive store delays a shutdown by this long.
  static constexpr base::Duration kGracePeriod = base::seconds(2);

  CleanupToken(aio::Reactor& reactor, const aio::CancelToken& cancel)
      : reactor_(reactor), registration_(cancel.on_cancel([this] {
          timer_ = reactor_.call_after(kGracePeriod, [source = source_]() mutable { source.cancel(); });
        })) {}
  CleanupToken(const CleanupToken&) = delete;
  CleanupToken& operator=(const CleanupToken&) = delete;
  ~CleanupToken() { reactor_.cancel(timer_); }

  // It is cancelled one grace period after `cancel`, or after the construction if that came later.
  aio::CancelToken token() const { return source_.token(); }

 private:
  aio::Reactor& reactor_;
  aio::CancelSource source_;
  aio::TimerId timer_ = aio::TimerId::kNone;
  aio::CancelToken::Registration registration_;
};

}  // namespace penstock::objects
