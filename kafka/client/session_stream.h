// A stream whose SASL session expires (KIP-368). The broker closes it at the first request after that.
//
// Threads: the reactor of the inner stream.
#pragma once

#include <memory>
#include <utility>

#include "base/aio/cancel.h"
#include "base/aio/transport.h"

namespace penstock::kafka {

class SessionStream final : public aio::Stream {
 public:
  SessionStream(std::unique_ptr<aio::Stream> inner, base::MonoTime renewal_time)
      : inner_(std::move(inner)), renewal_time_(renewal_time) {}
  ~SessionStream() override { closed_.cancel(); }

  // New requests belong on another connection from this time on, which is before the expiry.
  base::MonoTime renewal_time() const { return renewal_time_; }
  aio::CancelToken closed() const { return closed_.token(); }

  aio::Task<base::Result<std::size_t>> read_some(std::span<std::uint8_t> buffer) override {
    return inner_->read_some(buffer);
  }
  aio::Task<base::Result<>> write_all(base::ByteSpan bytes) override { return inner_->write_all(bytes); }
  void close() override {
    closed_.cancel();
    inner_->close();
  }
  void abort() override {
    closed_.cancel();
    inner_->abort();
  }

 private:
  const std::unique_ptr<aio::Stream> inner_;
  const base::MonoTime renewal_time_;
  aio::CancelSource closed_;
};

}  // namespace penstock::kafka
