#include "kafka/tls/serving/channel.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include <fmt/core.h>

#include "base/aio/gate.h"
#include "base/limit_delay.h"
#include "base/metrics.h"
#include "kafka/tls/engine.h"

namespace penstock::net {

using base::Errc;
using base::fail;
using base::Result;

namespace {

base::Counter shaken("penstock_tls_handshakes_total{outcome=\"done\"}",
                     "TLS handshakes on incoming connections, by outcome: done (succeeded) or failed.");
base::Counter failed("penstock_tls_handshakes_total{outcome=\"failed\"}",
                     "TLS handshakes on incoming connections, by outcome: done (succeeded) or failed.");

constexpr std::uint8_t kHello = 0x16;  // No frame that a broker takes begins with it, and no HTTP.
constexpr std::size_t kRecordBytes = 16 << 10;
constexpr std::size_t kChunkBytes = 8 * kRecordBytes;
constexpr std::size_t kChunkCostBytes = 1024;  // More than TLS adds to a chunk.
constexpr std::size_t kHandshakeBytesMax = 64 << 10;
constexpr std::size_t kReadsMax = 8;  // For one try_read(): records may hold nothing.
// This many keep the workers busy, and are done within a fraction of a second.
constexpr std::size_t kHandshakesAtOnceMax = 32;
constexpr std::size_t kHandshakesWaitingMax = 10'000;
constexpr base::Duration kHandshakeWaitMax = base::seconds(30);
constexpr IoStatus kWait{.would_block = true};

// For the length of one call.
std::span<std::uint8_t> scratch() {
  thread_local base::Bytes bytes(kChunkBytes);
  return bytes;
}

class TlsChannel final : public Channel {
 public:
  TlsChannel(std::unique_ptr<Channel> inner, aio::Reactor& reactor, std::shared_ptr<const TlsPort> port)
      : inner_(std::move(inner)), reactor_(&reactor), port_(std::move(port)) {}
  ~TlsChannel() override {
    *self_ = nullptr;
    closed_.cancel();
  }

  Result<IoStatus> try_read(std::span<std::uint8_t> into) override {
    if (state_ == State::kNew) return begin(into);
    if (state_ == State::kPlain) return port_->takes_plain() ? inner_->try_read(into) : refuse_plain();
    if (state_ == State::kBeside) return kWait;
    TRY_ASSIGN(const IoStatus sent, send());
    if (failure_) return fail(*failure_);
    if (sent.is_closed) return sent;
    return state_ == State::kOpen ? decrypt(into) : shake_hands();
  }

  Result<IoStatus> try_write(std::span<const iovec> parts, bool more) override {
    if (state_ == State::kPlain) return inner_->try_write(parts, more);
    if (taken_ == 0) TRY(encrypt(gather(parts)));
    return send_taken();
  }

  // The range is in the page cache, as it must be for sendfile.
  Result<IoStatus> try_send_file(int descriptor, std::int64_t position, std::size_t length) override {
    if (state_ == State::kPlain) return inner_->try_send_file(descriptor, position, length);
    if (taken_ == 0 && length > 0) {
      const ssize_t count = ::pread(descriptor, scratch().data(), std::min(length, write_bytes_), position);
      if (count < 0) return fail(base::Error::from_errno(errno, "read a file to send to " + peer_host()));
      if (count == 0)
        return fail(Errc::kIo,
                    fmt::format("send to {}: unexpected end of file at position {}", peer_host(), position));
      TRY(encrypt(scratch().first(static_cast<std::size_t>(count))));
    }
    return send_taken();
  }

  void wait_readable(std::function<void()> ready) override {
    if (state_ == State::kBeside) {
      ready_ = std::move(ready);
    } else if (failure_ || !unread_.empty() ||
               (state_ == State::kOpen && (engine_->has_pending() || engine_->is_ended()))) {
      // The socket knows nothing of it.
      reactor_->post([self = self_, ready = std::move(ready)] {
        if (*self != nullptr) ready();
      });
    } else if (engine_ && !has_read_ && !engine_->out().empty()) {
      inner_->wait_writable(std::move(ready));  // The client waits for the rest of our handshake.
    } else {
      inner_->wait_readable(std::move(ready));
    }
  }

  void wait_writable(std::function<void()> ready) override { inner_->wait_writable(std::move(ready)); }

  void close() override {
    if (std::exchange(*self_, nullptr) == nullptr) return;
    closed_.cancel();
    if (state_ == State::kOpen) {
      engine_->end();
      (void)send();
    }
    inner_->close();
    const auto dropped = std::exchange(ready_, nullptr);  // It may be all that keeps our owner.
  }

  void shut_down_writes() override { inner_->shut_down_writes(); }
  void abort() override { inner_->abort(); }
  void acknowledge() override { inner_->acknowledge(); }
  void set_spared(bool is_spared) override { inner_->set_spared(is_spared); }

  bool detach() override {
    if ((state_ != State::kOpen && state_ != State::kPlain) || !inner_->detach()) return false;
    // This drops a callback that was posted. Buffered bytes move along, and the next wait finds them.
    *self_ = nullptr;
    self_ = std::make_shared<TlsChannel*>(this);
    return true;
  }

