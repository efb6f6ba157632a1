// A connected byte channel under a connection: plain TCP, or TLS over it.
//
// Calls never block. "Would block" is a value, and the matching wait tells when to try again.
// Threads: one reactor.
#pragma once

#include <sys/uio.h>

#include <cstdint>
#include <functional>
#include <span>
#include <string>

#include "base/error.h"

namespace penstock::aio {
class Reactor;
}

namespace penstock::net {

struct IoStatus {
  std::size_t bytes = 0;
  bool would_block = false;
  bool is_closed = false;  // By the peer.
  bool is_full = false;    // The socket took only a part of a file range, so the next write would block.
};

class Channel {
 public:
  virtual ~Channel() = default;
  virtual base::Result<IoStatus> try_read(std::span<std::uint8_t> into) = 0;
  // `more` says that more bytes follow at once: the kernel may hold a short packet back for them.
  virtual base::Result<IoStatus> try_write(std::span<const iovec> parts, bool more) = 0;
  virtual base::Result<IoStatus> try_send_file(int descriptor, std::int64_t position, std::size_t length) = 0;
  // One call-back each, dropped unrun by close().
  virtual void wait_readable(std::function<void()> ready) = 0;
  virtual void wait_writable(std::function<void()> ready) = 0;
  virtual void close() = 0;
  // Ends the stream to the peer after what has been written. Reading continues.
  virtual void shut_down_writes() {}
  // Sends a TCP reset, and discards unsent bytes. Call close() next.
  virtual void abort() {}
  // Acknowledges the received bytes at once, because the peer may hold back the next ones until then.
  virtual void acknowledge() {}
  // Sets whether this connection stays when its listener disconnects all clients but the spared ones.
  virtual void set_spared(bool /*is_spared*/) {}
  // Prepares the channel to move to another reactor, and drops its pending waits. Returns false, and changes
  // nothing, if it cannot move now. After true, only attach() or the destructor may be called, on any thread.
  virtual bool detach() { return false; }
  virtual void attach(aio::Reactor& /*reactor*/) {}
  // Returns whether the peer is waiting for work on another thread, such as a step of the TLS handshake.
  virtual bool is_busy() const { return false; }
  // "127.0.0.1", without port.
  virtual const std::string& peer_host() const = 0;
  // The subject of the trusted certificate that it has shown, or empty. Known once bytes have been read.
  virtual std::string peer_name() const { return {}; }
  // Returns whether that certificate has been revoked since the handshake.
  virtual bool is_peer_revoked() const { return false; }
};

}  // namespace penstock::net
