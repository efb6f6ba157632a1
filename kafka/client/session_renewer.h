// Authenticates a spare stream shortly before a SASL session must be renewed, and returns it from the next
// connect() to that address. Requests then wait neither for a token nor for TLS and SASL. If the spare is
// late or fails, connect() opens a stream as usual.
//
// Threads: one reactor.
// Lifetime: the owner calls close(), closes the streams, and then closes the gate.
// Bounds: each stream gets at most one spare, which is closed if it stays unused for 20 seconds.
#pragma once

#include <list>
#include <memory>
#include <string>

#include "base/aio/cancel.h"
#include "base/aio/gate.h"
#include "base/aio/reactor.h"
#include "base/aio/transport.h"
#include "kafka/client/endpoint.h"

namespace penstock::kafka {

class SessionRenewer final : public aio::Transport {
 public:
  SessionRenewer(aio::Reactor& reactor, aio::Transport& secure, aio::Gate& gate,
                 base::Duration connect_timeout)
      : reactor_(reactor), secure_(secure), gate_(gate), connect_timeout_(connect_timeout) {}

  aio::Task<base::Result<std::unique_ptr<aio::Stream>>> connect(std::string host, std::uint16_t port,
                                                                base::MonoTime deadline) override;
  // Closes the spares.
  void close() { closing_.cancel(); }

 private:
  struct Spare {
    Endpoint endpoint;
    std::unique_ptr<aio::Stream> stream;  // It is null once it is taken.
  };

  aio::Task<> prepare_spare(Endpoint endpoint, base::MonoTime renewal_time, aio::CancelToken session_closed);

  aio::Reactor& reactor_;
  aio::Transport& secure_;
  aio::Gate& gate_;
  const base::Duration connect_timeout_;
  std::list<Spare> spares_;
  aio::CancelSource closing_;
};

}  // namespace penstock::kafka