  void attach(aio::Reactor& reactor) override {
    reactor_ = &reactor;
    inner_->attach(reactor);
  }

  bool is_busy() const override { return state_ == State::kBeside; }
  const std::string& peer_host() const override { return inner_->peer_host(); }
  std::string peer_name() const override { return state_ == State::kOpen ? engine_->peer_name() : ""; }

  bool is_peer_revoked() const override {
    return state_ == State::kOpen && user_certificate_ && port_->revocations()(*user_certificate_);
  }

 private:
  enum class State { kNew, kPlain, kHandshake, kBeside, kOpen };

  static Result<IoStatus> refuse_plain() {
    return fail(Errc::kPermissionDenied,
                "TLS handshake failed: the listener requires TLS, but the client sent plaintext");
  }

  Result<IoStatus> begin(std::span<std::uint8_t> into) {
    TRY_ASSIGN(const IoStatus got, inner_->try_read(into.first(std::min(into.size(), kRecordBytes))));
    if (got.bytes == 0) return got;
    if (into[0] != kHello && port_->takes_plain()) {
      state_ = State::kPlain;
      return got;
    }
    if (into[0] != kHello) {
      // The alert "unexpected message", by which clients tell their users what is wrong.
      std::uint8_t alert[] = {0x15, 3, 3, 0, 2, 2, 10};
      const iovec part{alert, sizeof alert};
      (void)inner_->try_write({&part, 1}, false);
      return refuse_plain();
    }
    auto context = port_->context();
    if (!context)
      return fail(Errc::kPermissionDenied,
                  "TLS handshake failed: TLS is not currently enabled on this listener");
    engine_ = kafka::TlsEngine::accept(std::move(context));
    return step_beside(into.first(got.bytes));
  }

  Result<IoStatus> shake_hands() {
    TRY_ASSIGN(const IoStatus got, inner_->try_read(scratch().first(kRecordBytes)));
    return got.bytes == 0 ? got : step_beside(scratch().first(got.bytes));
  }

  Result<IoStatus> step_beside(base::ByteSpan heard) {
    if (handshake_bytes_ > kHandshakeBytesMax)
      return fail(Errc::kLimitExceeded, "the TLS handshake exceeds the size limit");
    handshake_bytes_ += heard.size();
    state_ = State::kBeside;
    base::Bytes bytes(heard.begin(), heard.end());
    if (has_responded_) {
      submit_step(std::move(bytes), nullptr);
    } else {
      aio::start_detached(queue_step(std::move(bytes)));
    }
    return kWait;
  }

  aio::Task<> queue_step(base::Bytes bytes) {
    const aio::CancelToken closed = closed_.token();
    auto slot = co_await port_->handshakes.acquire(*reactor_, peer_host(),
                                                   reactor_->now() + kHandshakeWaitMax, closed);
    if (closed.is_cancelled()) co_return;  // The channel may have been destroyed.
    if (!slot) co_return abandon({Errc::kTimedOut, "TLS handshake failed: too many handshakes are waiting"});
    // Only a read shows whether the client has given up meanwhile.
    const auto more = inner_->try_read(scratch().first(kRecordBytes));
    if (!more) co_return abandon(more.error());
    if (more->is_closed)
      co_return abandon({Errc::kUnavailable, "TLS handshake failed: the client disconnected"});
    const auto added = scratch().first(more->bytes);
    bytes.insert(bytes.end(), added.begin(), added.end());
    handshake_bytes_ += added.size();
    submit_step(std::move(bytes), std::move(slot));
  }

  void abandon(const base::Error& error) { stepped(std::move(engine_), fail(error), {}); }

  // The engine goes along, and comes back unless the channel has gone.
  void submit_step(base::Bytes bytes, aio::SlotQueue::Slot slot) {
    kafka::RevocationCheck is_revoked = port_->revocations ? port_->revocations() : nullptr;
    port_->beside([weak = std::weak_ptr(self_), &reactor = *reactor_, engine = std::move(engine_),
                   bytes = std::move(bytes), slot = std::move(slot),
                   is_revoked = std::move(is_revoked)]() mutable {
      if (weak.expired()) return;
      base::ByteSpan input(bytes);
      auto is_done = engine->handshake(input, is_revoked);
      reactor.post([weak, engine = std::move(engine), is_done,
                    rest = base::Bytes(input.begin(), input.end())]() mutable {
        const auto self = weak.lock();
        if (self && *self != nullptr) (*self)->stepped(std::move(engine), is_done, std::move(rest));
      });
    });
  }

  void stepped(std::unique_ptr<kafka::TlsEngine> engine, const Result<bool>& is_done, base::Bytes rest) {
    engine_ = std::move(engine);
    has_responded_ = has_responded_ || !engine_->out().empty();
    state_ = is_done.value_or(false) ? State::kOpen : State::kHandshake;
    if (state_ == State::kOpen) {
      shaken.add();
      if (port_->revocations) user_certificate_ = engine_->peer_user_certificate();
      unread_ = std::move(rest);
    } else if (!is_done) {
      failed.add();
      failure_ = is_done.error();
      // Closing a socket with unread bytes resets it, and the client would not learn why.
      (void)inner_->try_read(scratch());
    }
    if (const auto ready = std::exchange(ready_, nullptr)) ready();
  }

