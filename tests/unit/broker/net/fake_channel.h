// A channel whose other end is the test.
#pragma once

#include <algorithm>
#include <cstring>

#include "base/net/channel.h"

namespace penstock::net {

// The far end of a connection: what the client sent and what it has received.
struct FarEnd {
  std::string to_server;
  bool has_client_closed = false;
  std::string to_client;
  std::size_t write_room = SIZE_MAX;  // How much the client still takes.
  bool is_closed = false;
  bool has_end_of_stream = false;
  bool is_busy = false;
  bool is_movable = false;
  aio::Reactor* reactor = nullptr;  // The channel was last attached to it.
  std::size_t writes = 0;
  std::size_t acknowledgements = 0;
  std::function<void()> on_readable;
  std::function<void()> on_writable;
};

class FakeChannel final : public Channel {
 public:
  explicit FakeChannel(FarEnd& wire) : wire_(wire) {}
  base::Result<IoStatus> try_read(std::span<std::uint8_t> into) override {
    const std::size_t n = std::min(into.size(), wire_.to_server.size());
    if (n == 0)
      return IoStatus{.would_block = !wire_.has_client_closed, .is_closed = wire_.has_client_closed};
    std::memcpy(into.data(), wire_.to_server.data(), n);
    wire_.to_server.erase(0, n);
    return IoStatus{.bytes = n};
  }
  base::Result<IoStatus> try_write(std::span<const iovec> parts, bool) override {
    ++wire_.writes;
    std::size_t done = 0;
    for (const iovec& part : parts) {
      const std::size_t n = std::min(part.iov_len, wire_.write_room);
      wire_.to_client.append(static_cast<const char*>(part.iov_base), n);
      wire_.write_room -= n;
      done += n;
    }
    if (done == 0) return IoStatus{.would_block = true};
    return IoStatus{.bytes = done};
  }
  base::Result<IoStatus> try_send_file(int, std::int64_t, std::size_t length) override {
    ++wire_.writes;
    const std::size_t n = std::min(length, wire_.write_room);
    wire_.write_room -= n;
    return IoStatus{.bytes = n, .would_block = n == 0, .is_full = n < length};
  }
  void wait_readable(std::function<void()> ready) override { wire_.on_readable = std::move(ready); }
  void wait_writable(std::function<void()> ready) override { wire_.on_writable = std::move(ready); }
  void close() override {
    wire_.is_closed = true;
    wire_.on_readable = nullptr;
    wire_.on_writable = nullptr;
  }
  void shut_down_writes() override { wire_.has_end_of_stream = true; }
  void acknowledge() override { ++wire_.acknowledgements; }
  bool detach() override {
    if (wire_.is_movable) wire_.on_readable = wire_.on_writable = nullptr;
    return wire_.is_movable;
  }
  void attach(aio::Reactor& reactor) override { wire_.reactor = &reactor; }
  bool is_busy() const override { return wire_.is_busy; }
  const std::string& peer_host() const override { return host_; }

 private:
  FarEnd& wire_;
  const std::string host_ = "client";
};

}  // namespace penstock::net
