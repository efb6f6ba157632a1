#include "base/aio/counted_transport.h"

#include <utility>

namespace penstock::aio {

namespace {

struct Counters {
  base::Counter& read;
  base::Counter& written;
};

class CountedStream final : public Stream {
 public:
  CountedStream(std::unique_ptr<Stream> beneath, Counters counters)
      : beneath_(std::move(beneath)), counters_(counters) {}

  Task<base::Result<std::size_t>> read_some(std::span<std::uint8_t> buffer) override {
    base::Counter& read = counters_.read;
    auto got = co_await beneath_->read_some(buffer);
    if (got) read.add(*got);
    co_return got;
  }
  Task<base::Result<>> write_all(base::ByteSpan bytes) override {
    counters_.written.add(bytes.size());
    return beneath_->write_all(bytes);
  }
  void close() override { beneath_->close(); }
  void abort() override { beneath_->abort(); }

  const Stream& inner() const { return *beneath_; }

 private:
  const std::unique_ptr<Stream> beneath_;
  const Counters counters_;
};

class CountedTransport final : public Transport {
 public:
  CountedTransport(Transport& beneath, Counters counters) : beneath_(beneath), counters_(counters) {}

  Task<base::Result<std::unique_ptr<Stream>>> connect(std::string host, std::uint16_t port,
                                                      base::MonoTime deadline) override {
    const Counters counters = counters_;
    auto stream = co_await beneath_.connect(std::move(host), port, deadline);
    if (stream) *stream = std::make_unique<CountedStream>(std::move(*stream), counters);
    co_return stream;
  }

 private:
  Transport& beneath_;
  const Counters counters_;
};

}  // namespace

std::unique_ptr<Transport> count_bytes(Transport& beneath, base::Counter& read, base::Counter& written) {
  return std::make_unique<CountedTransport>(beneath, Counters{read, written});
}

const Stream& uncounted(const Stream& stream) {
  const auto* counted = dynamic_cast<const CountedStream*>(&stream);
  return counted == nullptr ? stream : counted->inner();
}

}  // namespace penstock::aio
