#include "base/aio/socket_stream.h"

#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <coroutine>
#include <utility>

#include <boost/asio/io_context.hpp>

#include "base/aio/bulk_share.h"
#include "base/aio/sleep.h"
#include "base/aio/socket.h"

namespace penstock::aio {

namespace {

class SocketStream final : public Stream {
 public:
  SocketStream(AsioReactor& reactor, int descriptor, std::string peer)
      : reactor_(reactor), socket_(reactor.context(), descriptor), peer_(std::move(peer)) {}

  Task<base::Result<std::size_t>> read_some(std::span<std::uint8_t> buffer) override {
    if (buffer.empty()) co_return std::size_t{0};
    while (!is_closed() && unread_.empty()) {
      if (socket_.is_drained()) {
        co_await Readiness{*this, reader_, &Socket::wait_readable};
      } else if (must_yield()) {
        co_await yield(reactor_);
      }
      if (is_closed()) break;
      const bool is_buffered = buffer.size() < buffer_.size();
      const ssize_t count =
          socket_.receive(is_buffered ? buffer_ : buffer.first(std::min(buffer.size(), kBytesPerTurnMax)));
      if (count < 0 && (errno == EAGAIN || errno == EINTR)) continue;
      if (count < 0) co_return failure(errno, "read from ");
      moved_bytes_ += static_cast<std::size_t>(count);
      if (count == 0 || !is_buffered) co_return static_cast<std::size_t>(count);
      unread_ = base::ByteSpan(buffer_).first(static_cast<std::size_t>(count));
    }
    if (is_closed()) co_return base::fail(base::Errc::kCancelled, "read from " + peer_);
    const std::size_t count = std::min(buffer.size(), unread_.size());
    std::copy_n(unread_.begin(), count, buffer.begin());
    unread_ = unread_.subspan(count);
    co_return count;
  }

  Task<base::Result<>> write_all(base::ByteSpan bytes) override {
    while (!is_closed()) {
      if (bytes.empty()) co_return base::Result<>{};
      if (must_yield()) {
        co_await yield(reactor_);
        continue;
      }
      const ssize_t count =
          ::send(socket_.descriptor(), bytes.data(), std::min(bytes.size(), kBytesPerTurnMax), MSG_NOSIGNAL);
      if (count >= 0) {
        moved_bytes_ += static_cast<std::size_t>(count);
        bytes = bytes.subspan(static_cast<std::size_t>(count));
      } else if (errno == EAGAIN) {
        co_await Readiness{*this, writer_, &Socket::wait_writable};
      } else if (errno != EINTR) {
        // The caller may fail its other requests, whose continuations must not run inside this one's start.
        const int error_number = errno;
        co_await yield(reactor_);
        co_return failure(error_number, "write to ");
      }
    }
    co_return base::fail(base::Errc::kCancelled, "write to " + peer_);
  }

  void close() override {
    socket_.close();
    for (std::coroutine_handle<>* waiter : {&reader_, &writer_}) {
      if (*waiter) reactor_.post([handle = std::exchange(*waiter, nullptr)] { handle.resume(); });
    }
  }

  // After a plain close(), the kernel keeps sending unacknowledged bytes for minutes.
  void abort() override {
    const linger reset{.l_onoff = 1, .l_linger = 0};
    if (!is_closed()) ::setsockopt(socket_.descriptor(), SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
    close();
  }

 private:
  static constexpr int kOperationsPerTurnMax = 16;
  static constexpr std::size_t kBytesPerTurnMax = BulkShare::kSliceBytes;

  // Suspends until the socket is ready or the stream is closed.
  struct Readiness {
    SocketStream& stream;
    std::coroutine_handle<>& waiter;
    void (Socket::*wait)(std::function<void()>);

    bool await_ready() const noexcept { return false; }
    void await_suspend(std::coroutine_handle<> self) const {
      waiter = self;
      stream.operations_ = 0;
      stream.moved_bytes_ = 0;
      (stream.socket_.*wait)([slot = &waiter] { std::exchange(*slot, nullptr).resume(); });
    }
    void await_resume() const noexcept {}
  };

  bool is_closed() const { return socket_.descriptor() < 0; }

  bool must_yield() {
    if (++operations_ <= kOperationsPerTurnMax && moved_bytes_ < kBytesPerTurnMax) return false;
    moved_bytes_ = 0;
    operations_ = 0;
    return true;
  }

  std::unexpected<base::Error> failure(int error_number, const char* action) const {
    return base::fail(base::Error::from_errno(error_number, action + peer_));
  }

  AsioReactor& reactor_;
  Socket socket_;
  const std::string peer_;
  std::coroutine_handle<> reader_;
  std::coroutine_handle<> writer_;
  int operations_ = 0;           // It counts the system calls since the stream last waited or yielded.
  std::size_t moved_bytes_ = 0;  // It counts the bytes that those calls sent or received.
  base::ByteSpan unread_;        // It points into `buffer_`.
  std::array<std::uint8_t, 4096> buffer_;
};

}  // namespace

std::unique_ptr<Stream> make_socket_stream(AsioReactor& reactor, int descriptor, std::string peer) {
  return std::make_unique<SocketStream>(reactor, descriptor, std::move(peer));
}

}  // namespace penstock::aio
