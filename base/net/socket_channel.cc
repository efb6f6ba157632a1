#include "base/net/socket_channel.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/sendfile.h>
#include <sys/socket.h>

#include <cerrno>
#include <utility>

#include <fmt/core.h>
#include <boost/asio/io_context.hpp>

#include "base/aio/asio_reactor.h"

namespace penstock::net {

using boost::asio::ip::tcp;

namespace {

// A peer that went away is an ordinary end, not an error.
base::Result<IoStatus> status_of(ssize_t result, const char* call, const std::string& peer,
                                 SocketBufferShare& buffer) {
  if (result > 0) buffer.transferred(static_cast<std::size_t>(result));
  if (result >= 0) return IoStatus{.bytes = static_cast<std::size_t>(result)};
  if (errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR) return IoStatus{.would_block = true};
  if (errno == ECONNRESET || errno == EPIPE || errno == ENOTCONN || errno == EBADF)
    return IoStatus{.is_closed = true};
  return base::fail(base::Error::from_errno(errno, fmt::format("{} {}", call, peer)));
}

std::string host_of_peer(const tcp::socket& socket) {
  boost::system::error_code code;
  const auto peer = socket.remote_endpoint(code);
  std::string host = code ? "unknown" : peer.address().to_string();
  // So a socket for both families shows a peer of IPv4. ACLs and quotas name it as it names itself.
  constexpr std::string_view kMapped = "::ffff:";
  if (host.starts_with(kMapped) && host.contains('.')) host.erase(0, kMapped.size());
  return host;
}

int take_descriptor(tcp::socket& socket) {
  boost::system::error_code code;
  socket.non_blocking(true, code);
  socket.set_option(tcp::no_delay(true), code);
  return socket.release(code);
}

}  // namespace

SocketChannel::SocketChannel(tcp::socket socket, std::shared_ptr<SocketRegistry> registry,
                             const std::shared_ptr<SocketBufferBudget>& buffers)
    : peer_host_(host_of_peer(socket)),
      socket_(boost::asio::query(socket.get_executor(), boost::asio::execution::context),
              take_descriptor(socket)),
      registry_(std::move(registry)),
      receive_buffer_(buffers, socket_.descriptor(), SocketBufferShare::Direction::kReceive),
      send_buffer_(buffers, socket_.descriptor(), SocketBufferShare::Direction::kSend) {
  if (registry_) registry_->add(socket_.descriptor());
}

SocketChannel::~SocketChannel() { unregister(); }

void SocketChannel::set_spared(bool is_spared) {
  if (registry_) registry_->set_spared(socket_.descriptor(), is_spared);
}

void SocketChannel::unregister() {
  if (const auto registry = std::exchange(registry_, nullptr)) registry->remove(socket_.descriptor());
}

base::Result<IoStatus> SocketChannel::try_read(std::span<std::uint8_t> into) {
  const ssize_t got = socket_.receive(into);
  if (got == 0) return IoStatus{.is_closed = true};
  return status_of(got, "read from", peer_host_, receive_buffer_);
}

base::Result<IoStatus> SocketChannel::try_write(std::span<const iovec> parts, bool more) {
  const int flags = MSG_NOSIGNAL | (more ? MSG_MORE : 0);
  // send() is cheaper, because the kernel has no header and no vector to copy.
  if (parts.size() == 1)
    return status_of(::send(socket_.descriptor(), parts[0].iov_base, parts[0].iov_len, flags), "write to",
                     peer_host_, send_buffer_);
  msghdr message{};
  message.msg_iov = const_cast<iovec*>(parts.data());
  message.msg_iovlen = parts.size();
  return status_of(::sendmsg(socket_.descriptor(), &message, flags), "write to", peer_host_, send_buffer_);
}

base::Result<IoStatus> SocketChannel::try_send_file(int descriptor, std::int64_t position,
                                                    std::size_t length) {
  off_t offset = position;
  const ssize_t sent = ::sendfile(socket_.descriptor(), descriptor, &offset, length);
  if (sent == 0 && length > 0) {
    return base::fail(base::Errc::kIo,
                      fmt::format("send to {}: unexpected end of file at position {}", peer_host_, position));
  }
  TRY_ASSIGN(IoStatus status, status_of(sent, "send to", peer_host_, send_buffer_));
  status.is_full = sent > 0 && status.bytes < length;
  return status;
}

void SocketChannel::wait_readable(std::function<void()> ready) { socket_.wait_readable(std::move(ready)); }

void SocketChannel::wait_writable(std::function<void()> ready) { socket_.wait_writable(std::move(ready)); }

void SocketChannel::close() {
  unregister();
  socket_.close();
}

void SocketChannel::shut_down_writes() { ::shutdown(socket_.descriptor(), SHUT_WR); }

void SocketChannel::abort() { reset_connection(socket_.descriptor()); }

void SocketChannel::acknowledge() {
  const int is_enabled = 1;
  (void)::setsockopt(socket_.descriptor(), IPPROTO_TCP, TCP_QUICKACK, &is_enabled, sizeof is_enabled);
}

bool SocketChannel::detach() {
  socket_.detach();
  return true;
}

void SocketChannel::attach(aio::Reactor& reactor) {
  socket_.attach(dynamic_cast<aio::AsioReactor&>(reactor).context());
}

}  // namespace penstock::net
