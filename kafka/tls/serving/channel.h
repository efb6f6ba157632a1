// A server's side of TLS over another channel.
//
// The handshake runs within the first reads, its arithmetic beside the reactor. Bytes count as written once
// all that was made of them has left; until then a write would block, and the next one must begin with the
// same bytes. An idle channel holds no buffer. Threads: one reactor.
#pragma once

#include <functional>
#include <memory>

#include "base/aio/reactor.h"
#include "base/aio/slot_queue.h"
#include "base/net/channel.h"
#include "kafka/tls/context.h"
#include "kafka/tls/user_certificate.h"

namespace penstock::net {

aio::SlotQueue make_handshake_queue();

// What a port speaks just now. Threads: any.
struct TlsPort {
  // Null: no TLS.
  std::function<std::shared_ptr<const kafka::TlsContext>()> context;
  // Whether it also takes who does not begin with TLS' hello. Once it does not, their connections end at the
  // next read.
  std::function<bool()> takes_plain;
  // Runs a step of a handshake on another thread. A channel has one of them waiting at most.
  std::function<void(aio::Reactor::Work)> beside;
  // Returns a check against the current revocations, which may outlive the port. It is optional.
  std::function<kafka::RevocationCheck()> revocations{};
  // New handshakes wait here. One that has sent its ServerHello does not wait again.
  aio::SlotQueue handshakes = make_handshake_queue();
};

std::unique_ptr<Channel> make_tls_channel(std::unique_ptr<Channel> inner, aio::Reactor& reactor,
                                          std::shared_ptr<const TlsPort> port);

}  // namespace penstock::net
