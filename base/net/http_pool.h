// Keeps idle connections to one HTTP server for reuse.
//
// Threads: one reactor.
// Lifetime: the reactor and the transport outlive the pool, and the pool outlives its leases.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/aio/cancel.h"
#include "base/aio/reactor.h"
#include "base/aio/transport.h"

namespace penstock::net {

class HttpPool {
 public:
  // A connection for one exchange. Reads and writes have no deadline of their own, so the lease ends them by
  // aborting the stream when it times out or is cancelled.
  class Lease {
   public:
    Lease(HttpPool& pool, std::unique_ptr<aio::Stream> stream, bool is_reused, base::Duration timeout,
          const aio::CancelToken& cancel);
    ~Lease();
    Lease(const Lease&) = delete;
    Lease& operator=(const Lease&) = delete;

    aio::Stream& stream() { return *stream_; }
    // If a reused connection fails before any response, the server has probably closed it while it was idle.
    bool is_reused() const { return is_reused_; }
    bool has_timed_out() const { return has_timed_out_; }
    // Restarts the timeout.
    void note_progress() { deadline_ = pool_.reactor_.now() + timeout_; }
    void abort();
    // Makes the destructor return the connection to the pool, unless it was aborted.
    void allow_reuse() { allows_reuse_ = true; }

   private:
    void watch();

    HttpPool& pool_;
    std::unique_ptr<aio::Stream> stream_;
    const bool is_reused_;
    const base::Duration timeout_;
    base::MonoTime deadline_;
    aio::TimerId timer_ = aio::TimerId::kNone;
    bool has_timed_out_ = false;
    bool is_aborted_ = false;
    bool allows_reuse_ = false;
    aio::CancelToken::Registration on_cancel_;
  };

  static constexpr std::size_t kIdleConnectionsMax = 64;
  // S3 closes idle connections after about 20 seconds.
  static constexpr base::Duration kIdleTimeMax = base::seconds(15);
  // Connecting cannot be cancelled, so this also bounds the delay of a shutdown.
  static constexpr base::Duration kConnectTimeMax = base::seconds(5);

  HttpPool(aio::Reactor& reactor, aio::Transport& transport, std::string host, std::uint16_t port);
  ~HttpPool();

  // ERRORS: those of the transport.
  aio::Task<base::Result<std::unique_ptr<Lease>>> acquire(base::Duration timeout, aio::CancelToken cancel);
  void close_idle_connections();

 private:
  struct Idle {
    std::unique_ptr<aio::Stream> stream;
    base::MonoTime since;
  };

  aio::Reactor& reactor_;
  aio::Transport& transport_;
  const std::string host_;
  const std::uint16_t port_;
  std::vector<Idle> idle_;  // The most recently used one is last.
};

}  // namespace penstock::net