  Result<IoStatus> decrypt(std::span<std::uint8_t> into) {
    if (engine_->out().size() > 2 * kChunkBytes)
      return fail(Errc::kLimitExceeded, "the peer is not reading the TLS messages sent to it");
    const base::Bytes kept = std::exchange(unread_, {});
    base::ByteSpan input(kept);
    std::size_t done = 0;
    bool is_closed = false;
    for (std::size_t reads_left = kReadsMax; done < into.size() && !is_closed;) {
      TRY_ASSIGN(const std::size_t count, engine_->read(input, into.subspan(done)));
      done += count;
      is_closed = engine_->is_ended();
      if (count > 0 || is_closed) continue;
      if (reads_left == 0 || !input.empty()) break;
      const auto room = scratch().first(std::clamp(into.size() - done, kRecordBytes, kChunkBytes));
      TRY_ASSIGN(const IoStatus got, inner_->try_read(room));
      input = room.first(got.bytes);
      is_closed = got.is_closed;
      reads_left = got.bytes < room.size() ? 0 : reads_left - 1;
    }
    unread_.assign(input.begin(), input.end());
    has_read_ = has_read_ || done > 0;
    if (done > 0) return IoStatus{.bytes = done};
    return is_closed ? IoStatus{.is_closed = true} : kWait;
  }

  // The first bytes of the parts in one piece: small parts share a record, and large ones are not copied.
  base::ByteSpan gather(std::span<const iovec> parts) const {
    std::size_t size = 0;
    for (const iovec& part : parts) {
      const auto* bytes = static_cast<const std::uint8_t*>(part.iov_base);
      const std::size_t count = std::min(part.iov_len, write_bytes_ - size);
      if (count == write_bytes_) return {bytes, count};
      std::copy_n(bytes, count, scratch().data() + size);
      size += count;
    }
    return scratch().first(size);
  }

  Result<> encrypt(base::ByteSpan bytes) {
    engine_->out().reserve(engine_->out().size() + bytes.size() + kChunkCostBytes);
    taken_ = bytes.size();
    return engine_->write(bytes);
  }

  Result<IoStatus> send() {
    base::Bytes& out = engine_->out();
    while (sent_ < out.size()) {
      const iovec part{out.data() + sent_, out.size() - sent_};
      TRY_ASSIGN(const IoStatus status, inner_->try_write({&part, 1}, false));
      if (status.would_block || status.is_closed) return status;
      sent_ += status.bytes;
    }
    out = base::Bytes();
    sent_ = 0;
    return IoStatus{};
  }

  Result<IoStatus> send_taken() {
    TRY_ASSIGN(IoStatus status, send());
    // What the socket does not take stays in memory, so a slow peer gets smaller chunks.
    if (status.would_block) {
      write_bytes_ = std::max(write_bytes_ / kRecordBytes / 2, std::size_t{1}) * kRecordBytes;
    } else if (taken_ == write_bytes_) {
      write_bytes_ = std::min(write_bytes_ + kRecordBytes, kChunkBytes);
    }
    if (!status.would_block && !status.is_closed) status.bytes = std::exchange(taken_, 0);
    return status;
  }

  const std::unique_ptr<Channel> inner_;
  aio::Reactor* reactor_;
  const std::shared_ptr<const TlsPort> port_;
  // For work that was posted; it holds null once the channel is closed.
  std::shared_ptr<TlsChannel*> self_ = std::make_shared<TlsChannel*>(this);
  State state_ = State::kNew;
  std::unique_ptr<kafka::TlsEngine> engine_;  // In kHandshake and kOpen.
  std::optional<base::Error> failure_;        // Of the handshake.
  std::optional<kafka::UserCertificate> user_certificate_;
  std::size_t handshake_bytes_ = 0;
  bool has_responded_ = false;
  aio::CancelSource closed_;
  std::function<void()> ready_;  // Who waits for the step beside.
  base::Bytes unread_;           // Came, and the reader had no room for it.
  bool has_read_ = false;
  std::size_t write_bytes_ = kRecordBytes;  // The next write encrypts at most this much.
  std::size_t taken_ = 0;                   // Of the writer's bytes, now in the engine's out().
  std::size_t sent_ = 0;                    // Of that out().
};

}  // namespace

aio::SlotQueue make_handshake_queue() {
  return {kHandshakesAtOnceMax, kHandshakesWaitingMax, base::Limit::kTlsHandshakes};
}

std::unique_ptr<Channel> make_tls_channel(std::unique_ptr<Channel> inner, aio::Reactor& reactor,
                                          std::shared_ptr<const TlsPort> port) {
  return std::make_unique<TlsChannel>(std::move(inner), reactor, std::move(port));
}

}  // namespace penstock::net
