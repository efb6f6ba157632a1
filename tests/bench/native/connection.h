// Provides an epoll loop and connections that exchange Kafka's size-prefixed frames, with or without TLS.
// They avoid base/aio, so that tuning the broker changes neither the load nor the floor.
//
// Lifetime: a connection must outlive the call of EventLoop::run_once() in which it closes.
// Bounds: a frame has at most 128 MiB. The callers bound the output by their requests in flight.
// Errors and threads: see program.h.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <span>
#include <string>

#include <openssl/types.h>

#include "base/bytes.h"
#include "kafka/records_ref.h"

namespace penstock::bench {

class EventLoop {
 public:
  using Handler = std::function<void(std::uint32_t events)>;

  EventLoop();
  // Calls epoll_ctl. The handler must stay at its address until the descriptor is closed.
  void watch(int operation, int descriptor, std::uint32_t events, Handler* handler) const;
  // Waits once, at most until the deadline, and calls the handlers of the descriptors that are ready.
  void run_once(std::int64_t deadline_ns) const;

 private:
  int epoll_;
};

using TlsContext = std::shared_ptr<SSL_CTX>;

// An empty file name gives a null context. Both sides use TLS 1.3 with the cipher suite that Java prefers.
TlsContext tls_client_context(const std::string& ca_file, const std::string& key_and_certificate_file);
TlsContext tls_server_context(const std::string& key_and_certificate_file);

// Returns a connected socket. It retries for ten seconds while the IPv4 address refuses connections.
int connect_to(const std::string& host, int port);
int listen_on_loopback(int port);

class Connection {
 public:
  // The frame has no size prefix, and is valid during the call.
  using FrameHandler = std::function<void(std::span<std::uint8_t> frame)>;
  enum class Side : std::uint8_t { kClient, kServer };

  // Takes over the socket. `tls` is null for plaintext. A client fails when the server disconnects.
  Connection(const EventLoop& loop, int socket, Side side, SSL_CTX* tls, FrameHandler on_frame);
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;
  ~Connection();

  // Queues a frame. Pieces in memory are copied, and file ranges are sent with sendfile.
  void write_frame(base::ByteSpan message, std::span<const kafka::RecordsPiece> pieces = {});
  // Sends as much as the socket accepts, and the rest when it becomes writable.
  void flush();
  bool is_closed() const { return socket_ < 0; }

 private:
  void receive();
  void deliver_frames();
  void write_records(const kafka::RecordsRef& records);
  bool send_some();
  // Returns the bytes that a socket or TLS call transferred, or 0 if it would block or the peer is gone.
  std::size_t transferred(std::int64_t result);
  void close();

  const EventLoop& loop_;
  int socket_;
  Side side_;
  SSL* tls_ = nullptr;
  FrameHandler on_frame_;
  EventLoop::Handler on_events_;
  base::Bytes input_;
  std::size_t received_ = 0;
  base::ByteWriter output_;
  std::size_t sent_ = 0;
  std::deque<kafka::RecordsPiece> file_ranges_;  // Their positions refer to output_.
  bool is_blocked_ = false;
};

}  // namespace penstock::bench
