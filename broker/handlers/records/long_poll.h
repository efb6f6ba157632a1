// Counts the response memory that a fetch holds while it waits for records, and ends the wait early if that
// memory has run out. The consumer gets an ordinary response, and fetches again.
//
// A fetch that holds counted memory checks at regular times, so it gives way without a message between
// reactors, and its consumer cannot fetch in a tight loop. Smaller fetches have no timer.
//
// Threads: the reactor on which the fetch waits.
// Lifetime: It ends before its RequestContext.
#pragma once

#include <cstddef>
#include <optional>

#include "base/aio/cancel.h"
#include "base/aio/reactor.h"
#include "base/memory_budget.h"
#include "broker/handlers/handler.h"

namespace penstock::handlers {

class LongPoll {
 public:
  static constexpr base::Duration kCheckInterval = base::milliseconds(100);

  // Replaces the request's reservation with `bytes`, which may later grow to `bytes_max`. The token
  // `disconnected` belongs to `reactor`.
  LongPoll(const RequestContext& context, aio::Reactor& reactor, aio::CancelToken disconnected,
           std::size_t bytes, std::size_t bytes_max);
  ~LongPoll();
  LongPoll(const LongPoll&) = delete;
  LongPoll& operator=(const LongPoll&) = delete;

  void hold(std::size_t bytes);
  // The token is cancelled when the client disconnects or the fetch has to give way.
  aio::CancelToken ended() const { return ended_ ? ended_->token() : disconnected_; }

 private:
  void check_later();

  aio::Reactor& reactor_;
  const aio::CancelToken disconnected_;
  base::MemoryCharge charge_;
  std::optional<aio::CancelSource> ended_;  // It is absent if the fetch is too small to count.
  aio::CancelToken::Registration relay_;
  aio::TimerId timer_ = aio::TimerId::kNone;
};

}  // namespace penstock::handlers
