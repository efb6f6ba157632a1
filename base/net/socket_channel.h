// Plain TCP as a Channel. For those who accept connections: it shows Asio.
#pragma once

#include <memory>
#include <string>

#include <boost/asio/ip/tcp.hpp>

#include "base/aio/socket.h"
#include "base/net/channel.h"
#include "base/net/socket_buffers.h"
#include "base/net/socket_registry.h"

namespace penstock::net {

class SocketChannel final : public Channel {
 public:
  // Sets the socket non-blocking and TCP_NODELAY. The socket is in `registry` until it is closed.
  explicit SocketChannel(boost::asio::ip::tcp::socket socket,
                         std::shared_ptr<SocketRegistry> registry = nullptr,
                         const std::shared_ptr<SocketBufferBudget>& buffers = nullptr);
  ~SocketChannel() override;

  base::Result<IoStatus> try_read(std::span<std::uint8_t> into) override;
  base::Result<IoStatus> try_write(std::span<const iovec> parts, bool more) override;
  base::Result<IoStatus> try_send_file(int descriptor, std::int64_t position, std::size_t length) override;
  void wait_readable(std::function<void()> ready) override;
  void wait_writable(std::function<void()> ready) override;
  void close() override;
  void shut_down_writes() override;
  void abort() override;
  void acknowledge() override;
  void set_spared(bool is_spared) override;
  bool detach() override;
  // REQUIRES: `reactor` is an AsioReactor.
  void attach(aio::Reactor& reactor) override;
  const std::string& peer_host() const override { return peer_host_; }

 private:
  void unregister();

  const std::string peer_host_;
  aio::Socket socket_;
  std::shared_ptr<SocketRegistry> registry_;
  SocketBufferShare receive_buffer_;
  SocketBufferShare send_buffer_;
};

}  // namespace penstock::net
