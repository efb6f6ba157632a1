// Selects the requests that get a retriable error after another broker has fallen silent. librdkafka would
// wait a minute for that broker, but after such an error it requests metadata until it gets a response.
// docs/adr/0038-isolated-leaders.md has the design.
//
// Threads: Any thread may call any function.
// Bounds: A connection gets one error for each announcement, and a broker closes 500 connections per second.
#pragma once

#include <atomic>

#include "base/clock.h"
#include "broker/handlers/handler.h"

namespace penstock::handlers {

class RefreshPrompts {
 public:
  // After its default socket.timeout.ms, librdkafka refreshes its metadata without a prompt.
  static constexpr base::Duration kLifetime = base::seconds(60);
  static constexpr base::Duration kCloseInterval = base::milliseconds(2);

  void announce(base::MonoTime now) { announced_at_ = now; }

  // Returns whether the request's connection has not been prompted since the last announcement.
  static bool is_due(const RequestContext& context);
  // Returns whether this request gets the error. `closes` says that its connection is then closed.
  // REQUIRES: is_due(context).
  static bool take(const RequestContext& context, bool closes);

 private:
  std::atomic<base::MonoTime> announced_at_ = base::MonoTime::min();
  std::atomic<base::MonoTime> next_close_at_ = base::MonoTime::min();
};

}  // namespace penstock::handlers
